// Checks `monotonic-tokens`: each fencing token is greater than all earlier ones, on any host.

import type { Observer } from '../model/cluster.js';
import { Violation } from '../model/violation.js';

export function watchTokens(): Observer {
  let highest = 0;
  return {
    onEffect: ({ monitor }, effect) => {
      if (effect.kind !== 'unfence' || effect.token === undefined) return;
      if (effect.token <= highest)
        throw new Violation('monotonic-tokens', `${monitor} issues token ${effect.token} after ${highest}`);
      highest = effect.token;
    },
  };
}
