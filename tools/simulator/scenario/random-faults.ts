// Draws the main sequence of faults of a scenario: single faults, and chains that are dangerous in combination.

import type { SeededRandom } from '../model/seeded-random.js';
import { HOST_FAULTS, type Fault } from './faults.js';

/** A fault, and the time until the next one. */
export interface PlannedFault {
  readonly fault: Fault;
  readonly thenMs: number;
  /** The index of its group, if the monitors run several. Default: the first. */
  readonly group?: number;
}

/** The size of a group, its lease length and its `down_after`. */
export interface GroupSize {
  readonly monitors: number;
  readonly servers: number;
  readonly lengthMs: number;
  readonly downAfterMs: number;
}

/** Each seed favors a different subset of the faults. */
export function drawFaults(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const favored = HOST_FAULTS.filter(() => random.chance(500));
  const isChained = random.chance(700);
  const faults: PlannedFault[] = [];
  for (let left = random.between(3, 12); left > 0; left--) {
    const chain = isChained && random.chance(350) ? random.pick(CHAINS)(random, size) : [single(random, size, favored)];
    faults.push(...chain);
    if (random.chance(250)) faults.push({ fault: { kind: 'heal' }, thenMs: random.roll(2000) });
    if (random.chance(250)) faults.push({ fault: { kind: 'startMonitor', n: anyHost(random, size) }, thenMs: 0 });
  }
  return faults;
}

function anyHost(random: SeededRandom, { monitors }: GroupSize): number {
  return 5 + random.roll(monitors);
}

/** Biased toward the first server, which is the most likely master. */
export function anyServer(random: SeededRandom, { servers }: GroupSize): number {
  return random.chance(350) ? 5 : 5 + random.roll(servers);
}

/** Either short, so that two faults hit the same change, or long enough for the change to complete. */
function pauseMs(random: SeededRandom): number {
  return random.chance(500) ? random.between(1, 30) : random.between(30, 2500);
}

function single(random: SeededRandom, size: GroupSize, favored: readonly (typeof HOST_FAULTS)[number][]): PlannedFault {
  const isPlain = favored.length > 0 && random.chance(550);
  const n = anyHost(random, size);
  if (isPlain) return { fault: { kind: random.pick(favored), n }, thenMs: pauseMs(random) };
  return { fault: random.pick(PARAMETERIZED_FAULTS)(random, size), thenMs: pauseMs(random) };
}

const PARAMETERIZED_FAULTS: readonly ((random: SeededRandom, size: GroupSize) => Fault)[] = [
  (random, size) => ({ kind: 'cutPair', n: anyHost(random, size), m: anyHost(random, size) }),
  (random, size) => ({ kind: 'cutOneWay', n: anyHost(random, size), m: anyHost(random, size) }),
  (random, size) => ({ kind: 'flap', n: anyHost(random, size), m: anyHost(random, size) }),
  (random, size) => ({ kind: 'partition', side: hostsOf(size).filter(() => random.chance(500)) }),
  (random, size) => ({ kind: 'crashAt', n: anyHost(random, size), effects: random.roll(12) }),
  (random, size) => ({ kind: 'slowDisk', n: anyHost(random, size), ms: random.between(1, 200) }),
  (random, size) => ({ kind: 'busyMonitor', n: anyHost(random, size), ms: random.pick([0, 20, 60]) }),
  (random) => ({ kind: 'slowDisks', ms: random.pick([20, 100, 400, 1500]), jitterMs: random.pick([0, 50, 500]) }),
  (random, size) => ({ kind: 'slowServer', n: anyServer(random, size), ms: random.between(1, 500) }),
  (random, size) => ({ kind: 'order', n: anyHost(random, size), order: random.shuffle(serversOf(size)) }),
  (random, size) => ({ kind: 'lag', n: anyServer(random, size), bytes: random.roll(4000) }),
  (random, size) => ({
    kind: 'impossibleEpoch',
    n: anyHost(random, size),
    m: anyHost(random, size),
    epoch: random.between(2_000_000, 1_000_000_000),
  }),
  (random) => ({
    kind: 'network',
    delayMs: random.pick([1, 1, 20, 150]),
    jitterMs: random.roll(80),
    lossPerMille: random.roll(150),
    duplicatePerMille: random.roll(200),
  }),
  () => ({ kind: 'heal' }),
];

/** Faults that are dangerous in combination. */
const CHAINS: readonly ((random: SeededRandom, size: GroupSize) => readonly PlannedFault[])[] = [
  cutAndRestart,
  hangAndReturn,
  pauseAndPartition,
  loseLeader,
  loseVoters,
  lagAndLose,
  cutWhileSlow,
  partitionAndRestart,
  cutOnePair,
  failoverWhileCut,
  switchoverWhileSlow,
  crashWhileWriting,
];

/** The master's host is cut off, and the other monitors restart and forget their promises. */
function cutAndRestart(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const n = anyServer(random, size);
  const others = hostsOf(size).filter((host) => host !== n);
  return [
    ...stabilize(size, random.roll(3000)),
    { fault: { kind: 'cut', n }, thenMs: random.roll(size.lengthMs / 2) },
    ...others.flatMap((m): PlannedFault[] => [
      { fault: { kind: 'killMonitor', n: m }, thenMs: 1 },
      { fault: { kind: 'startMonitor', n: m }, thenMs: random.roll(20) },
    ]),
    { fault: { kind: 'write', bytes: 1 }, thenMs: random.roll(2 * (size.downAfterMs + size.lengthMs)) },
  ];
}

/** A server hangs or is cut off, is replaced, and comes back. */
function hangAndReturn(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const n = anyServer(random, size);
  const { downAfterMs, lengthMs } = size;
  return [
    { fault: random.chance(500) ? { kind: 'hangServer', n } : { kind: 'cut', n }, thenMs: random.roll(downAfterMs) },
    { fault: { kind: 'slowServer', n, ms: random.roll(500) }, thenMs: random.roll(2 * lengthMs) },
    { fault: { kind: 'heal' }, thenMs: random.roll(lengthMs) },
    { fault: { kind: 'wakeServer', n }, thenMs: random.roll(500) },
  ];
}

/** The master's host is cut off, and its server is slow to fence. */
function cutWhileSlow(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const n = anyServer(random, size);
  const { lengthMs } = size;
  return [
    { fault: { kind: 'heal' }, thenMs: random.between(lengthMs, 2 * lengthMs) },
    { fault: { kind: 'slowServer', n, ms: lengthMs }, thenMs: random.roll(lengthMs) },
    { fault: { kind: 'cut', n }, thenMs: 2 * lengthMs },
    { fault: { kind: 'slowServer', n, ms: 0 }, thenMs: random.roll(lengthMs) },
  ];
}

/** The master and a replica are partitioned from the majority, which restarts and forgets its promises. */
function partitionAndRestart(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const side = random.chance(700) ? [5, 6] : [anyServer(random, size), anyServer(random, size)];
  const others = hostsOf(size).filter((n) => !side.includes(n));
  return [
    ...stabilize(size, size.lengthMs + size.downAfterMs + 1000),
    { fault: { kind: 'partition', side }, thenMs: 1 },
    ...others.flatMap((n): PlannedFault[] => [
      { fault: { kind: 'killMonitor', n }, thenMs: 1 },
      { fault: { kind: 'startMonitor', n }, thenMs: 1 },
    ]),
    { fault: { kind: 'write', bytes: 1 }, thenMs: size.lengthMs },
  ];
}

/** After a quiet period, one monitor loses contact with one server. */
function cutOnePair(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const quietMs = size.downAfterMs + size.lengthMs + 2000;
  return [
    ...stabilize(size, random.between(quietMs, 2 * quietMs)),
    { fault: { kind: 'cutPair', n: anyHost(random, size), m: anyServer(random, size) }, thenMs: quietMs },
  ];
}

/** An operator requests a failover from a monitor that cannot reach one of the hosts. */
function failoverWhileCut(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const n = anyHost(random, size);
  return [
    ...stabilize(size, random.between(1000, 3000)),
    { fault: { kind: 'cutPair', n, m: anyServer(random, size) }, thenMs: random.roll(2 * size.downAfterMs) },
    { fault: { kind: 'failover', n }, thenMs: random.roll(2000) },
  ];
}

/** An operator requests a switchover while a server is slow. */
function switchoverWhileSlow(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const n = anyServer(random, size);
  return [
    { fault: { kind: 'heal' }, thenMs: random.roll(2000) },
    { fault: { kind: 'slowServer', n, ms: random.between(50, 400) }, thenMs: random.roll(100) },
    {
      fault: { kind: 'order', n: anyHost(random, size), order: random.shuffle(serversOf(size)) },
      thenMs: random.roll(1500),
    },
    { fault: { kind: 'slowServer', n, ms: 0 }, thenMs: random.roll(1000) },
  ];
}

/** A monitor with a slow disk crashes during a change. The record being written may or may not survive. */
function crashWhileWriting(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const n = anyHost(random, size);
  return [
    { fault: { kind: 'slowDisk', n, ms: random.between(50, 200) }, thenMs: random.roll(1000) },
    { fault: { kind: 'killServer', n: anyServer(random, size) }, thenMs: random.roll(400) },
    { fault: { kind: 'killMonitor', n }, thenMs: random.roll(300) },
    { fault: { kind: 'startMonitor', n }, thenMs: random.roll(2000) },
  ];
}

/** A monitor is paused during a partition, and resumes after the group has moved on. */
function pauseAndPartition(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const n = anyHost(random, size);
  const wake: PlannedFault = { fault: { kind: 'wakeMonitor', n }, thenMs: random.roll(300) };
  const part: PlannedFault = { fault: { kind: 'cut', n: anyHost(random, size) }, thenMs: random.roll(3000) };
  const sleep: PlannedFault = { fault: { kind: 'pauseMonitor', n }, thenMs: random.roll(2000) };
  return random.chance(500) ? [sleep, part, wake] : [part, sleep, { fault: { kind: 'heal' }, thenMs: 0 }, wake];
}

/** The master crashes, and then the leader crashes at some point of the failover. */
function loseLeader(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const n = anyServer(random, size);
  const crashes = hostsOf(size).filter(() => random.chance(400));
  return [
    ...crashes.map(
      (m): PlannedFault => ({ fault: { kind: 'crashAt', n: m, effects: 2 + random.roll(25) }, thenMs: 0 }),
    ),
    { fault: { kind: 'killServer', n }, thenMs: random.roll(2000) },
    ...crashes.map((m): PlannedFault => ({ fault: { kind: 'startMonitor', n: m }, thenMs: random.roll(500) })),
    { fault: { kind: 'restartServer', n }, thenMs: random.roll(2000) },
  ];
}

/** Several voters crash and restart while a server is lost. */
function loseVoters(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const lost = hostsOf(size).filter(() => random.chance(600));
  return [
    { fault: { kind: 'killServer', n: anyServer(random, size) }, thenMs: random.roll(300) },
    ...lost.map((n): PlannedFault => ({ fault: { kind: 'killMonitor', n }, thenMs: random.roll(60) })),
    ...lost.map((n): PlannedFault => ({ fault: { kind: 'startMonitor', n }, thenMs: random.roll(60) })),
  ];
}

/** Replicas fall behind, and then the master is lost. */
function lagAndLose(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const n = anyServer(random, size);
  const behind = hostsOf(size).filter((m) => m !== n && random.chance(600));
  return [
    ...behind.map((m): PlannedFault => ({ fault: { kind: 'lag', n: m, bytes: random.roll(6000) }, thenMs: 0 })),
    { fault: { kind: 'heal' }, thenMs: random.roll(3000) },
    { fault: { kind: 'killServer', n }, thenMs: random.roll(3000) },
  ];
}

/** Restarts and reconnects everything, then waits, so that the next fault hits a healthy group. */
export function stabilize(size: GroupSize, ms: number): readonly PlannedFault[] {
  const kinds = ['wakeMonitor', 'freeDisk', 'startMonitor', 'wakeServer', 'restartServer'] as const;
  const repaired = hostsOf(size).flatMap((n) => kinds.map((kind): PlannedFault => ({ fault: { kind, n }, thenMs: 0 })));
  return [...repaired, { fault: { kind: 'heal' }, thenMs: ms }];
}

export function hostsOf({ monitors }: GroupSize): readonly number[] {
  return Array.from({ length: monitors }, (_, index) => 5 + index);
}

/** The hosts that have a server. */
export function serversOf({ servers }: GroupSize): readonly number[] {
  return Array.from({ length: servers }, (_, index) => 5 + index);
}
