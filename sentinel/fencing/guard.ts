import { isVirtualAddressFree } from './virtual-address.js';
import { countLinked } from './master-writable.js';
import { holdsLease, isOutOfUse, isRegaining, localMaster, releaseLease } from '../lease/lease.js';
import { lacksToken, takeToken } from '../lease/token.js';
import type { ServerId } from '../model/ids.js';
import type { ActionResult } from '../model/action.js';
import { extended, isRepeated } from '../state/failures.js';
import { newGuard, type Guard, type Obstacle } from '../state/guard-state.js';
import { isAwaitingVoters, ownRemoval, localServer, serversOf } from '../members/members.js';
import { requiredReplicas, unmanagedReplicasOf } from '../members/unmanaged-replicas.js';
import { maxLateMs } from '../members/pace.js';
import { isComparisonDue } from '../detection/lost-data.js';
import { shouldAbandon } from '../detection/reach.js';
import { isRuleOn } from '../model/switchable-rules.js';
import { currentPause } from '../state/pause.js';
import { emit, emitEvent, type State } from '../state/state.js';
import { healthOf } from '../state/server-health.js';

/**
 * For a server that is already down: how long it is asked once more to refuse writes, and how long it may take until it
 * is stopped, in ms.
 */
const HUNG = { askMs: 40, timeoutMs: 300 };

/** Time from a failed fence to the next attempt, in ms. */
export const GUARD_RETRY_MS = 50;

/** Time between two attempts to open a server when this monitor has no right to open it, in ms. */
const FORBIDDEN_MS = 2000;

/**
 * How long an open server keeps its number of required replicas at least, in ms, even if it refused the last change.
 */
const ADJUST_MS = 1000;

/** The server on this host, also one that was removed with it; null where there is none, or where leases are off. */
function guardedServer(state: State): ServerId | null {
  if (state.config.lease === null) return null;
  const removal = ownRemoval(state);
  return removal === null ? localServer(state) : removal.server;
}

/** A local monitor may replace its own master despite its promise, but must first fence it and release its addresses. */
export function isFencedHere(state: State, master: ServerId): boolean {
  return guardedServer(state) !== master || isOutOfServiceHere(state);
}

/**
 * Whether the leader may replace the master without a new election, although a lease of this epoch may still run. Only
 * the master's local monitor knows that its lease has ended. Other leaders need an election, in which every promise counts.
 */
export function isOutOfLease(state: State, master: ServerId): boolean {
  return state.config.lease === null || (guardedServer(state) === master && isOutOfServiceHere(state));
}

function isOutOfServiceHere(state: State): boolean {
  return state.guard.state === 'fenced' && isVirtualAddressFree(state);
}

/** Opens the server on this host under a lease, fences it without one, and frees the voters when it is gone. */
export function reconcileGuard(state: State): void {
  const server = guardedServer(state);
  // While a removed host is added again, its server has no local monitor: so the result of a fence is missed.
  if (server === null && state.guard.state !== 'unknown') become(state, 'unknown');
  if (server === null) return;
  noteProcess(state, server);
  // A command that opens the server may still reach its next process: the lease is kept until the command has ended.
  if (isGone(state, server) && !['fenced', 'opening'].includes(state.guard.state)) become(state, 'fenced');
  if (state.guard.state === 'fenced' && isLetGo(state, server)) maybeRelease(state);
  noteTampering(state, server);
  if (isGone(state, server)) return;
  if (shouldUnfence(state, server) && !lacksToken(state, server)) maybeUnfence(state, server);
  else maybeFence(state, server);
}

/** Whether the own server would be opened if the group state had a fencing token for it. */
export function awaitsToken(state: State): boolean {
  const server = localMaster(state);
  return server !== null && lacksToken(state, server) && !isGone(state, server) && shouldUnfence(state, server);
}

/** What the watchdog of the own server must do. It stops the traffic of that server even if this monitor is dead. */
export type WatchdogOrder =
  /** Let the traffic pass until then, on the clock of the steps, and stop it afterwards. */
  | { readonly kind: 'renew'; readonly server: ServerId; readonly untilMs: number }
  /** `expire`: the server may take writes, and has no lease. `disarm`: it takes none, so clients may read from it. */
  | { readonly kind: 'expire' | 'disarm'; readonly server: ServerId };

/** Null where this host has no server, or leases are off. The traffic stops before the promises of the voters end. */
export function watchdogOrder(state: State): WatchdogOrder | null {
  const server = guardedServer(state);
  if (server === null || !isRuleOn(state.config, 'watchdog')) return null;
  if (state.guard.state === 'fenced') return { kind: 'disarm', server };
  if (holdsLease(state)) return { kind: 'renew', server, untilMs: state.lease.heldUntilMs };
  const { report } = healthOf(state, server);
  const needsNoLease = report !== null && (report.role === 'replica' || awaitsFirstGroupState(state, server));
  return { kind: needsNoLease ? 'disarm' : 'expire', server };
}

/**
 * The same for a monitor that is being stopped. While failovers are paused, an operator who stops the monitor wants the
 * master to go on without it.
 */
export function lastWatchdogOrder(state: State): WatchdogOrder | null {
  const order = watchdogOrder(state);
  return order?.kind === 'renew' && currentPause(state) !== null ? { kind: 'disarm', server: order.server } : order;
}

interface Guarded {
  readonly action: 'fence' | 'unfence';
  readonly server: ServerId;
  readonly result: ActionResult;
}

/** How a fence or an unfence of the own server ended; the guard ignores other servers. */
export function onGuarded(state: State, { action, server, result }: Guarded): void {
  if (server !== guardedServer(state)) return;
  const { isDone } = result;
  if (action === 'fence' && state.guard.state === 'fencing') {
    state.guard = { ...state.guard, failures: isDone ? 0 : state.guard.failures + 1 };
    become(state, isDone ? 'fenced' : 'unknown');
    if (isDone) reportGuard(state, 'serverFenced');
  }
  if (action === 'unfence' && state.guard.state === 'opening') {
    state.guard = { ...state.guard, obstacle: obstacleIn(result) };
    noteUnfenceResult(state, server, result);
    become(state, isDone ? 'open' : 'unknown');
    // A server that can be opened does not refuse connections: it has been started again since.
    if (isDone && isGone(state, server))
      Object.assign(healthOf(state, server), { refusals: 0, nextProbeAtMs: state.now });
    if (isDone) reportGuard(state, 'serverUnfenced');
  } else if (action === 'unfence' && !isDone) state.guard = { ...state.guard, minReplicas: null };
}

/**
 * Notes whether the server cannot be opened. That takes longer than a lease: until then it may only wait for the end of
 * its former work. A server that is away or still loads its data is judged by that, and a missing right is shown as such.
 */
function noteUnfenceResult(state: State, server: ServerId, result: ActionResult): void {
  const { tenure, config, now } = state;
  const { loadingSinceMs, unansweredSinceMs, report } = healthOf(state, server);
  const isReady = loadingSinceMs === null && unansweredSinceMs === null && report?.hasBacklog !== true;
  tenure.openings = !result.isDone && result.isForbidden !== true && isReady ? extended(tenure.openings, now) : null;
  const isLasting = isRepeated(tenure.openings, now - Math.max(config.downAfterMs, config.lease?.lengthMs ?? 0));
  if (result.isDone) state.unopened = null;
  else if (isLasting) state.unopened = { reason: result.reason, atMs: now };
}

function obstacleIn(result: ActionResult): Obstacle | null {
  return result.isDone ? null : { reason: result.reason, isForbidden: result.isForbidden === true };
}

/**
 * Whether the server should be open. A lease is not enough: it must report to be the master and have the master's data.
 */
function shouldUnfence(state: State, server: ServerId): boolean {
  const health = healthOf(state, server);
  const isMine = localMaster(state) === server && holdsLease(state);
  return isMine && health.report?.role === 'master' && !shouldAbandon(state, server) && !isSucceeded(state, server);
}

/** Whether the successor of a switchover has taken writes already. All monitors may have lost the group state that says so. */
function isSucceeded(state: State, server: ServerId): boolean {
  const target = state.record.groupState?.target ?? null;
  const next = target === null ? null : healthOf(state, target).report;
  const ownOffset = healthOf(state, server).report?.position?.offset ?? 0;
  return next?.role === 'master' && (next.position?.offset ?? 0) > ownOffset;
}

function isLetGo(state: State, server: ServerId): boolean {
  return isOutOfUse(healthOf(state, server)) || (localMaster(state) === server && shouldAbandon(state, server));
}

function maybeUnfence(state: State, server: ServerId): void {
  if (state.guard.state === 'open') return maybeAdjust(state, server);
  if (state.guard.state === 'opening' || state.guard.state === 'fencing') return;
  if (state.guard.obstacle?.isForbidden === true && state.now - state.guard.sinceMs < FORBIDDEN_MS) return;
  if (isAwaitingVoters(state) && healthOf(state, server).report?.isFenced !== false) return;
  if (isRepeated(state.tenure.openings) && state.now - state.guard.sinceMs < GUARD_RETRY_MS) return;
  // An open master gives its replicas a copy, which would replace newer data that they have not reported yet.
  if (isComparisonDue(state, healthOf(state, server), state.guard.sinceMs)) return;
  become(state, 'opening');
  state.guard = { ...state.guard, minReplicas: requiredReplicas(state) };
  emit(state, { kind: 'unfence', server, ...takeToken(state) });
}

/**
 * Tells an open master how many replicas it must have now. It is never asked for more than it has: a new host that
 * still copies the data would stop all writes. A stranger raises the number in any case.
 */
function maybeAdjust(state: State, server: ServerId): void {
  const { guard, now, record } = state;
  const min = requiredReplicas(state);
  if (guard.minReplicas === min || now - guard.sinceMs < ADJUST_MS || record.groupState?.phase !== 'stable') return;
  const isMore = guard.minReplicas !== null && min > guard.minReplicas;
  if (isMore && unmanagedReplicasOf(state).length === 0 && countLinked(state, server, Number.NEGATIVE_INFINITY) < min)
    return;
  state.guard = { ...guard, minReplicas: min, sinceMs: now };
  emit(state, { kind: 'unfence', server });
}

function maybeFence(state: State, server: ServerId): void {
  const { guard } = state;
  if (guard.state === 'fenced' || guard.state === 'fencing') return;
  if (guard.state === 'unknown' && isLeftAlone(state, server)) return;
  if (guard.state === 'open' && !isRuleOn(state.config, 'fence-before-lease-ends')) return;
  become(state, 'fencing');
  const { report, isMadeReplica, isDown, unansweredSinceMs } = healthOf(state, server);
  const isHarmless = report?.isFenced === true && guard.state === 'unknown' && guard.minReplicas === null;
  // A server that has not answered for so long will hardly answer now: it is stopped rather than asked.
  const { askMs, timeoutMs } =
    isDown && unansweredSinceMs !== null ? hungFenceTimeouts(guard) : fenceTimeouts(state, isHarmless);
  // A server that has not answered yet may only be busy. It is not stopped before it counts as down.
  const keepsClients = isMadeReplica || (report === null ? !isDown : report.role === 'replica');
  emit(state, { kind: 'fence', server, askMs, timeoutMs, keepsClients });
}

/** A host that was too busy to stop the server in time gets twice as long at the next attempt, up to some seconds. */
function hungFenceTimeouts({ failures }: Guard): typeof HUNG {
  return { ...HUNG, timeoutMs: HUNG.timeoutMs * 2 ** Math.min(4, failures) };
}

/** The part of the timeout for which a server is asked to refuse writes, before stronger means are used. */
const ASK_PART = 0.45;

/**
 * How long a fence may take: what is left of the promises, and less if this monitor acts late. Before the first group state
 * there are no promises, and a slow server must not be stopped: it gets as long to answer as every other server. So does
 * a harmless one, which started fenced and was never opened: a late monitor must not take it for one that hangs.
 */
function fenceTimeouts(state: State, isHarmless: boolean): { askMs: number; timeoutMs: number } {
  const { periods, lease, now, config } = state;
  if (state.record.groupState === null || isHarmless) {
    return { askMs: config.downAfterMs, timeoutMs: 2 * config.downAfterMs };
  }
  const leftMs = lease.heldUntilMs > now ? lease.heldUntilMs - now - maxLateMs(state) : periods.fenceLeadMs;
  const timeoutMs = Math.max(HUNG.askMs, Math.min(periods.fenceLeadMs, leftMs));
  return { askMs: ASK_PART * timeoutMs, timeoutMs };
}

/**
 * Whether the server is left as it is: its local monitor may still get its first lease of this run, or has only just tried.
 */
function isLeftAlone(state: State, server: ServerId): boolean {
  if (state.now - state.guard.sinceMs < GUARD_RETRY_MS && state.now - state.startedAtMs >= GUARD_RETRY_MS) return true;
  const health = healthOf(state, server);
  // A server that has hung since this monitor started may be an open master when it wakes up, also a replaced one.
  const isSuspect = localMaster(state) === server || health.evidence === 'silent';
  const isRisk = health.answeredAtMs === null && isSuspect && !holdsLease(state);
  if (health.report === null && !health.isDown && !isRisk) return true;
  if (isRegaining(state) && (localMaster(state) === server || state.record.groupState === null)) return true;
  return awaitsFirstGroupState(state, server);
}

/** Whether the group has no group state yet, and no other server can have replaced this one. */
function awaitsFirstGroupState(state: State, server: ServerId): boolean {
  if (state.record.groupState !== null || isFounded(state)) return false;
  return healthOf(state, server).report?.isNeverOpened === true || mayBeSoleMaster(state, server);
}

/** Whether peers have a group state. This monitor has then lost its own, and its server may have been replaced. */
export function isFounded({ peers }: State): boolean {
  return [...peers.values()].some(({ heartbeat }) => heartbeat !== null && heartbeat.version !== null);
}

/**
 * Whether the server may be the only master of a group that was running before its monitors were installed. They must
 * not stop it before all of them run, nor during a slow command. While most servers answer and none of the others is a
 * master, no other server can have been promoted. A host that is cut off has no such proof: its monitor may have lost
 * the group state with its disk.
 */
function mayBeSoleMaster(state: State, server: ServerId): boolean {
  const servers = serversOf(state);
  const others = servers.filter((each) => each !== server).map((each) => healthOf(state, each));
  const up = others.filter(({ isDown, answeredAtMs }) => !isDown && answeredAtMs !== null);
  return 2 * (up.length + 1) > servers.length && up.every(({ report }) => report?.role !== 'master');
}

/** Whether the server's process has ended: its port refuses connections. */
function isGone(state: State, server: ServerId): boolean {
  const health = healthOf(state, server);
  return health.isDown && health.refusals > 0;
}

/** Gives the lease back early: the server is out of use and takes no writes, so the voters need not wait. */
function maybeRelease(state: State): void {
  if (!isVirtualAddressFree(state)) return;
  if (state.lease.heldUntilMs > Number.NEGATIVE_INFINITY || state.lease.given?.localMonitor === state.config.self) {
    releaseLease(state);
  }
}

/** Notices that another program opened or fenced the master: the master's later report counts. */
function noteTampering(state: State, server: ServerId): void {
  const { report, reportedAtMs } = healthOf(state, server);
  const isSince = reportedAtMs !== null && reportedAtMs > state.guard.sinceMs + state.periods.fenceLeadMs;
  if (!isSince || report?.role !== 'master') return;
  const contrary = report.isFenced === true ? 'open' : 'fenced';
  if (report.isFenced !== null && state.guard.state === contrary) become(state, 'unknown');
}

/** Notices a restart of the server: whether the new process is fenced is not known yet. */
function noteProcess(state: State, server: ServerId): void {
  const instance = healthOf(state, server).report?.instance ?? null;
  if (instance === null || instance === state.guard.instance || healthOf(state, server).refusals > 0) return;
  state.guard = { ...newGuard(state.guard.instance === null ? state.guard.sinceMs : state.now), instance };
}

function reportGuard(state: State, kind: 'serverFenced' | 'serverUnfenced'): void {
  const server = guardedServer(state);
  if (server !== null) emitEvent(state, { kind, server });
}

function become(state: State, next: Guard['state']): void {
  if (next === 'open' || state.guard.state === 'open') state.isHeartbeatDue = true;
  state.guard = { ...state.guard, state: next, sinceMs: state.now };
}
