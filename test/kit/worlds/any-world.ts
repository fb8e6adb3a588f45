// The default scenario options for tests.

import type { ScenarioOptions } from '../../../tools/simulator/scenario/scenario.js';

/** Worlds of any size. */
export const ANY_WORLD: ScenarioOptions = {
  monitors: null,
  servers: null,
  hasArbiters: false,
  hasExcessiveDrift: false,
};
