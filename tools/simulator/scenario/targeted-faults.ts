// The chains of faults that end some scenarios. They need a healthy group, and would hardly ever occur by chance.

import { SeededRandom } from '../model/seeded-random.js';
import { anyServer, stabilize, serversOf, type GroupSize, type PlannedFault } from './random-faults.js';

/** A separate random sequence, so that these draws do not affect the rest of the scenario. */
const SALT = 104_729;

export function drawTargetedFaults(seed: number, size: GroupSize): readonly PlannedFault[] {
  const random = new SeededRandom(seed + SALT);
  if (size.servers > 1 && random.chance(100)) return failoverWithBrokenLink(random, size);
  if (random.chance(100)) return forgetWhileCut(random, size);
  if (random.chance(300)) return isolateMaster(random, size);
  return random.chance(500) ? targetRoles(random, size) : [];
}

/** Hosts by the role of their server. With two servers, `third` is the successor. */
interface Roles {
  readonly master: number;
  readonly successor: number;
  readonly third: number;
  readonly replicas: readonly number[];
}

/** Sets the order of the servers first, so that each fault hits the intended role. */
function targetRoles(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const order = random.shuffle(serversOf(size));
  const [master = 5, successor = master, third = successor] = order;
  const chains = [
    cutWithoutMonitor,
    reorderAfterSlowLinks,
    delayLeader,
    forgetFailover,
    returnAfterVote,
    closeSlowMaster,
  ];
  return [
    ...stabilize(size, random.between(1000, 3000)),
    { fault: { kind: 'order', n: master, order }, thenMs: 1000 },
    ...random.pick(chains)(random, size, { master, successor, third, replicas: order.slice(1) }),
  ];
}

/**
 * The leader must change the master, but cannot reach the master's local monitor, although both reach all others. No
 * single fault causes this.
 */
function failoverWithBrokenLink(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const [n = 5, m = 5, ...rest] = random.shuffle(serversOf(size));
  return [
    ...stabilize(size, random.between(1000, 3000)),
    { fault: { kind: 'order', n, order: [n, m, ...rest] }, thenMs: 1000 },
    { fault: { kind: 'order', n, order: [m, n, ...rest] }, thenMs: 1000 },
    { fault: { kind: 'cutLink', n, m }, thenMs: random.roll(2 * size.lengthMs) },
    { fault: { kind: 'failover', n }, thenMs: random.roll(2000) },
  ];
}

/** A monitor loses its state file and restarts while its host, or just its port, is cut off. */
function forgetWhileCut(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const n = anyServer(random, size);
  const { downAfterMs, lengthMs } = size;
  return [
    ...stabilize(size, downAfterMs + lengthMs + 1000),
    { fault: { kind: random.chance(700) ? 'cut' : 'closeMonitorPort', n }, thenMs: random.roll(lengthMs / 2) },
    { fault: { kind: 'loseDisk', n }, thenMs: random.roll(100) },
    { fault: { kind: 'startMonitor', n }, thenMs: 2 * (downAfterMs + lengthMs) },
  ];
}

/** The master's host is cut off, and all other monitors forget their lease promises at the same time. */
function isolateMaster(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  return [
    ...stabilize(size, random.between(1000, 3000)),
    { fault: { kind: 'isolateMaster' }, thenMs: 2 * (size.downAfterMs + size.lengthMs) },
  ];
}

/** The master's local monitor dies. Once the others have noticed, its host is cut off. */
function cutWithoutMonitor(random: SeededRandom, size: GroupSize, { master: n }: Roles): readonly PlannedFault[] {
  return [
    { fault: { kind: 'killMonitor', n }, thenMs: size.lengthMs + random.between(1500, 2500) },
    { fault: { kind: 'cut', n }, thenMs: size.downAfterMs + 1000 },
  ];
}

/** Slow links lengthen the lease. While it shrinks again, the group state changes without a change of master. */
function reorderAfterSlowLinks(random: SeededRandom, size: GroupSize, roles: Roles): readonly PlannedFault[] {
  const { master: n, replicas } = roles;
  const slow = { delayMs: random.pick([100, 200]), jitterMs: 0, lossPerMille: 0, duplicatePerMille: 0 };
  return [
    { fault: { kind: 'network', ...slow }, thenMs: 3000 },
    { fault: { kind: 'heal' }, thenMs: random.roll(size.lengthMs) },
    { fault: { kind: 'order', n, order: [n, ...replicas.toReversed()] }, thenMs: random.roll(size.lengthMs / 2) },
    { fault: { kind: 'cut', n }, thenMs: 2 * size.lengthMs },
  ];
}

/** The leader's messages are delayed in mid-failover, and arrive after another leader has been elected. */
function delayLeader(random: SeededRandom, size: GroupSize, { master, successor }: Roles): readonly PlannedFault[] {
  const ms = random.between(500, 2000);
  return [
    { fault: { kind: 'killServer', n: master }, thenMs: random.roll(12) },
    ...serversOf(size).map((m): PlannedFault => ({ fault: { kind: 'slowLink', n: successor, m, ms }, thenMs: 0 })),
    { fault: { kind: 'write', bytes: 1 }, thenMs: ms + 500 },
  ];
}

/** A voter loses its disk after a failover, then hears only the old master's local monitor, and restarts again. */
function forgetFailover(random: SeededRandom, size: GroupSize, { master, third }: Roles): readonly PlannedFault[] {
  return [
    { fault: { kind: 'cut', n: master }, thenMs: Math.max(size.downAfterMs, size.lengthMs) * 1.3 + 500 },
    { fault: { kind: 'loseDisk', n: third }, thenMs: 0 },
    { fault: { kind: 'heal' }, thenMs: 0 },
    { fault: { kind: 'partition', side: [master, third] }, thenMs: 0 },
    { fault: { kind: 'startMonitor', n: third }, thenMs: random.roll(600) },
    { fault: { kind: 'killMonitor', n: third }, thenMs: 1 },
    { fault: { kind: 'startMonitor', n: third }, thenMs: size.lengthMs },
  ];
}

/**
 * The local monitor votes to replace its master. Then the master returns, along with a voter that missed the election.
 */
function returnAfterVote(random: SeededRandom, size: GroupSize, roles: Roles): readonly PlannedFault[] {
  const { master, successor, third } = roles;
  return [
    { fault: { kind: 'killMonitor', n: third }, thenMs: 100 },
    { fault: { kind: 'slowDisk', n: successor, ms: random.between(200, 600) }, thenMs: 0 },
    { fault: { kind: 'killServer', n: master }, thenMs: random.between(10, 100) },
    { fault: { kind: 'cutPair', n: master, m: successor }, thenMs: 0 },
    { fault: { kind: 'restartServer', n: master }, thenMs: 0 },
    { fault: { kind: 'startMonitor', n: third }, thenMs: size.lengthMs + 1000 },
  ];
}

/** Only the local monitor reaches the master, which is slow to fence. */
function closeSlowMaster(random: SeededRandom, size: GroupSize, { master: n }: Roles): readonly PlannedFault[] {
  return [
    { fault: { kind: 'slowServer', n, ms: random.roll(size.lengthMs / 5) }, thenMs: 0 },
    { fault: { kind: 'closePort', n }, thenMs: 2 * size.downAfterMs },
  ];
}
