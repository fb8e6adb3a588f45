import { createSeededRandom } from '../model/seeded-random.js';
import { sizeOf, type Drawn } from './drawn.js';
import { calm, serversOf, type PlannedFault } from './fault-mix.js';

export const FENCES = ['none', 'watchdog', 'power'] as const;
export type Fence = (typeof FENCES)[number];

const FENCE_DICE = 49_979_693;

/** Adds a fence, and starts with the fault that needs one: the master loses both its monitor and its network. */
export function withFence<T extends Drawn>(scenario: T, fence: Fence): T & { readonly hasWatchdog?: boolean } {
  if (fence === 'none' || scenario.settings.lease === null) return scenario;
  const random = createSeededRandom(scenario.seed + FENCE_DICE);
  const size = sizeOf(scenario);
  const [n = 5] = serversOf(size);
  const faults: readonly PlannedFault[] = [
    ...calm(size, 2000),
    { fault: { kind: random.pick(['killMonitor', 'pauseMonitor'] as const), n }, thenMs: random.roll(size.lengthMs) },
    { fault: { kind: 'cut', n }, thenMs: size.downAfterMs + size.lengthMs + random.roll(2000) },
    ...calm(size, 2000),
    ...scenario.faults,
  ];
  if (fence === 'watchdog') return { ...scenario, faults, hasWatchdog: true };
  // The timeouts under persistent faults leave no time for power fencing.
  return { ...scenario, faults, settings: { ...scenario.settings, hasPowerFence: true }, lastingTrouble: null };
}
