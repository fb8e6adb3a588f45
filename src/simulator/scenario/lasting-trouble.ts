import type { SeededRandom } from '../model/seeded-random.js';
import { happen, revive, type Fault } from './faults.js';
import type { ModelServer } from '../model/model-server.js';
import { writableServers } from '../model/group-health.js';
import { Violation } from '../model/violation.js';
import { isAwake } from '../model/host.js';
import { isSeenByMajority, localMonitorOf } from '../model/voters.js';
import type { World } from '../world/world.js';

/** Trouble that does not end. The master is lost during it, and must still be replaced. */
export interface LastingTrouble {
  readonly conditions: Conditions;
  readonly loss: Loss;
  /**
   * How long the trouble has lasted when the master is lost, in virtual ms; null: so long that the monitors have
   * measured it.
   */
  readonly onsetMs: number | null;
}

/** What all hosts suffer from, in virtual ms, and whether another monitor than the master's local monitor is lost, too. */
export interface Conditions {
  readonly diskMs: number;
  readonly diskJitterMs: number;
  readonly delayMs: number;
  readonly jitterMs: number;
  readonly lossPerMille: number;
  readonly misses: 'nobody' | 'disk' | 'monitor';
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

/** Losses in which the master's local monitor is lost, too, or still finds the master healthy. */
const WITHOUT_LOCAL_MONITOR: ReadonlySet<Loss> = new Set<Loss>([
  'closePort',
  'closeMonitorPort',
  'losePower',
  'cut',
  'pauseHost',
]);

/** Whether the master's local monitor is out of reach in the end, and the monitor of a replica can store no plan either. */
export function losesTwoMonitors({ conditions, loss }: LastingTrouble): boolean {
  return conditions.misses !== 'nobody' && WITHOUT_LOCAL_MONITOR.has(loss) && loss !== 'closePort';
}

const NORMAL: Conditions = { diskMs: 1, diskJitterMs: 0, delayMs: 1, jitterMs: 0, lossPerMille: 0, misses: 'nobody' };

/** Chooses one kind of trouble, and a loss that leaves a majority of the monitors. */
export function drawLastingTrouble(random: SeededRandom, monitors: number): LastingTrouble {
  const dispensable = Math.floor((monitors - 1) / 2);
  const loss = random.pick(LOSSES.filter((each) => dispensable > 0 || !WITHOUT_LOCAL_MONITOR.has(each)));
  const spare = dispensable - Number(WITHOUT_LOCAL_MONITOR.has(loss));
  const kinds: readonly Partial<Conditions>[] = [
    { diskMs: random.pick([100, 250, 1000, 3000]) },
    { diskMs: random.between(20, 400), diskJitterMs: random.between(20, 400) },
    { delayMs: random.pick([20, 100, 200, 500, 1000]) },
    { jitterMs: random.between(10, 100), lossPerMille: random.roll(100) },
    spare > 0 ? { misses: random.pick(['disk', 'monitor'] as const) } : {},
  ];
  const conditions = { ...NORMAL, ...random.pick(kinds) };
  return { conditions, loss, onsetMs: random.chance(500) ? random.roll(4000) : null };
}

/** Loses the master during the trouble. Returns the time until clients could write again. */
export function endure(world: World, { conditions, loss, onsetMs }: LastingTrouble): number {
  const timeoutMs = boundMs(world, conditions);
  // Long enough for restarted monitors: no lease that they may have promised still runs.
  const restMs = SETTLE_MS + longestLeaseMs(world);
  if (onsetMs !== null) world.run(restMs);
  for (const fault of faultsOf(world, conditions, masterIn(world)?.n)) happen(world, fault, 0);
  world.run(onsetMs ?? restMs + 4 * (conditions.diskMs + conditions.delayMs));
  const master = settled(world, conditions, timeoutMs);
  const isProven = loss === 'killServer' && isAgreed(world) && isSteady(conditions);
  // Just after the onset the monitors have not measured the links yet, and can lose an election to that.
  const maxMs = isProven && onsetMs === null ? provenMs(conditions) : timeoutMs;
  const isCounted = isProven && conditions.diskMs > NORMAL.diskMs && areDisksIdle(world);
  happen(world, { kind: loss, n: master.n }, 0);
  const beganMs = world.now;
  while (!isServed(world)) {
    if (world.now - beganMs > maxMs) {
      const text = `${loss} of ${master.id} in ${JSON.stringify(conditions)}: nobody can write after ${maxMs} ms`;
      throw new Violation('recovery', text);
    }
    if (isCounted) checkRecords(world, master, Math.floor((world.now - beganMs) / conditions.diskMs));
    wait(world, master);
  }
  return world.now - beganMs;
}

const SETTLE_MS = 2000;

/**
 * The limit for the replacement of a server that has ended, as its local monitor can prove, while disks or links are only slow:
 * four records, and fifteen messages or 0.9 s. That is at most 3 s if a message takes 200 ms or a record 250 ms, and at
 * most 15 s if either takes 1 s. Two records are enough if no disk is at work when the server ends.
 */
function provenMs({ diskMs, delayMs }: Conditions): number {
  return 4 * diskMs + Math.max(900, 15 * delayMs);
}

/** Whether no record is on its way to a disk. Votes would have to wait for it. */
function areDisksIdle(world: World): boolean {
  return [...world.hosts.values()].every(({ unsynced }) => unsynced.length === 0);
}

/** How many records may be written one after the other before the successor is opened: the votes, and the plan. */
const MAX_RECORDS = 2;

/** `records`: for how many there was time. Everything but the disks is fast, so the successor has waited for them. */
function checkRecords(world: World, lost: ModelServer, records: number): void {
  if (records <= MAX_RECORDS) return;
  const isOpen = [...world.servers.values()].some((each) => each !== lost && each.role === 'master' && !each.isFenced);
  if (!isOpen) throw new Violation('two-records', `no successor is open after the time for ${records} records`);
}

function longestLeaseMs(world: World): number {
  return Math.max(0, ...[...world.hosts.values()].map(({ disk, clock }) => (disk?.longestLeaseMs ?? 0) / clock.rate));
}

/** Whether all configurations have the same times, and no election has failed since the last successful one. */
function isAgreed(world: World): boolean {
  const times = [...world.hosts.keys()].map((monitor) => {
    const { downAfterMs, lease } = world.configOf(monitor);
    return JSON.stringify([downAfterMs, lease]);
  });
  const isLed = [...world.hosts.values()].every(({ disk }) => disk?.promised === disk?.groupState?.epoch);
  return isLed && new Set(times).size === 1;
}

/** Whether disks and links are only slow, and constantly so. */
function isSteady(conditions: Conditions): boolean {
  const { diskMs, delayMs } = NORMAL;
  return JSON.stringify({ ...conditions, diskMs, delayMs }) === JSON.stringify(NORMAL);
}

/** The master, as soon as all others follow it. The trouble itself may have caused a move. */
function settled(world: World, conditions: Conditions, timeoutMs: number): ModelServer {
  const untilMs = world.now + 10 * timeoutMs;
  while (world.now < untilMs) {
    const master = masterIn(world);
    if (master !== undefined && hasSuccessors(world, master)) return master;
    wait(world, null);
  }
  throw new Violation('recovery', `in ${JSON.stringify(conditions)} the replicas do not come to follow one master`);
}

function masterIn(world: World): ModelServer | undefined {
  const [id] = writableServers(world);
  return id === undefined ? undefined : world.servers.get(id);
}

/**
 * The time in ms within which another server must take writes after any loss. The loss must be noticed, the lease must
 * end, and some answers and records take their time.
 */
function boundMs(world: World, { diskMs, diskJitterMs, delayMs, jitterMs, lossPerMille }: Conditions): number {
  const configs = [...world.hosts.keys()].map((monitor) => world.configOf(monitor));
  const slowestMs = Math.max(...configs.map(({ downAfterMs, lease }) => 2 * downAfterMs + 2 * (lease?.lengthMs ?? 0)));
  return 2500 + slowestMs + 5 * (diskMs + diskJitterMs) + 25 * (delayMs + jitterMs) + 20 * lossPerMille;
}

function faultsOf(world: World, conditions: Conditions, master: number | undefined): readonly Fault[] {
  const { diskMs, diskJitterMs, misses, ...network } = conditions;
  const lost = [...world.hosts.values()].find(({ n }) => n !== master)?.n ?? 0;
  const faults: Fault[] = [
    { kind: 'slowDisks', ms: diskMs, jitterMs: diskJitterMs },
    { kind: 'network', ...network, doublePerMille: 0 },
  ];
  if (misses === 'disk') faults.push({ kind: 'fillDisk', n: lost });
  if (misses === 'monitor') faults.push({ kind: 'killMonitor', n: lost });
  return faults;
}

/** The service manager restarts everything that has ended, except the lost master. */
function wait(world: World, lost: ModelServer | null): void {
  world.run(10);
  revive(world, lost);
}

/** Whether all replicas receive the stream. Restarted replicas need a while for that. */
function hasSuccessors(world: World, master: ModelServer): boolean {
  return [...world.servers.values()]
    .filter((each) => each !== master && canBeRedirected(world, each))
    .every((each) => each.isUp && each.role === 'replica' && each.isLinked && each.hasSynced);
}

/** Where only its own monitor acts on a server, a server without one keeps the master that it had before a move. */
function canBeRedirected(world: World, server: ModelServer): boolean {
  const localMonitor = localMonitorOf(world, server);
  return localMonitor === null || isAwake(localMonitor) || world.configOf(localMonitor.monitor).actsFrom !== 'own-host';
}

/** Whether a server takes writes that a majority of the monitors can reach, and so most clients. */
function isServed(world: World): boolean {
  return writableServers(world).some((id) => {
    const server = world.servers.get(id);
    return server !== undefined && isSeenByMajority(world, server);
  });
}
