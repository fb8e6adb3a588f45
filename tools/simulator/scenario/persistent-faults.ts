// Tests liveness under a fault that never ends, such as slow disks. The master is lost while the fault lasts, and must
// still be replaced within a timeout.

import type { SeededRandom } from '../model/seeded-random.js';
import { injectFault, restartServers, type Fault } from './faults.js';
import type { ModelServer } from '../model/model-server.js';
import { writableServers } from '../model/group-health.js';
import { Violation } from '../model/violation.js';
import { isAwake } from '../model/host.js';
import { isSeenByMajority, localMonitorOf } from '../model/voters.js';
import type { World } from '../world/world.js';

export interface PersistentFault {
  readonly conditions: Conditions;
  readonly loss: Loss;
  /** How long after the fault begins the master is lost; null for long enough that the monitors have measured it. */
  readonly onsetMs: number | null;
}

/** The disk and network conditions of all hosts, and what one host other than the master's has lost. */
export interface Conditions {
  readonly diskMs: number;
  readonly diskJitterMs: number;
  readonly delayMs: number;
  readonly jitterMs: number;
  readonly lossPerMille: number;
  readonly missing: 'nothing' | 'disk' | 'monitor';
}

/** The ways in which clients lose their master. */
const LOSSES = [
  'killServer',
  'hangServer',
  'closePort',
  'closeMonitorPort',
  'refuseWrites',
  'losePower',
  'cut',
  'pauseHost',
] as const;

type Loss = (typeof LOSSES)[number];

/** Losses in which the master's local monitor is lost too, or still considers the master healthy. */
const WITHOUT_LOCAL_MONITOR: ReadonlySet<Loss> = new Set<Loss>([
  'closePort',
  'closeMonitorPort',
  'losePower',
  'cut',
  'pauseHost',
]);

/** Whether the master's local monitor becomes unreachable while a replica's monitor cannot store a plan either. */
export function losesTwoMonitors({ conditions, loss }: PersistentFault): boolean {
  return conditions.missing !== 'nothing' && WITHOUT_LOCAL_MONITOR.has(loss) && loss !== 'closePort';
}

const NORMAL: Conditions = { diskMs: 1, diskJitterMs: 0, delayMs: 1, jitterMs: 0, lossPerMille: 0, missing: 'nothing' };

/** Draws one kind of fault, and a loss that leaves a majority of the monitors. */
export function drawPersistentFault(random: SeededRandom, monitors: number): PersistentFault {
  const dispensable = Math.floor((monitors - 1) / 2);
  const loss = random.pick(LOSSES.filter((each) => dispensable > 0 || !WITHOUT_LOCAL_MONITOR.has(each)));
  const spare = dispensable - Number(WITHOUT_LOCAL_MONITOR.has(loss));
  const kinds: readonly Partial<Conditions>[] = [
    { diskMs: random.pick([100, 250, 1000, 3000]) },
    { diskMs: random.between(20, 400), diskJitterMs: random.between(20, 400) },
    { delayMs: random.pick([20, 100, 200, 500, 1000]) },
    { jitterMs: random.between(10, 100), lossPerMille: random.roll(100) },
    spare > 0 ? { missing: random.pick(['disk', 'monitor'] as const) } : {},
  ];
  const conditions = { ...NORMAL, ...random.pick(kinds) };
  return { conditions, loss, onsetMs: random.chance(500) ? random.roll(4000) : null };
}

/** Starts the fault and takes the master down. Returns how long clients could not write. */
export function runPersistentFault(world: World, { conditions, loss, onsetMs }: PersistentFault): number {
  const timeoutMs = failoverTimeoutMs(world, conditions);
  // Long enough for any lease that a restarted monitor may have promised to expire.
  const restMs = SETTLE_MS + longestLeaseMs(world);
  if (onsetMs !== null) world.run(restMs);
  for (const fault of faultsOf(world, conditions, masterIn(world)?.n)) injectFault(world, fault, 0);
  world.run(onsetMs ?? restMs + 4 * (conditions.diskMs + conditions.delayMs));
  const master = awaitReplicas(world, conditions, timeoutMs);
  const isProven = loss === 'killServer' && isUniform(world) && isSteady(conditions);
  // Just after the onset the monitors have not yet measured the links, which can cost them an election.
  const maxMs = isProven && onsetMs === null ? crashTimeoutMs(conditions) : timeoutMs + graceMs(world, master, loss);
  const isCounted = isProven && conditions.diskMs > NORMAL.diskMs && areDisksIdle(world);
  injectFault(world, { kind: loss, n: master.n }, 0);
  const beganMs = world.now;
  while (!isServed(world)) {
    if (world.now - beganMs > maxMs) {
      const text = `${loss} of ${master.id} in ${JSON.stringify(conditions)}: no server is writable after ${maxMs} ms`;
      throw new Violation('recovery', text);
    }
    if (isCounted) checkDiskWrites(world, master, Math.floor((world.now - beganMs) / conditions.diskMs));
    wait(world, master);
  }
  return world.now - beganMs;
}

const SETTLE_MS = 2000;

/** A master that is busy, as its predecessor was, gets `reboot_after` to finish. */
function graceMs(world: World, master: ModelServer, loss: Loss): number {
  const state = localMonitorOf(world, master)?.state;
  return loss === 'hangServer' && state?.tenure.followsBusyMaster === true ? state.config.rebootAfterMs : 0;
}

/**
 * The timeout for replacing a server whose local monitor saw it exit, when disks or links are merely slow: four disk
 * writes, plus fifteen messages or 0.9 s. That is at most 3 s with 200 ms messages or 250 ms writes, and at most 15 s
 * if either takes 1 s. Two writes suffice if all disks are idle when the server exits.
 */
function crashTimeoutMs({ diskMs, delayMs }: Conditions): number {
  return 4 * diskMs + Math.max(900, 15 * delayMs);
}

/** Votes would have to wait for any write in progress. */
function areDisksIdle(world: World): boolean {
  return [...world.hosts.values()].every(({ unsynced }) => unsynced.length === 0);
}

/** The sequential disk writes allowed before the successor is unfenced: the votes, and the plan. */
const MAX_DISK_WRITES = 2;

/** `records` is how many writes fit into the elapsed time. Only the disks are slow, so they account for any wait. */
function checkDiskWrites(world: World, lost: ModelServer, records: number): void {
  if (records <= MAX_DISK_WRITES) return;
  const isOpen = [...world.servers.values()].some((each) => each !== lost && each.role === 'master' && !each.isFenced);
  if (!isOpen)
    throw new Violation('two-disk-writes', `no successor is unfenced after the time for ${records} disk writes`);
}

function longestLeaseMs(world: World): number {
  return Math.max(0, ...[...world.hosts.values()].map(({ disk, clock }) => (disk?.longestLeaseMs ?? 0) / clock.rate));
}

/** Whether all monitors have the same timeouts, and no election has failed since the last successful one. */
function isUniform(world: World): boolean {
  const times = [...world.hosts.keys()].map((monitor) => {
    const { downAfterMs, lease } = world.configOf(monitor);
    return JSON.stringify([downAfterMs, lease]);
  });
  const isLed = [...world.hosts.values()].every(({ disk }) => disk?.promised === disk?.groupState?.epoch);
  return isLed && new Set(times).size === 1;
}

/** Whether the only fault is a constant delay of disks or links. */
function isSteady(conditions: Conditions): boolean {
  const { diskMs, delayMs } = NORMAL;
  return JSON.stringify({ ...conditions, diskMs, delayMs }) === JSON.stringify(NORMAL);
}

/** Waits until all replicas follow one master, and returns it. The fault itself may have caused a failover. */
function awaitReplicas(world: World, conditions: Conditions, timeoutMs: number): ModelServer {
  const untilMs = world.now + 10 * timeoutMs;
  while (world.now < untilMs) {
    const master = masterIn(world);
    if (master !== undefined && hasSuccessors(world, master)) return master;
    wait(world, null);
  }
  throw new Violation('recovery', `in ${JSON.stringify(conditions)} the replicas do not converge on one master`);
}

function masterIn(world: World): ModelServer | undefined {
  const [id] = writableServers(world);
  return id === undefined ? undefined : world.servers.get(id);
}

/**
 * The general failover timeout: enough to detect the loss, wait out the lease, and complete some messages and writes.
 */
function failoverTimeoutMs(
  world: World,
  { diskMs, diskJitterMs, delayMs, jitterMs, lossPerMille }: Conditions,
): number {
  const configs = [...world.hosts.keys()].map((monitor) => world.configOf(monitor));
  const slowestMs = Math.max(...configs.map(({ downAfterMs, lease }) => 2 * downAfterMs + 2 * lease.lengthMs));
  return 2500 + slowestMs + 5 * (diskMs + diskJitterMs) + 25 * (delayMs + jitterMs) + 20 * lossPerMille;
}

function faultsOf(world: World, conditions: Conditions, master: number | undefined): readonly Fault[] {
  const { diskMs, diskJitterMs, missing, ...network } = conditions;
  const others = [...world.hosts.values()].map(({ n }) => n).filter((n) => n !== master);
  const successors = [...world.servers.values()].filter(({ n, priority }) => n !== master && priority !== 0);
  // Only its own monitor can promote a server, so the last possible successor keeps that.
  const isDispensable = (n: number): boolean => missing !== 'monitor' || successors.some((each) => each.n !== n);
  const lost = others.find(isDispensable) ?? others[0] ?? 0;
  const faults: Fault[] = [
    { kind: 'slowDisks', ms: diskMs, jitterMs: diskJitterMs },
    { kind: 'network', ...network, duplicatePerMille: 0 },
  ];
  if (missing === 'disk') faults.push({ kind: 'fillDisk', n: lost });
  if (missing === 'monitor') faults.push({ kind: 'killMonitor', n: lost });
  return faults;
}

/** Advances time. The service manager restarts every server except the lost master. */
function wait(world: World, lost: ModelServer | null): void {
  world.run(10);
  restartServers(world, lost);
}

/** Whether all replicas are streaming. Restarted ones take a while. */
function hasSuccessors(world: World, master: ModelServer): boolean {
  return [...world.servers.values()]
    .filter((each) => each !== master && canBeRedirected(world, each))
    .every((each) => each.isUp && each.role === 'replica' && each.isLinked && each.hasSynced);
}

/** If only local monitors can act, a server without one keeps following its old master. */
function canBeRedirected(world: World, server: ModelServer): boolean {
  const localMonitor = localMonitorOf(world, server);
  return localMonitor === null || isAwake(localMonitor) || world.configOf(localMonitor.monitor).actsFrom !== 'own-host';
}

/** Whether a majority of the monitors, and hence most clients, can reach a writable server. */
function isServed(world: World): boolean {
  return writableServers(world).some((id) => {
    const server = world.servers.get(id);
    return server !== undefined && isSeenByMajority(world, server);
  });
}
