// Ends a scenario with the loss of a majority, which an operator answers with `ts reset-cluster`. The operator keeps to
// the assumption: the lost hosts stay off until the reset is over, and then return on a healthy network.

import { SeededRandom } from '../model/seeded-random.js';
import type { Fault } from './faults.js';
import { hostsOf, stabilize, type GroupSize, type PlannedFault } from './random-faults.js';
import { sizeOf, type BaseScenario } from './variants.js';

const RESET_SALT = 160_481_183;

/** The command is repeated, because the first request only starts a wait, which a restart starts again. */
const REQUESTS = 4;

export function withReset<T extends BaseScenario>(scenario: T): T {
  const random = new SeededRandom(scenario.seed + RESET_SALT);
  const size = sizeOf(scenario);
  const hosts = random.shuffle(hostsOf(size));
  const survivors = hosts.slice(0, random.between(1, Math.floor(size.monitors / 2)));
  const waitMs = size.downAfterMs + size.lengthMs;
  const faults: readonly PlannedFault[] = [
    ...stabilize(size, waitMs + 2000),
    // The loss may interrupt a change of the master.
    ...(random.chance(400)
      ? [{ fault: { kind: 'failover', n: random.pick(hosts) }, thenMs: random.roll(20) } as const]
      : []),
    ...hosts
      .slice(survivors.length)
      .map((n): PlannedFault => ({ fault: { kind: 'losePower', n }, thenMs: random.roll(5) })),
    { fault: { kind: 'write', bytes: 1 }, thenMs: random.roll(waitMs) },
    ...requestReset(random, size, survivors),
  ];
  return {
    ...scenario,
    // A reset is refused if the survivors could never reach the quorum.
    settings: { ...scenario.settings, quorum: null },
    faults: [...scenario.faults, ...faults],
    persistentFault: null,
  };
}

/** Operators may ask several survivors at once, and the first of those may crash in the middle of its reset. */
function requestReset(random: SeededRandom, size: GroupSize, survivors: readonly number[]): readonly PlannedFault[] {
  const asked = survivors.slice(0, random.pick([1, 1, 2]));
  const [first = 5] = asked;
  return Array.from({ length: REQUESTS }, (_, round): readonly PlannedFault[] => {
    const isInterrupted = round === 1 && random.chance(300);
    const crash: readonly Fault[] = isInterrupted ? [{ kind: 'crashAt', n: first, effects: random.roll(6) }] : [];
    const requests = [...crash, ...asked.map((n): Fault => ({ kind: 'reset', n }))];
    return [
      ...requests.map((fault) => ({ fault, thenMs: random.roll(3) })),
      { fault: { kind: 'write', bytes: 1 }, thenMs: 200 },
      { fault: { kind: 'startMonitor', n: first }, thenMs: size.downAfterMs + size.lengthMs + random.roll(1000) },
    ];
  }).flat();
}
