// Enforces the lease on the local server: unfences it while the lease is held, and fences it otherwise.

import { isDataReplaced } from '../state/restore.js';
import { isVirtualAddressFree } from './virtual-address.js';
import { countLinked } from './master-writable.js';
import { awaitsDisarm, isWatchdogWaived, mayDisarm } from './disarm.js';
import { holdsLease, isUnusable, isAcquiringLease, localMaster, releaseLease } from '../lease/lease.js';
import { lacksToken, takeToken } from '../lease/token.js';
import type { ServerId } from '../model/ids.js';
import type { ActionResult, ServerAction } from '../model/action.js';
import { extended, isRepeated } from '../state/failures.js';
import { newGuard, withLastResort, type Guard, type Obstacle } from '../state/guard-state.js';
import { isAwaitingVoters, ownRemoval, localServer, serversOf } from '../members/members.js';
import { noteResyncs, waivedReplicas } from './waived-replicas.js';
import { requiredReplicas, unmanagedReplicasOf } from '../members/unmanaged-replicas.js';
import { maxLateMs } from '../members/pace.js';
import { isSpared, lastResortFor } from '../detection/busy-master.js';
import { forgetSilence } from '../state/detector.js';
import { isComparisonDue } from '../detection/lost-data.js';
import { shouldAbandon } from '../detection/reach.js';
import { isRuleOn } from '../model/switchable-rules.js';
import { currentPause } from '../state/pause.js';
import { emit, emitEvent, type State } from '../state/state.js';
import { healthOf } from '../state/server-health.js';

/** Fence timeouts for a server that is already down: for one last request to refuse writes, and for the escalation. */
const HUNG = { askMs: 40, timeoutMs: 300 };

export const GUARD_RETRY_MS = 50;

/** Retry interval after an unfence was denied for lack of permission. */
const FORBIDDEN_MS = 2000;

/** Minimum interval between changes to an unfenced server's required replica count, even after a failed one. */
const ADJUST_MS = 1000;

/** The local server, even after this host's removal; null if there is none. */
function guardedServer(state: State): ServerId | null {
  const removal = ownRemoval(state);
  return removal === null ? localServer(state) : removal.server;
}

/**
 * A local monitor may replace its own master despite its promise, but must first fence it and release its addresses.
 */
export function isFencedHere(state: State, master: ServerId): boolean {
  return guardedServer(state) !== master || isOutOfServiceHere(state);
}

/**
 * Whether the leader may replace the master without a new election, although a lease of this epoch may still run. Only
 * the master's local monitor knows that its lease has expired. Other leaders need an election, in which every promise
 * counts.
 */
export function isOutOfLease(state: State, master: ServerId): boolean {
  return guardedServer(state) === master && isOutOfServiceHere(state);
}

function isOutOfServiceHere(state: State): boolean {
  return state.guard.state === 'fenced' && isVirtualAddressFree(state);
}

/** Fences or unfences the local server, and releases the lease once the server is gone. */
export function reconcileGuard(state: State): void {
  const server = guardedServer(state);
  // While a removed host is being re-added, its server has no local monitor, so the result of a fence would be missed.
  if (server === null && state.guard.state !== 'unknown') become(state, 'unknown');
  if (server === null) return;
  noteProcess(state, server);
  if (isWatchdogWaived(state)) state.disarm.isArmed = false;
  // A pending unfence may still reach the server's next process, so hold the lease until it completes.
  if (isGone(state, server) && !['fenced', 'unfencing'].includes(state.guard.state)) become(state, 'fenced');
  if (state.guard.state === 'fenced' && isRelinquished(state, server)) maybeRelease(state);
  noteTampering(state, server);
  if (isGone(state, server)) return;
  if (shouldWake(state, server)) return maybeWake(state, server);
  if (holdsLease(state) && isSpared(state, server)) return;
  if (!shouldUnfence(state, server) || lacksToken(state, server)) maybeFence(state, server);
  else if (!awaitsDisarm(state, server)) maybeUnfence(state, server);
}

/** Whether the local server would be unfenced if the group state had a fencing token for it. */
export function awaitsToken(state: State): boolean {
  const server = localMaster(state);
  return server !== null && lacksToken(state, server) && !isGone(state, server) && shouldUnfence(state, server);
}

/** A command for the watchdog, which blocks the local server's traffic even if this monitor is dead. */
export type WatchdogCommand =
  /** Allow traffic until `untilMs` on the monotonic clock, then block it. */
  | { readonly kind: 'renew'; readonly server: ServerId; readonly untilMs: number }
  /**
   * `expire`: the server may accept writes and has no lease, so an armed watchdog stays armed. `disarm`: the server
   * accepts no writes, or may do so without a watchdog.
   */
  | { readonly kind: 'expire' | 'disarm'; readonly server: ServerId };

/** Null if this host has no server. The traffic stops before the promises of the voters end. */
export function watchdogCommand(state: State): WatchdogCommand | null {
  const server = guardedServer(state);
  if (server === null || !isRuleOn(state.config, 'watchdog')) return null;
  if (state.guard.state === 'fenced' || mayDisarm(state)) return { kind: 'disarm', server };
  if (holdsLease(state)) return { kind: 'renew', server, untilMs: state.lease.heldUntilMs };
  return { kind: healthOf(state, server).report?.role === 'replica' ? 'disarm' : 'expire', server };
}

/**
 * The command for a group that the cluster configuration no longer has. Its master goes on, if the pause that precedes
 * a removal still keeps the other monitors from replacing it.
 */
export function finalWatchdogCommand(state: State): WatchdogCommand | null {
  const command = watchdogCommand(state);
  return command?.kind === 'renew' && currentPause(state) !== null
    ? { kind: 'disarm', server: command.server }
    : command;
}

interface Guarded {
  readonly action: 'fence' | 'unfence' | 'wake';
  readonly server: ServerId;
  readonly result: ActionResult;
}

/** Handles the result of a fence, an unfence or a wake. */
export function onGuarded(state: State, { action, server, result }: Guarded): void {
  if (server !== guardedServer(state)) return;
  const { isDone } = result;
  if (action === 'fence' && result.isDone) noteLastResort(state, server, result.process ?? null);
  if (action === 'unfence' && isDone) state.disarm.isArmed = !isWatchdogWaived(state);
  if (action === 'wake' && !isDone) state.guard = withLastResort(state.guard, 'suspended');
  if (action === 'fence' && state.guard.state === 'fencing') {
    state.guard = { ...state.guard, failures: isDone ? 0 : state.guard.failures + 1 };
    become(state, isDone ? 'fenced' : 'unknown');
    if (isDone) reportGuard(state, 'serverFenced');
  }
  if (action === 'unfence' && state.guard.state === 'unfencing') {
    state.guard = { ...state.guard, obstacle: unfenceErrorIn(result) };
    noteUnfenceResult(state, server, result);
    become(state, isDone ? 'unfenced' : 'unknown');
    // A successful unfence proves that the server has restarted since it refused connections.
    if (isDone && isGone(state, server))
      Object.assign(healthOf(state, server), { refusals: 0, nextProbeAtMs: state.now });
    if (isDone) reportGuard(state, 'serverUnfenced');
  } else if (action === 'unfence' && !isDone) state.guard = { ...state.guard, minReplicas: null };
}

function noteLastResort(state: State, server: ServerId, process: Guard['process']): void {
  if (process === state.guard.process || state.guard.process === 'killed') return;
  state.guard = withLastResort(state.guard, process);
  state.isHeartbeatDue = true;
  if (process !== null) emitEvent(state, { kind: process === 'killed' ? 'serverKilled' : 'serverSuspended', server });
}

/** A suspended server may run again under a lease, or to finish its shutdown. */
function shouldWake(state: State, server: ServerId): boolean {
  if (state.guard.process !== 'suspended' || state.guard.state === 'fencing') return false;
  if (healthOf(state, server).process?.activity === 'shutting-down') return true;
  return holdsLease(state) && (isSpared(state, server) || shouldUnfence(state, server));
}

/** The silence of a suspended server says nothing about it. */
function maybeWake(state: State, server: ServerId): void {
  const { guard } = state;
  if (state.now - guard.sinceMs < GUARD_RETRY_MS) return;
  state.guard = withLastResort(guard, null);
  become(state, 'unknown');
  forgetSilence(healthOf(state, server), state.now);
  emit(state, { kind: 'wake', server });
}

/**
 * Tracks unfence failures. They must outlast a lease to count, since the server may just be finishing earlier work.
 * Unresponsive or loading servers and permission errors are reported separately.
 */
function noteUnfenceResult(state: State, server: ServerId, result: ActionResult): void {
  const { tenure, config, now } = state;
  const { loadingSinceMs, unansweredSinceMs, report } = healthOf(state, server);
  const isReady = loadingSinceMs === null && unansweredSinceMs === null && report?.hasBacklog !== true;
  tenure.unfenceFailures =
    !result.isDone && result.isForbidden !== true && isReady ? extended(tenure.unfenceFailures, now) : null;
  const isLasting = isRepeated(tenure.unfenceFailures, now - Math.max(config.downAfterMs, config.lease.lengthMs));
  if (result.isDone) state.lastingUnfenceFailure = null;
  else if (isLasting) state.lastingUnfenceFailure = { reason: result.reason, atMs: now };
}

function unfenceErrorIn(result: ActionResult): Obstacle | null {
  return result.isDone ? null : { reason: result.reason, isForbidden: result.isForbidden === true };
}

/** A lease is not enough: the server must also report the master role and have the master's data. */
function shouldUnfence(state: State, server: ServerId): boolean {
  const health = healthOf(state, server);
  const isMine = localMaster(state) === server && holdsLease(state) && !isDataReplaced(state);
  return isMine && health.report?.role === 'master' && !shouldAbandon(state, server) && !isSuperseded(state, server);
}

/**
 * Whether a switchover's successor has already accepted writes. Every monitor may have lost the group state that
 * recorded this.
 */
function isSuperseded(state: State, server: ServerId): boolean {
  const target = state.record.groupState?.target ?? null;
  const next = target === null ? null : healthOf(state, target).report;
  const ownOffset = healthOf(state, server).report?.position?.offset ?? 0;
  return next?.role === 'master' && (next.position?.offset ?? 0) > ownOffset;
}

function isRelinquished(state: State, server: ServerId): boolean {
  return localMaster(state) === server ? shouldAbandon(state, server) : isUnusable(healthOf(state, server));
}

function maybeUnfence(state: State, server: ServerId): void {
  if (state.guard.state === 'unfenced') return maybeAdjust(state, server);
  if (state.guard.state === 'unfencing' || state.guard.state === 'fencing') return;
  if (state.guard.obstacle?.isForbidden === true && state.now - state.guard.sinceMs < FORBIDDEN_MS) return;
  if (isAwaitingVoters(state) && healthOf(state, server).report?.isFenced !== false) return;
  if (isRepeated(state.tenure.unfenceFailures) && state.now - state.guard.sinceMs < GUARD_RETRY_MS) return;
  if (isDataInDoubt(state, server)) return;
  become(state, 'unfencing');
  state.guard = { ...state.guard, minReplicas: requiredReplicas(state), waivedReplicas: waivedReplicas(state) };
  emit(state, { ...unfenceOf(state, server), ...takeToken(state) });
}

function unfenceOf(state: State, server: ServerId): Extract<ServerAction, { kind: 'unfence' }> {
  const isDisarmed = isWatchdogWaived(state);
  return { kind: 'unfence', server, ...(isDisarmed && { isDisarmed }) };
}

/**
 * Whether a restarted master, or a replica, has yet to report its data. Replicas resynchronize from an unfenced master,
 * which would overwrite newer data. After a suspension of this monitor, the last report may be that of a former process.
 */
function isDataInDoubt(state: State, server: ServerId): boolean {
  const [{ guard }, health] = [state, healthOf(state, server)];
  if (health.isForgotten) return true;
  return (guard.state === 'fenced' && health.loadingSinceMs !== null) || isComparisonDue(state, health, guard.sinceMs);
}

/**
 * Updates an unfenced master's required replica count. It is not raised above the number connected, or a new host's
 * initial sync would block all writes. An unmanaged replica always raises it.
 */
function maybeAdjust(state: State, server: ServerId): void {
  const { guard, now, record } = state;
  noteResyncs(state, server);
  if (isAdjusted(state) || now - guard.sinceMs < ADJUST_MS || record.groupState?.phase !== 'stable') return;
  const min = requiredReplicas(state);
  const isMore = guard.minReplicas !== null && min > guard.minReplicas && guard.waivedReplicas === 0;
  if (isMore && unmanagedReplicasOf(state).length === 0 && countLinked(state, server, Number.NEGATIVE_INFINITY) < min)
    return;
  state.guard = { ...guard, minReplicas: min, waivedReplicas: waivedReplicas(state), sinceMs: now };
  emit(state, unfenceOf(state, server));
}

/** Whether the local master was told the replica count that it should require now. */
export function isAdjusted(state: State): boolean {
  return state.guard.minReplicas === requiredReplicas(state) && state.guard.waivedReplicas === waivedReplicas(state);
}

function maybeFence(state: State, server: ServerId): void {
  const { guard } = state;
  if (guard.state === 'fencing' || (guard.state === 'fenced' && !isKillDue(state, server))) return;
  if (guard.state === 'unknown' && isLeftAlone(state, server)) return;
  if (guard.state === 'unfenced' && !isRuleOn(state.config, 'fence-before-lease-ends')) return;
  become(state, 'fencing');
  const { report, isMadeReplica, isDown, unansweredSinceMs } = healthOf(state, server);
  const isHarmless = report?.isFenced === true && guard.state === 'unknown' && guard.minReplicas === null;
  // The first group state may arrive before this run's first fence. If it names another master, this server had no lease.
  const { groupState } = state.record;
  const isFirstFence = guard.state === 'unknown' && guard.sinceMs <= state.startedAtMs;
  const lostFounding = isFirstFence && groupState?.version === 1 && groupState.master !== server;
  // A server that has been unresponsive this long is unlikely to respond now, so escalate quickly.
  const { askMs, timeoutMs } =
    isDown && unansweredSinceMs !== null ? hungFenceTimeouts(state) : fenceTimeouts(state, isHarmless || lostFounding);
  // A server that has not responded yet may just be busy, so its clients stay connected until it is down.
  const keepsClients = isMadeReplica || (report === null ? !isDown : report.role === 'replica');
  emit(state, { kind: 'fence', server, askMs, timeoutMs, keepsClients, lastResort: lastResortFor(state, server) });
}

const KILL_RETRY_MS = 1000;

/** A suspended server that has been replaced can never run again: it would acknowledge the writes in its queue. */
function isKillDue(state: State, server: ServerId): boolean {
  const { guard, record, now } = state;
  if (guard.process !== 'suspended' || now - guard.sinceMs < KILL_RETRY_MS) return false;
  const isReplaced = record.groupState?.phase === 'stable' && record.groupState.master !== server;
  return isReplaced && lastResortFor(state, server) === 'kill';
}

/**
 * Doubles the timeout after each failed attempt, up to a few seconds, in case the host is overloaded. A server that
 * nothing else can stop is then given longer to respond, so that the request is waiting for it when it does.
 */
function hungFenceTimeouts({ guard: { failures }, periods }: State): typeof HUNG {
  const timeoutMs = HUNG.timeoutMs * 2 ** Math.min(4, failures);
  const askMs = failures === 0 ? 0 : Math.min(timeoutMs, periods.fenceLeadMs) / 4;
  return { askMs: Math.max(HUNG.askMs, askMs), timeoutMs };
}

/** The fraction of the timeout spent on the first fencing method before escalating. */
const FIRST_METHOD_FRACTION = 0.45;

/**
 * A fence must complete within the remaining promises, less this monitor's scheduling delay. Two cases get the full
 * `downAfterMs`, so that a slow server is not taken for hung: a server that predates the group state, for which there
 * are no promises, and a harmless server that started fenced and was never unfenced.
 */
function fenceTimeouts(state: State, mayBeSlow: boolean): { askMs: number; timeoutMs: number } {
  const { periods, lease, liveness, now, config } = state;
  if (state.record.groupState === null || mayBeSlow) {
    return { askMs: config.downAfterMs, timeoutMs: 2 * config.downAfterMs };
  }
  const leftMs = lease.heldUntilMs > now ? lease.heldUntilMs - now - maxLateMs(state) : periods.fenceLeadMs;
  // No failover waits for the fence of a restore, and escalation would cut off a master whose data is yet to be saved.
  const limitMs = isDataReplaced(state) ? Math.max(periods.fenceLeadMs, leftMs) : periods.fenceLeadMs;
  // A fence that has waited behind many others is late whatever it does, and must not blame its server for that.
  const timeoutMs = Math.max(HUNG.askMs, Math.min(limitMs, Math.max(leftMs, liveness.load.backlogMs)));
  return { askMs: FIRST_METHOD_FRACTION * timeoutMs, timeoutMs };
}

/**
 * Whether to defer fencing: the local monitor may still get its first lease of this run, or the last attempt was too
 * recent.
 */
function isLeftAlone(state: State, server: ServerId): boolean {
  if (state.now - state.guard.sinceMs < GUARD_RETRY_MS && state.now - state.startedAtMs >= GUARD_RETRY_MS) return true;
  if (state.record.groupState === null) return isAcquiringLease(state) || isLeftAsFound(state, server);
  const health = healthOf(state, server);
  // A server that has been hung since this monitor started may wake up as an unfenced master, even after being
  // replaced.
  const isSuspect = localMaster(state) === server || health.evidence === 'silent';
  const isRisk = health.answeredAtMs === null && isSuspect && !holdsLease(state);
  if (health.report === null && !health.isDown && !isRisk) return true;
  return isAcquiringLease(state) && localMaster(state) === server && !health.isDown;
}

/**
 * Whether a monitor without a group state leaves its server as it is. If the monitor has lost its state, the watchdog
 * is still armed. A supervisor that is still in charge could promote a fenced server, but not unfence it.
 */
function isLeftAsFound(state: State, server: ServerId): boolean {
  if (state.config.isTakingOver === true || healthOf(state, server).report?.isNeverUnfenced === true) return true;
  return serversOf(state).every((each) => {
    const { isDown, report } = healthOf(state, each);
    return each === server || isDown || report?.role !== 'master';
  });
}

/** Whether the server's process has exited: its port refuses connections. */
function isGone(state: State, server: ServerId): boolean {
  const health = healthOf(state, server);
  return health.isDown && health.refusals > 0;
}

/** Releases the lease early. The server accepts no writes, so the voters need not wait. */
function maybeRelease(state: State): void {
  if (!isVirtualAddressFree(state)) return;
  if (state.lease.heldUntilMs > Number.NEGATIVE_INFINITY || state.lease.given?.localMonitor === state.config.self) {
    releaseLease(state);
  }
}

/** Detects that another program has fenced or unfenced the master. */
function noteTampering(state: State, server: ServerId): void {
  const { report, reportedAtMs } = healthOf(state, server);
  const isSince = reportedAtMs !== null && reportedAtMs > state.guard.sinceMs + state.periods.fenceLeadMs;
  if (!isSince || report?.role !== 'master') return;
  const contrary = report.isFenced === true ? 'unfenced' : 'fenced';
  if (report.isFenced !== null && state.guard.state === contrary) become(state, 'unknown');
}

/** Detects a restart of the server: whether the new process is fenced is not known yet. */
function noteProcess(state: State, server: ServerId): void {
  const { answeredAtMs } = healthOf(state, server);
  const isOver = isGone(state, server) || (answeredAtMs ?? 0) > state.guard.sinceMs + GUARD_RETRY_MS;
  // Another program has continued or ended the process.
  if (state.guard.process === 'suspended' && state.guard.state === 'fenced' && isOver) {
    state.guard = withLastResort(state.guard, null);
    become(state, 'unknown');
  }
  const instance = healthOf(state, server).report?.instance ?? null;
  if (instance === null || instance === state.guard.instance || healthOf(state, server).refusals > 0) return;
  state.guard = { ...newGuard(state.guard.instance === null ? state.guard.sinceMs : state.now), instance };
}

function reportGuard(state: State, kind: 'serverFenced' | 'serverUnfenced'): void {
  const server = guardedServer(state);
  if (server !== null) emitEvent(state, { kind, server });
}

function become(state: State, next: Guard['state']): void {
  if (next === 'unfenced' || state.guard.state === 'unfenced') state.isHeartbeatDue = true;
  state.guard = { ...state.guard, state: next, sinceMs: state.now };
}
