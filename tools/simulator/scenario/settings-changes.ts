// Extends a scenario with changes of the settings, which reach the hosts one by one, between and during the faults.

import type { CoreConfig } from '../../../sentinel/index.js';
import { SeededRandom } from '../model/seeded-random.js';
import type { Fault } from './faults.js';
import { hostsOf, serversOf, stabilize, type GroupSize, type PlannedFault } from './random-faults.js';
import { sizeOf, type BaseScenario } from './variants.js';

type Settings = Partial<CoreConfig>;

interface Draw {
  readonly random: SeededRandom;
  readonly scenario: BaseScenario;
  readonly size: GroupSize;
}

const SETTINGS_SALT = 104_395_301;

/** Weighted by repetition. The longest is more than a voter with a short lease grants. */
const LEASES_MS = [500, 500, 500, 700, 1000, 1000, 1000, 2000, 2000, 3000, 5000, 5000, 20_000, 90_000];
const DOWN_AFTERS_MS = [500, 500, 1000, 1000, 2000, 5000, 10_000];

/** In the end all hosts return to the first settings, for which the persistent fault was drawn. */
export function withSettingsChanges<T extends BaseScenario>(scenario: T): T {
  const draw = { random: new SeededRandom(scenario.seed + SETTINGS_SALT), scenario, size: sizeOf(scenario) };
  const { random, size } = draw;
  const settings = changeable(scenario.settings);
  const restore = hostsOf(size).map((n) => planned({ kind: 'reconfigure', n, settings }));
  const chain = settings.acknowledgements === undefined ? changeLeaseAndCut : changeAcknowledgementsAndLose;
  return {
    ...scenario,
    faults: [
      ...(random.chance(600) ? [...chain(draw), ...stabilize(size, 0), ...restore] : []),
      ...interleave(draw, scenario.faults),
      ...stabilize(size, 0),
      ...restore,
    ],
  };
}

function changeable(settings: Settings): Settings {
  const keys = ['lease', 'downAfterMs', 'quorum', 'minHealthyReplicas', 'acknowledgements'];
  return Object.fromEntries(Object.entries(settings).filter(([key]) => keys.includes(key)));
}

/** A host may miss a change for any number of faults, and may learn of it only by restarting. */
function interleave(draw: Draw, faults: readonly PlannedFault[]): readonly PlannedFault[] {
  const { random, size } = draw;
  const behind = new Set<number>();
  let settings = changeable(draw.scenario.settings);
  return faults.flatMap(({ fault, thenMs }) => {
    if (thenMs > 0 && random.chance(300)) {
      settings = { ...settings, ...anyChange(draw), ...(random.chance(400) ? anyChange(draw) : {}) };
      for (const n of hostsOf(size)) behind.add(n);
    }
    const all: PlannedFault[] = [];
    let [last, leftMs] = [fault, thenMs];
    for (const n of random.shuffle([...behind])) {
      if (thenMs === 0 || !random.chance(600)) continue;
      behind.delete(n);
      const waitMs = random.roll(Math.min(leftMs, random.pick([30, leftMs])) + 1);
      all.push(planned(last, waitMs));
      leftMs -= waitMs;
      last = { kind: 'reconfigure', n, settings };
      if (!random.chance(100)) continue;
      all.push(planned({ kind: 'killMonitor', n }), planned(last));
      last = { kind: 'startMonitor', n };
    }
    return [...all, planned(last, leftMs)];
  });
}

/** Counts stay low if the members change, because the cluster configuration must fit the members. */
function anyChange(draw: Draw): Settings {
  const { random, scenario, size } = draw;
  const isFixed = scenario.members === undefined;
  const changes: Settings[] = [
    leaseOf(random.pick(LEASES_MS)),
    leaseOf(random.pick(LEASES_MS)),
    { downAfterMs: random.pick(DOWN_AFTERS_MS) },
    { quorum: random.pick([null, isFixed ? random.between(1, size.monitors) : 1]) },
    { minHealthyReplicas: random.pick([null, isFixed ? random.roll(size.servers) : 0]) },
  ];
  const isSynchronous = scenario.settings.acknowledgements !== undefined;
  return isSynchronous && random.chance(500) ? anyAcknowledgements(draw) : random.pick(changes);
}

function anyAcknowledgements({ random, size }: Draw): Settings {
  return { acknowledgements: random.roll(Math.min(3, size.servers)) };
}

function leaseOf(lengthMs: number): Settings {
  return { lease: { lengthMs, marginMs: Math.max(100, lengthMs / 10) } };
}

/** Some hosts get a much longer lease, and perhaps a short one again. The master is cut off, and the voters restart. */
function changeLeaseAndCut(draw: Draw): readonly PlannedFault[] {
  const { random, size } = draw;
  const longMs = random.pick([3, 10]) * Math.min(2000, size.lengthMs);
  return [
    ...stabilize(size, 1500),
    planned({ kind: 'slowDisks', ms: random.pick([1, 100, 400]), jitterMs: 0 }),
    ...reachSome(draw, leaseOf(longMs), random.roll(2000)),
    ...(random.chance(500) ? reachSome(draw, leaseOf(500), random.roll(2000)) : []),
    planned({ kind: 'isolateMaster' }, longMs + size.downAfterMs + 1000),
    planned({ kind: 'slowDisks', ms: 1, jitterMs: 0 }),
  ];
}

/** The number changes while replicas lag. Then the master is lost, often with a replica that has kept up. */
function changeAcknowledgementsAndLose(draw: Draw): readonly PlannedFault[] {
  const { random, size } = draw;
  const [n = 5, m = 6, ...rest] = random.shuffle(serversOf(size));
  const first = anyAcknowledgements(draw);
  const lags = (bytes: number): readonly PlannedFault[] => rest.map((each) => planned({ kind: 'lag', n: each, bytes }));
  return [
    ...stabilize(size, 1500),
    planned({ kind: 'order', n, order: [n, m, ...rest] }, 1000),
    ...hostsOf(size).map((each) => planned({ kind: 'reconfigure', n: each, settings: first })),
    planned({ kind: 'heal' }, 2500),
    ...lags(100_000),
    planned({ kind: 'heal' }, 300),
    ...reachSome(draw, anyAcknowledgements(draw), random.roll(3000)),
    ...(random.chance(300) ? [planned({ kind: 'loseDisk', n }), planned({ kind: 'cut', n })] : []),
    planned({ kind: 'startMonitor', n }, random.roll(1500)),
    ...(random.chance(700) ? [planned({ kind: 'killServer', n: m })] : []),
    planned({ kind: 'killServer', n }, size.downAfterMs + size.lengthMs + 1000),
    ...lags(0),
  ];
}

function reachSome({ random, size }: Draw, settings: Settings, thenMs: number): readonly PlannedFault[] {
  const reached = random.shuffle(hostsOf(size)).filter(() => random.chance(700));
  const changes = reached.map((n) => planned({ kind: 'reconfigure', n, settings }, random.roll(100)));
  return [...changes, planned({ kind: 'write', bytes: 1 }, thenMs)];
}

function planned(fault: Fault, thenMs = 0): PlannedFault {
  return { fault, thenMs };
}
