import { createSeededRandom, type SeededRandom } from '../model/seeded-random.js';
import { sizeOf, type Drawn } from './drawn.js';
import { calm, serversOf, type GroupSize, type PlannedFault } from './fault-mix.js';
import type { OperatorAct } from './operator-acts.js';

const POLICY_DICE = 86_028_121;
const TOKEN_DICE = 67_867_967;

const HOUR_MS = 3_600_000;
const LONGEST_PAUSE_MS = 5000;

/**
 * Adds `confirm_delay` and manual rejoin. Between the faults, operators pause failovers, drain hosts and set clocks.
 */
export function withPolicies<T extends Drawn>(scenario: T): T {
  const random = createSeededRandom(scenario.seed + POLICY_DICE);
  const size = sizeOf(scenario);
  const confirmDelayMs = random.pick([0, 2000, 2000]);
  const rejoin = random.pick(['automatic', 'manual'] as const);
  const acts = (): PlannedFault[] =>
    random.chance(200) ? [{ fault: anyAct(random, size), thenMs: random.roll(300) }] : [];
  const undrains = Array.from(
    { length: size.monitors },
    (_, place): PlannedFault => ({ fault: { kind: 'undrain', n: 5 + place }, thenMs: 0 }),
  );
  const [n = 5, m = 6, ...rest] = random.shuffle(serversOf(size));
  return {
    ...scenario,
    settings: { ...scenario.settings, confirmDelayMs, rejoin },
    faults: [
      ...calm(size, 1000),
      { fault: { kind: 'order', n, order: [n, m, ...rest] }, thenMs: size.downAfterMs + 2500 },
      ...(random.chance(500)
        ? pauseAndSetClock(random, size, n)
        : [{ fault: { kind: 'drain', n: m }, thenMs: 2000 } as const]),
      { fault: { kind: 'killServer', n }, thenMs: confirmDelayMs + random.roll(2000) },
      { fault: { kind: 'restartServer', n }, thenMs: random.roll(2000) },
      ...scenario.faults.flatMap((fault) => [...acts(), fault]),
      ...undrains,
      // The last pause must expire on its own.
      ...calm(size, LONGEST_PAUSE_MS),
    ],
    lastingTrouble: null,
  };
}

/** Adds fencing tokens. At the end the master is unfenced repeatedly, sometimes by a restarted monitor. */
export function withTokens<T extends Drawn>(scenario: T): T {
  const random = createSeededRandom(scenario.seed + TOKEN_DICE);
  const size = sizeOf(scenario);
  const order = random.shuffle(serversOf(size));
  const [n = 5] = order;
  const reopen = (): readonly PlannedFault[] => [
    { fault: { kind: random.pick(['killMonitor', 'loseDisk', 'startMonitor'] as const), n }, thenMs: 1 },
    { fault: { kind: 'killServer', n }, thenMs: 0 },
    { fault: { kind: 'restartServer', n }, thenMs: 0 },
    { fault: { kind: 'startMonitor', n }, thenMs: random.roll(2 * size.lengthMs) },
  ];
  return {
    ...scenario,
    settings: { ...scenario.settings, hasTokens: true },
    faults: [
      ...scenario.faults,
      ...calm(size, 2000),
      { fault: { kind: 'order', n, order }, thenMs: 1000 },
      ...reopen(),
      ...reopen(),
    ],
  };
}

function anyAct(random: SeededRandom, { monitors }: GroupSize): OperatorAct {
  const n = 5 + random.roll(monitors);
  return random.pick<OperatorAct>([
    { kind: 'pauseFailovers', n, ms: random.pick([0, 1000, LONGEST_PAUSE_MS]) },
    { kind: 'setClock', n, ms: random.pick([0, 1, 2]) * HOUR_MS },
    { kind: 'drain', n },
    { kind: 'undrain', n },
  ]);
}

/** Pauses failovers, and then moves one host's clock forward. */
function pauseAndSetClock(random: SeededRandom, { monitors }: GroupSize, n: number): readonly PlannedFault[] {
  return [
    { fault: { kind: 'pauseFailovers', n, ms: LONGEST_PAUSE_MS }, thenMs: random.roll(500) },
    { fault: { kind: 'setClock', n: 5 + random.roll(monitors), ms: HOUR_MS }, thenMs: random.roll(500) },
  ];
}
