// The faults and operator actions that a scenario can contain, and how each is injected into a world.

import {
  epoch as epochOf,
  inspect,
  isReadyToStop,
  levelsIn,
  supportsLevel,
  type Change,
  type CoreConfig,
  type Levels,
  type Message,
  type ServerId,
  type State,
} from '../../../sentinel/index.js';
import { keepBusy, localTime } from '../model/host.js';
import { snapshotsOf } from '../model/group-health.js';
import type { ModelServer } from '../model/model-server.js';
import type { World } from '../world/world.js';
import { newestGroupState, masterIn } from '../model/voters.js';

/** `n` and `m` identify hosts by the last octet of their address. */
export type Fault =
  | { readonly kind: HostFault; readonly n: number }
  | { readonly kind: 'cutPair' | 'cutOneWay' | 'cutLink' | 'flap'; readonly n: number; readonly m: number }
  | { readonly kind: 'slowLink'; readonly n: number; readonly m: number; readonly ms: number }
  | { readonly kind: 'partition'; readonly side: readonly number[] }
  | { readonly kind: 'crashAt'; readonly n: number; readonly effects: number }
  | { readonly kind: 'slowDisk' | 'slowServer' | 'busyMonitor'; readonly n: number; readonly ms: number }
  /** The group's inputs and ticks wait, while the links of its monitor are served. */
  | { readonly kind: 'backlog'; readonly n: number; readonly ms: number }
  | { readonly kind: 'slowDisks'; readonly ms: number; readonly jitterMs: number }
  | { readonly kind: 'order'; readonly n: number; readonly order: readonly number[] }
  | { readonly kind: 'add' | 'remove'; readonly n: number; readonly m: number }
  | { readonly kind: 'lag'; readonly n: number; readonly bytes: number }
  | { readonly kind: 'impossibleEpoch'; readonly n: number; readonly m: number; readonly epoch: number }
  | {
      readonly kind: 'network';
      readonly delayMs: number;
      readonly jitterMs: number;
      readonly lossPerMille: number;
      readonly duplicatePerMille: number;
    }
  /** Kills whichever server is writable, or whichever monitor is leading a change. */
  | { readonly kind: 'killMaster' | 'killLeader' }
  /** Cuts off the writable server's host, and restarts the monitors of all other hosts. */
  | { readonly kind: 'isolateMaster' }
  | { readonly kind: 'backUpDisk' | 'restoreDisk'; readonly n: number }
  /** The server refuses new connections, but keeps those of its replicas and clients. */
  | { readonly kind: 'refuseConnections'; readonly n: number }
  /** The server crashes, and restarts from a snapshot that lacks its last `bytes`. */
  | { readonly kind: 'restartStale'; readonly n: number; readonly bytes: number; readonly loadMs: number }
  /** A clean restart with much data: the server is silent while it saves, exits, and loads everything again. */
  | { readonly kind: 'restartSlowly'; readonly n: number; readonly saveMs: number; readonly loadMs: number }
  | OperatorAction
  /** A change of the cluster configuration reaches this host. */
  | { readonly kind: 'reconfigure'; readonly n: number; readonly settings: Partial<CoreConfig> }
  | { readonly kind: 'heal' }
  | { readonly kind: 'write'; readonly bytes: number };

/** Faults whose only parameter is a host. */
export const HOST_FAULTS = [
  'killMonitor',
  'startMonitor',
  'pauseMonitor',
  'wakeMonitor',
  'fillDisk',
  'freeDisk',
  'loseDisk',
  'killServer',
  'restartServer',
  'restartAsMaster',
  'restartEmpty',
  'hangServer',
  'wakeServer',
  'refuseWrites',
  'acceptWrites',
  'closePort',
  'closeMonitorPort',
  'pauseHost',
  'wakeHost',
  'cut',
  'losePower',
  'failover',
] as const;

export type HostFault = (typeof HOST_FAULTS)[number];

/** How long a flapping link stays down. */
const FLAP_MS = 50;

/**
 * Each impossible epoch is far above the previous one, which a group of two may have adopted: there, a single voter's
 * claim is all that a monitor can ever hear.
 */
const EPOCH_STEP = 2_000_000_000;

/** More elections than any world has. */
const FAR_EPOCHS = 1_000_000;

/** `index` makes request IDs unique. */
export function injectFault(world: World, fault: Fault, index: number): void {
  world.note(null, () => describe(fault));
  world.observers.onFault();
  if (isOperatorAction(fault)) return operate(world, fault, `request ${index}`);
  switch (fault.kind) {
    case 'cutPair':
      return world.network.cut(fault.n, [fault.m]);
    case 'cutOneWay':
      return world.network.cutOneWay(fault.n, fault.m);
    case 'cutLink':
      return world.network.breakLink(fault.n, fault.m);
    case 'refuseConnections':
      return world.network.refuseConnections(fault.n);
    case 'flap':
      return flap(world, fault.n, fault.m);
    case 'slowLink':
      return world.network.slowDown(fault.n, fault.m, fault.ms);
    case 'partition':
      return world.network.partition(fault.side);
    case 'crashAt':
      return void Object.assign(world.host(fault.n), { effectsUntilCrash: fault.effects });
    case 'slowDisk':
      return void Object.assign(world.host(fault.n), { diskMs: fault.ms });
    case 'busyMonitor':
      return keepBusy(world.host(fault.n), fault.ms, world.now);
    case 'backlog':
      return world.processes.postpone(world.host(fault.n), fault.ms);
    case 'backUpDisk':
      world.host(fault.n).backup = world.host(fault.n).disk;
      return;
    case 'restoreDisk':
      return restoreDisk(world, fault.n);
    case 'slowDisks':
      for (const host of world.hosts.values()) Object.assign(host, { diskMs: fault.ms, diskJitterMs: fault.jitterMs });
      return;
    case 'slowServer':
      return eachServer(world, fault.n, (server) => Object.assign(server, { slowMs: fault.ms }));
    case 'restartStale':
    case 'restartSlowly':
      return eachServer(world, fault.n, (server) => restartLarge(world, server, fault));
    case 'order':
      return requestOrder(world, fault, index);
    case 'add':
    case 'remove':
      return changeMembers(world, fault, index);
    case 'lag':
      return eachServer(world, fault.n, (server) => Object.assign(server, { lagBytes: fault.bytes }));
    case 'impossibleEpoch':
      return sendImpossibleEpoch(world, { ...fault, epoch: fault.epoch + index * EPOCH_STEP });
    case 'network':
      return void Object.assign(world.network, qualityOf(fault));
    case 'killMaster':
      for (const { n, isWritable } of world.servers.values()) if (isWritable) world.killServer(n);
      return;
    case 'isolateMaster':
      return isolateMaster(world);
    case 'killLeader':
      for (const { n, state } of world.hosts.values()) if (isChanging(state)) world.kill(n);
      return;
    case 'reconfigure':
      return world.reconfigure(fault.n, fault.settings);
    case 'heal':
      return world.heal();
    case 'write':
      for (const server of world.servers.values()) if (server.isWritable) world.write(server, fault.bytes);
      return;
    default:
      return injectHostFault(world, fault.kind, { n: fault.n, index });
  }
}

/** Ends all faults. */
export function repair(world: World): void {
  world.note(null, () => 'all faults end');
  restartServers(world);
  for (const server of world.servers.values()) {
    server.wake();
    Object.assign(server, { lagBytes: 0, slowMs: 0, refusal: null });
  }
  for (const host of world.hosts.values()) {
    Object.assign(host, { isDiskFull: false, diskMs: 1, diskJitterMs: 0, effectsUntilCrash: null });
    keepBusy(host, 0, world.now);
    world.processes.endBacklog(host);
    world.processes.wake(host);
    if (host.state?.isStopping === true) world.processes.kill(host);
    world.processes.start(host);
  }
  world.heal();
  resumeSuspended(world);
}

const OPERATOR_INTERVAL_MS = 1500;

/**
 * Follows the note about a suspended server that was replaced: an operator stops its clients, and lets it continue. A
 * server that was slow may be suspended after the repair, while it works off its queue.
 */
function resumeSuspended(world: World): void {
  world.scheduler.later(OPERATOR_INTERVAL_MS, () => {
    const suspended = [...world.servers.values()].filter(({ isSuspended }) => isSuspended);
    if (suspended.length === 0) return;
    const notes = snapshotsOf(world).flatMap((snapshot) => snapshot.notes);
    for (const server of suspended) {
      if (!notes.some((note) => note.kind === 'serverSuspended' && note.isReplaced && note.server === server.id))
        continue;
      world.note(null, () => `an operator lets server ${server.n} continue`);
      server.fence(true);
      server.unsuspend();
    }
    resumeSuspended(world);
  });
}

/** Restarts every server that has exited, as a service manager would, except for `lost`. */
export function restartServers(world: World, lost: ModelServer | null = null): void {
  for (const server of world.servers.values()) if (server !== lost && !server.isUp) server.restart();
}

type ServerFault = Extract<
  HostFault,
  | 'killServer'
  | 'restartServer'
  | 'restartAsMaster'
  | 'restartEmpty'
  | 'hangServer'
  | 'wakeServer'
  | 'refuseWrites'
  | 'acceptWrites'
>;

/** What an operator does on host `n`, other than changing the order or the members. */
export type OperatorAction =
  /** Pauses automatic failovers for `ms`; 0 resumes them. */
  | { readonly kind: 'pauseFailovers'; readonly n: number; readonly ms: number }
  /** Sets the time of day to `ms` ahead of the host's monotonic clock. */
  | { readonly kind: 'setClock'; readonly n: number; readonly ms: number }
  /** Installs a package with these feature levels, which restarts the monitor. */
  | ({ readonly kind: 'install'; readonly n: number } & Levels)
  /** Forces the promotion of the server on host `m`. */
  | { readonly kind: 'force'; readonly n: number; readonly m: number }
  | { readonly kind: 'requestLevel'; readonly n: number; readonly level: number }
  /** `stopMonitor` is a clean stop, which waits briefly until the core is ready. `reset` is one request of `ts reset-cluster`. */
  | { readonly kind: 'drain' | 'undrain' | 'stopMonitor' | 'reset'; readonly n: number };

/** The operator rejoins a failed master by moving it to the end of the order. */
export function rejoinFailed(world: World): void {
  const groupState = newestGroupState(world);
  const master = groupState?.phase === 'stable' ? world.servers.get(masterIn(groupState)) : undefined;
  if (groupState?.failed === undefined || master === undefined || world.host(master.n).state?.requests.size !== 0)
    return;
  const rest = groupState.order.filter((server) => server !== master.id).toReversed();
  world.request(master.n, `rejoin ${Math.round(world.now)}`, { kind: 'order', order: [master.id, ...rest] });
}

/** The operator replaces a fixed master that is down although all faults have ended. */
export function replaceFixedMaster(world: World): void {
  const host = [...world.hosts.values()].find(({ state }) => state?.config.hasFixedMaster === true && state.isOdown);
  if (host?.state?.requests.size !== 0) return;
  world.request(host.n, `takeover ${Math.round(world.now)}`, { kind: 'failover', acceptLossBytes: 0 });
}

/** The operator follows the note on a restarted master that waits for a replica which cannot be promoted. */
export function forceAfterStaleRestart(world: World): void {
  for (const { n, state } of world.hosts.values()) {
    if (state?.isOdown !== true || state.requests.size > 0) continue;
    const { notes } = inspect(state);
    const isAnswering = [...world.servers.values()].every(
      ({ isUp, isHung, fault }) => isUp && !isHung && fault === null,
    );
    const [server] = notes.flatMap((note) => (note.kind === 'masterStale' ? (note.forceCandidate ?? []) : []));
    if (
      server === undefined ||
      !isAnswering ||
      state.now - (state.odownReportedAtMs ?? state.now) < state.config.rebootAfterMs
    )
      continue;
    return world.request(n, `force ${Math.round(world.now)}`, { kind: 'force', server });
  }
}

function injectHostFault(world: World, kind: HostFault, { n, index }: { n: number; index: number }): void {
  switch (kind) {
    case 'killMonitor':
      return world.kill(n);
    case 'startMonitor':
      return world.start(n);
    case 'pauseMonitor':
      return world.pause(n);
    case 'wakeMonitor':
      return world.wake(n);
    case 'fillDisk':
    case 'freeDisk':
      world.host(n).isDiskFull = kind === 'fillDisk';
      return;
    case 'loseDisk':
      return loseDisk(world, n);
    case 'pauseHost':
      world.pause(n);
      return eachServer(world, n, (server) => Object.assign(server, { isHung: true }));
    case 'wakeHost':
      eachServer(world, n, (server) => server.wake());
      return world.wake(n);
    case 'closePort':
      return world.network.closePort(n);
    case 'closeMonitorPort':
      return world.network.closeMonitorPort(n);
    case 'losePower':
      world.network.cut(n);
      world.kill(n);
      return eachServer(world, n, () => world.killServer(n));
    case 'failover':
      return world.request(n, `request ${index}`, { kind: 'failover', acceptLossBytes: 0 });
    case 'cut':
      return world.network.cut(n);
    default:
      return injectServerFault(world, kind, n);
  }
}

function injectServerFault(world: World, kind: ServerFault, n: number): void {
  eachServer(world, n, (server) => {
    switch (kind) {
      case 'killServer':
        return world.killServer(n);
      case 'hangServer':
        server.isHung = true;
        return;
      case 'wakeServer':
        return server.wake();
      case 'refuseWrites':
      case 'acceptWrites':
        server.refusal = kind === 'refuseWrites' ? 'cannot-save' : null;
        return;
      case 'restartEmpty':
        return server.isUp ? undefined : server.restart('empty');
      case 'restartServer':
      case 'restartAsMaster':
        return server.isUp ? undefined : server.restart(kind === 'restartAsMaster' ? 'master' : 'before');
    }
  });
}

/** How long a server's port stays closed between two processes. */
const RESPAWN_MS = 100;

/** The writes that a server would lose if it were killed during its final save. */
const UNSAVED_BYTES = 1500;

function restartLarge(world: World, server: ModelServer, fault: Extract<Fault, { loadMs: number }>): void {
  const { instance, position } = server;
  const snapshotOffset = Math.max(0, position.offset - ('bytes' in fault ? fault.bytes : UNSAVED_BYTES));
  const load = (): void => {
    if (server.isUp) return;
    server.restart();
    server.fault = { kind: 'loading' };
    world.scheduler.later(fault.loadMs, () => (server.fault = null));
  };
  const exit = (): void => {
    if (server.instance !== instance) return;
    if (server.isUp && fault.kind === 'restartSlowly') server.snapshotOffset = null;
    world.killServer(server.n);
    world.scheduler.later(RESPAWN_MS, load);
  };
  if (!server.isUp) return;
  Object.assign(server, { snapshotOffset, isHung: true });
  if (fault.kind === 'restartSlowly') world.scheduler.later(fault.saveMs, exit);
  else exit();
}

function qualityOf({ delayMs, jitterMs, lossPerMille, duplicatePerMille }: Extract<Fault, { kind: 'network' }>) {
  return { delayMs, jitterMs, lossPerMille, duplicatePerMille };
}

/** Does nothing on an arbiter's host. */
function eachServer(world: World, n: number, run: (server: ReturnType<World['server']>) => void): void {
  for (const server of world.servers.values()) if (server.n === n) run(server);
}

/** Whether the monitor is leading a change. */
function isChanging(state: State | null): boolean {
  return state !== null && !['idle', 'looking', 'campaigning', 'leading'].includes(state.leadership.state);
}

function flap(world: World, n: number, m: number): void {
  const [a, b] = [world.host(n), world.host(m)];
  if (a === b) return;
  world.processes.unlink(a, b, false);
  world.processes.unlink(b, a, false);
  world.network.breakLink(n, m);
  world.scheduler.later(FLAP_MS, () => {
    world.network.repairLink(n, m);
    world.processes.link(a, b);
  });
}

function requestOrder(world: World, fault: Extract<Fault, { kind: 'order' }>, index: number): void {
  if (world.host(fault.n).state === null) return;
  const order: readonly ServerId[] = fault.order.map((n) => world.server(n).id);
  world.request(fault.n, `request ${index}`, { kind: 'order', order });
}

/** An operator asks the monitor of host `n` to add or remove host `m`. */
function changeMembers(world: World, fault: Extract<Fault, { kind: 'add' | 'remove' }>, index: number): void {
  if (world.host(fault.n).state === null) return;
  const server = [...world.servers.values()].find(({ n }) => n === fault.m)?.id ?? null;
  const host = { monitor: world.monitor(fault.m), server };
  const change: Change = fault.kind === 'add' ? { kind: 'add', ...host, before: null } : { kind: 'remove', ...host };
  world.request(fault.n, `request ${index}`, change);
}

/** A faulty monitor requests a vote, or writes the group state, in an impossible epoch. */
function sendImpossibleEpoch(world: World, { n, m, epoch: value }: Extract<Fault, { kind: 'impossibleEpoch' }>): void {
  const { disk, state } = world.host(n);
  if (n === m || disk === null || disk.promised === 0) return;
  // An epoch that several monitors claim is believed, so only one may be faulty at a time.
  if ([...(state?.peers.values() ?? [])].some(({ claimed }) => (claimed ?? 0) > disk.promised + FAR_EPOCHS)) return;
  const epoch = epochOf(value);
  const { groupState } = disk;
  const message: Message =
    groupState === null || value % 2 === 0
      ? { kind: 'voteRequest', epoch, purpose: 'failover', groupState: null }
      : { kind: 'write', groupState: { ...groupState, epoch, version: groupState.version + 1 } };
  world.feed(n, { kind: 'received', from: world.monitor(m), message });
}

function describe(fault: Fault): string {
  if (fault.kind === 'reconfigure') return `* reconfigure n ${fault.n} ${JSON.stringify(fault.settings)}`;
  const { kind, ...rest } = fault;
  const values = Object.entries(rest).map(([name, value]) => `${name} ${String(value)}`);
  return [`* ${kind}`, ...values].join(' ');
}

const OPERATOR_ACTIONS: ReadonlySet<Fault['kind']> = new Set<OperatorAction['kind']>([
  'pauseFailovers',
  'setClock',
  'install',
  'requestLevel',
  'drain',
  'undrain',
  'stopMonitor',
  'force',
  'reset',
]);

function isOperatorAction(fault: Fault): fault is OperatorAction {
  return OPERATOR_ACTIONS.has(fault.kind);
}

/** `id` identifies the request, if the action makes one. */
function operate(world: World, action: OperatorAction, id: string): void {
  const host = world.host(action.n);
  if (action.kind === 'install') return install(world, action.n, { oldest: action.oldest, newest: action.newest });
  if (action.kind === 'stopMonitor') return stopMonitor(world, action.n);
  if (action.kind === 'reset') return world.request(action.n, id, { kind: 'reset' });
  if (action.kind === 'force') return world.request(action.n, id, { kind: 'force', server: world.server(action.m).id });
  if (action.kind === 'requestLevel') {
    const revision = (host.state?.record.groupState?.value?.revision ?? 0) + 1;
    return world.request(action.n, id, {
      kind: 'store',
      value: { revision, level: action.level, text: id },
    });
  }
  if (action.kind === 'pauseFailovers') {
    const untilUnixMs = Math.round(localTime(host, world.now) + host.unixOffsetMs + action.ms);
    const pause = action.ms === 0 ? null : { forMs: action.ms, untilUnixMs, reason: id };
    return world.request(action.n, id, { kind: 'pause', pause });
  }
  if (action.kind === 'setClock') {
    host.unixOffsetMs = action.ms;
    return world.feed(action.n, { kind: 'clockSet', unixOffsetMs: action.ms });
  }
  host.drainedSinceMs = action.kind === 'drain' ? (host.drainedSinceMs ?? world.now) : null;
  world.feed(action.n, { kind: 'drained', isDrained: action.kind === 'drain' });
}

const STOP = { timeoutMs: 1000, everyMs: 20 };

function stopMonitor(world: World, n: number): void {
  const host = world.host(n);
  const { incarnation } = host;
  const untilMs = world.now + STOP.timeoutMs;
  const poll = (): void => {
    if (host.state === null || host.incarnation !== incarnation) return;
    if (isReadyToStop(host.state) || world.now >= untilMs) return world.kill(n);
    world.scheduler.later(STOP.everyMs, poll);
  };
  world.feed(n, { kind: 'stopping' });
  poll();
}

/** A build that lacks a level on the disk refuses to start, and the operator returns to the previous one. */
function install(world: World, n: number, levels: Levels): void {
  world.kill(n);
  const stored = levelsIn(world.host(n).disk?.groupState ?? null);
  if ((stored.length === 0 ? [1] : stored).every((level) => supportsLevel(levels, level)))
    world.reconfigure(n, { levels });
  world.start(n);
}

/** Deletes a state file, unless another monitor has none: there is no guarantee if two lose their state (ADR 0002). */
function loseDisk(world: World, n: number): void {
  const others = [...world.hosts.values()].filter((host) => host.n !== n);
  const isSafe = others.every(({ disk }) => disk !== null && disk.promised > 0);
  if (isSafe) world.processes.loseDisk(world.host(n));
}

/** Kills a monitor and replaces its state file with the backup. */
function restoreDisk(world: World, n: number): void {
  const host = world.host(n);
  if (host.backup === null) return;
  host.forgotten = host.disk?.groupState ?? null;
  world.processes.loseDisk(host, host.backup);
}

/** Cuts off the writable server's host. All other monitors restart and forget their lease promises. */
function isolateMaster(world: World): void {
  const master = [...world.servers.values()].find(({ isWritable }) => isWritable);
  if (master === undefined) return;
  world.network.cut(master.n);
  for (const { n } of world.hosts.values()) {
    if (n === master.n) continue;
    world.kill(n);
    world.start(n);
  }
}
