import { createSeededRandom, type SeededRandom } from '../model/seeded-random.js';
import { sizeOf, type Drawn } from './drawn.js';
import { calm, serversOf, type GroupSize, type PlannedFault } from './fault-mix.js';
import { losesTwoMonitors } from './lasting-trouble.js';

const SYNC_DICE = 32_452_843;

/** As for PostgreSQL. A promotion must query the witnesses within this time. */
const ACTION_TIMEOUT_MS = 5000;

/** Adds synchronous commits, and the faults that endanger them. */
export function synchronous<T extends Drawn>(scenario: T): T {
  const { seed, servers, members, settings, lastingTrouble } = scenario;
  const random = createSeededRandom(seed + SYNC_DICE);
  const drawn = Math.min(servers, members ?? servers) > 3 ? random.between(1, 2) : 1;
  // With one acknowledgement, two unfenceable servers could keep committing, so no failover would be safe.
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

/** A PostgreSQL server restarts in its old role. Without its data it does not start, and is cloned instead. */
function asPostgres(planned: PlannedFault): PlannedFault {
  const { fault } = planned;
  const isChanged = fault.kind === 'returnEmpty' || fault.kind === 'returnAsMaster';
  return isChanged ? { ...planned, fault: { kind: 'restartServer', n: fault.n } } : planned;
}

interface Plot {
  readonly size: GroupSize;
  readonly acknowledgements: number;
  /** The hosts that have a server. The first one becomes the master. */
  readonly order: readonly number[];
  readonly unfenceableMs: number;
}

/** The master's local monitor dies and no probe reaches the master, but its replicas keep acknowledging commits. */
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

/** Only the replicas needed for a commit keep up. One of them is removed, and then the master is lost. */
function removeAcknowledger(random: SeededRandom, { size, order, acknowledgements }: Plot): readonly PlannedFault[] {
  const [n = 5, m = 6] = order;
  const lag = (each: number): PlannedFault => ({ fault: { kind: 'lag', n: each, bytes: 100_000 }, thenMs: 0 });
  const [remove, early] = [{ kind: 'remove', n, m } as const, random.chance(700)];
  const lags = order.slice(1 + acknowledgements).map(lag);
  return [
    ...calm(size, size.lengthMs + 1000),
    // Only members respond, and any host may be one, so ask them all.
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
