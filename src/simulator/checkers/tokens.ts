import type { Observer } from '../model/site.js';
import { Violation } from '../model/violation.js';

export function watchTokens(): Observer {
  let highest = 0;
  return {
    onEffect: ({ monitor }, effect) => {
      if (effect.kind !== 'unfence' || effect.token === undefined) return;
      if (effect.token <= highest)
        throw new Violation('rising-tokens', `${monitor} gives token ${effect.token} after ${highest}`);
      highest = effect.token;
    },
  };
}
