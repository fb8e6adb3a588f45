// Combines scenarios into one in which the same monitors run several groups. The first group brings the faults of the
// processes and the network, which hit all groups. The others add those of their own servers and disks.

import { SeededRandom } from '../model/seeded-random.js';
import type { Fault } from './faults.js';
import { hostsOf, serversOf, stabilize, type GroupSize, type PlannedFault } from './random-faults.js';
import { sizeOf, type BaseScenario } from './variants.js';

const GROUPS_SALT = 122_949_829;

/** Only the first group has these. In the others, killing a monitor stops just that group. */
const SHARED: ReadonlySet<Fault['kind']> = new Set<Fault['kind']>([
  'cut',
  'cutPair',
  'cutOneWay',
  'cutLink',
  'flap',
  'partition',
  'slowLink',
  'network',
  'heal',
  'closePort',
  'closeMonitorPort',
  'refuseConnections',
  'pauseMonitor',
  'wakeMonitor',
  'pauseHost',
  'busyMonitor',
  'losePower',
  'isolateMaster',
  'setClock',
]);

/** `others` must have as many monitors as `first`. Their faults run at the same time as its own. */
export function withGroups<T extends BaseScenario>(first: T, others: readonly T[]): T & { others: readonly T[] } {
  const random = new SeededRandom(first.seed + GROUPS_SALT);
  const sequences = [first, ...others].map((scenario, group) => {
    const size = sizeOf(scenario);
    const start = group === 0 ? loseWithdrawals(random, size) : moveMaster(size, group);
    return [...start, ...scenario.faults.flatMap((each) => [...maybeInterrupt(random, size, group), each])];
  });
  return {
    ...first,
    faults: merge(sequences),
    others: others.map((other, index) => ({ ...other, settings: { ...other.settings, group: `group${index + 2}` } })),
  };
}

/** All messages are lost until voters have withdrawn their grants. The links then resume, without reconnecting. */
function loseWithdrawals(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const lose = (lossPerMille: number, thenMs: number): PlannedFault => ({
    fault: { kind: 'network', delayMs: 1, jitterMs: 0, lossPerMille, duplicatePerMille: 0 },
    thenMs,
  });
  const { lengthMs } = size;
  if (!random.chance(500)) return [];
  return [
    ...stabilize(size, lengthMs + 2000),
    lose(1000, lengthMs / 2 + random.roll(lengthMs)),
    lose(random.pick([0, 300]), lengthMs),
  ];
}

/** Each group begins with its master on another host. */
function moveMaster(size: GroupSize, group: number): readonly PlannedFault[] {
  const servers = serversOf(size);
  const at = group % servers.length;
  const order = [...servers.slice(at), ...servers.slice(0, at)];
  return [...stabilize(size, size.lengthMs + 500), { fault: { kind: 'order', n: 5, order }, thenMs: 500 }];
}

/** Before a fault, the group may get a backlog on some monitors, or be stopped and started on one. */
function maybeInterrupt(random: SeededRandom, size: GroupSize, group: number): readonly PlannedFault[] {
  if (!random.chance(150)) return [];
  const hosts = random.shuffle(hostsOf(size));
  const [n = 5] = hosts;
  const ms = random.roll(random.pick([20, 300, size.lengthMs, 2 * size.lengthMs]));
  if (group === 0 || random.chance(600)) {
    const late = hosts.slice(0, random.between(1, hosts.length));
    return late.map((each) => ({ fault: { kind: 'backlog', n: each, ms }, thenMs: random.roll(20) }));
  }
  return [
    { fault: { kind: 'killMonitor', n }, thenMs: ms },
    { fault: { kind: 'startMonitor', n }, thenMs: random.roll(300) },
  ];
}

/**
 * Orders the faults of all groups by time. No state file is restored from a backup: that is safe only while certain
 * monitors stay up, which the faults of another group do not respect.
 */
function merge(sequences: readonly (readonly PlannedFault[])[]): readonly PlannedFault[] {
  let endMs = 0;
  const timed = sequences.flatMap((faults, group) => {
    let nextMs = 0;
    return faults.flatMap(({ fault, thenMs }) => {
      const atMs = nextMs;
      nextMs += thenMs;
      endMs = Math.max(endMs, nextMs);
      return fault.kind === 'restoreDisk' || (group > 0 && SHARED.has(fault.kind)) ? [] : [{ fault, group, atMs }];
    });
  });
  timed.sort((a, b) => a.atMs - b.atMs);
  return timed.map(({ fault, group, atMs }, index) => ({
    fault,
    group,
    thenMs: (timed[index + 1]?.atMs ?? endMs) - atMs,
  }));
}
