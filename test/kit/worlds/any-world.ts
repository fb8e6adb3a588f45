import type { ScenarioOptions } from '../../../src/simulator/scenario/scenario.js';

/** Worlds of every size, with leases. The seed decides all else. */
export const ANY_WORLD: ScenarioOptions = {
  monitors: null,
  servers: null,
  hasArbiters: false,
  hasLeases: true,
  hasWildClocks: false,
};
