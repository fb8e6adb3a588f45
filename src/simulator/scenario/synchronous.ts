import { createSeededRandom, type SeededRandom } from '../model/seeded-random.js';
import { sizeOf, type Drawn } from './drawn.js';
import { calm, serversOf, type GroupSize, type PlannedFault } from './fault-mix.js';
import { losesTwoMonitors } from './lasting-trouble.js';

/** Gives these decisions random numbers of their own. */
const SYNC_DICE = 32_452_843;

/** As for PostgreSQL. A promotion asks the witnesses within this time, in ms. */
const ACTION_TIMEOUT_MS = 5000;

/** The same scenario with synchronous commits, and with the faults that are dangerous for them. */
export function synchronous<T extends Drawn>(scenario: T): T {
  const { seed, servers, members, settings, lastingTrouble } = scenario;
  const random = createSeededRandom(seed + SYNC_DICE);
  const drawn = Math.min(servers, members ?? servers) > 3 ? random.between(1, 2) : 1;
  // With one acknowledgement, two servers that nobody can stop may go on committing. So no failover would be safe.
  const acknowledgements = lastingTrouble !== null && losesTwoMonitors(lastingTrouble) ? 2 : drawn;
  const size = sizeOf(scenario);
  const plot = {
    size,
    acknowledgements,
    order: random.shuffle(serversOf(size)),
    unfenceableMs: settings.lease?.unfenceableMs ?? 0,
  };
  const chain = members === undefined ? commitUnseen : removeAcknowledger;
  return {
    ...scenario,
    settings: { ...settings, acknowledgements, actionTimeoutMs: ACTION_TIMEOUT_MS },
    remembersOrigin: true,
    faults: [...scenario.faults.map(asPostgres), ...(random.chance(600) ? chain(random, plot) : [])],
  };
}

/** A PostgreSQL server comes back in its old role. Without its data it does not start, but is cloned. */
function asPostgres(planned: PlannedFault): PlannedFault {
  const { fault } = planned;
  const isChanged = fault.kind === 'returnEmpty' || fault.kind === 'returnAsMaster';
  return isChanged ? { ...planned, fault: { kind: 'restartServer', n: fault.n } } : planned;
}

interface Plot {
  readonly size: GroupSize;
  readonly acknowledgements: number;
  /** The hosts with a server; the first one is made the master. */
  readonly order: readonly number[];
  readonly unfenceableMs: number;
}

/** The local monitor of the master ends, and no probe reaches the master. Its replicas go on acknowledging its commits. */
function commitUnseen(random: SeededRandom, { size, order, unfenceableMs }: Plot): readonly PlannedFault[] {
  const [n = 5] = order;
  return [
    ...calm(size, random.between(1000, 3000)),
    { fault: { kind: 'order', n, order }, thenMs: 1000 },
    { fault: { kind: 'slowDisks', ms: random.pick([1, 20, 100]), jitterMs: 0 }, thenMs: 0 },
    { fault: { kind: 'killMonitor', n }, thenMs: random.roll(2 * size.lengthMs) },
    { fault: { kind: 'jamPort', n }, thenMs: size.downAfterMs + unfenceableMs + random.roll(2000) },
  ];
}

/** Only as many replicas keep up as must acknowledge a commit. One of them is removed, and then the master is lost. */
function removeAcknowledger(random: SeededRandom, { size, order, acknowledgements }: Plot): readonly PlannedFault[] {
  const [n = 5, m = 6] = order;
  const lag = (each: number): PlannedFault => ({ fault: { kind: 'lag', n: each, bytes: 100_000 }, thenMs: 0 });
  const [remove, early] = [{ kind: 'remove', n, m } as const, random.chance(700)];
  const lags = order.slice(1 + acknowledgements).map(lag);
  return [
    ...calm(size, size.lengthMs + 1000),
    // Any member may be asked, and only a member answers.
    ...order.flatMap((each) =>
      order.map((asked): PlannedFault => ({ fault: { kind: 'add', n: asked, m: each }, thenMs: 100 })),
    ),
    { fault: { kind: 'order', n, order }, thenMs: 1000 },
    ...(early
      ? [...lags, { fault: { kind: 'heal' }, thenMs: 300 } as const, { fault: remove, thenMs: random.roll(3000) }]
      : [
          { fault: remove, thenMs: random.roll(20) },
          ...lags,
          { fault: { kind: 'heal' }, thenMs: random.roll(1000) } as const,
        ]),
    { fault: { kind: 'killServer', n }, thenMs: 1000 },
  ];
}
