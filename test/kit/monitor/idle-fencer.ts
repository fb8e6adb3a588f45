// A fencer for tests of a group that are not about fences.

import type { Fencer } from '../../../src/host/fence/fencer.js';

/** It reports every action as done, and touches no server. */
export function idleFencer(): Fencer {
  const done = () => Promise.resolve({ isDone: true, position: null } as const);
  return {
    attach: () => undefined,
    require: () => undefined,
    fence: done,
    wake: done,
    unfence: done,
    inspect: () => Promise.resolve(null),
    completeProbe: (_server, result) => result,
    startsClosed: () => false,
    isBlocked: () => false,
    close: () => Promise.resolve(),
  };
}
