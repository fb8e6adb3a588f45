// Worlds in which something stops a master whose monitor is dead.
import { createSeededRandom } from '../model/seeded-random.js';
import { sizeOf, type Drawn } from './drawn.js';
import { calm, serversOf, type PlannedFault } from './fault-mix.js';

export const FENCES = ['none', 'watchdog', 'power'] as const;
export type Fence = (typeof FENCES)[number];

/** Gives these decisions random numbers of their own. */
const FENCE_DICE = 49_979_693;

/** The same scenario with this fence. It begins with the fault that needs one: a master loses its monitor and its network. */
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
  // The timeouts of lasting trouble have no room for a power switch.
  return { ...scenario, faults, settings: { ...scenario.settings, hasPowerFence: true }, lastingTrouble: null };
}
