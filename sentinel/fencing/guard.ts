// Enforces the lease on the local server: unfences it while the lease is held, and fences it otherwise.

import type { Action, ActionResult } from '../model/action.js';
import { isRuleOn } from '../model/config.js';
import type { ServerId } from '../model/ids.js';
import { guardedServer, kernel, localMaster, mayUnfence, serversOf, watchdogCommandOf } from '../kernel/index.js';
import type { WatchdogCommand } from '../kernel/index.js';
import { isUnusable } from '../state/health.js';
import { Guard } from '../state/master.js';
import { emit, emitEvent, healthOf, type State } from '../state/state.js';
import { isDue, NEVER } from '../state/timers.js';
import { isDataReplaced } from '../maintenance/restrictions.js';
import { isAwaitingVoters } from '../members/members.js';
import { maxLateMs } from '../links/pace.js';
import { awaitsDisarm, isDisarmed, wantsDisarm } from '../lease/disarm.js';
import { holdsLease, isAcquiringLease } from '../lease/lease.js';
import { lacksToken, takeToken } from '../lease/token.js';
import { forgetSilence } from '../detection/detector.js';
import { extended, isRepeated } from '../detection/failures.js';
import { isComparisonDue } from '../data/high-water-mark.js';
import { isSpared, lastResortFor, shouldAbandon } from '../master/abandonment.js';
import { countLinked } from '../master/writable.js';
import { noteResyncs, requiredReplicas, unmanagedReplicasOf, waivedReplicas } from './replica-minimum.js';
import { isVirtualAddressFree } from './virtual-address.js';

/** Fence timeouts for a server that is already down: for one last request to refuse writes, and for the escalation. */
const HUNG = { askMs: 40, timeoutMs: 300 };

const GUARD_RETRY_MS = 50;

/** Retry interval after an unfence was denied for lack of permission. */
const FORBIDDEN_MS = 2000;

/** Minimum interval between changes to an unfenced server's required replica count, even after a failed one. */
const ADJUST_MS = 1000;

/** A local monitor may replace its own master despite its promise, once it has fenced it and released its addresses. */
export function isFencedHere(state: State): boolean {
  if (guardedServer(state) !== state.record.groupState?.master) return true;
  return state.fence.state === 'fenced' && isVirtualAddressFree(state);
}

/** Fences or unfences the local server, and releases the lease once the server is gone. */
export function reconcileGuard(state: State): void {
  const server = guardedServer(state);
  // While a removed host is being re-added, its server has no local monitor, so the result of a fence would be missed.
  if (server === null && state.fence.state !== 'unknown') kernel.distrustFence(state, 'unknown', state.now);
  if (server === null) return;
  noteProcess(state, server);
  kernel.wantDisarmed(state, wantsDisarm(state));
  if (isGone(state, server)) kernel.onExited(state);
  if (state.fence.state === 'fenced' && isRelinquished(state, server)) maybeRelease(state);
  noteTampering(state, server);
  if (isGone(state, server)) return;
  if (shouldWake(state, server)) return maybeWake(state, server);
  if (holdsLease(state) && isSpared(state, server)) return;
  if (!shouldUnfence(state, server) || lacksToken(state, server) || isUnguarded(state, server))
    maybeFence(state, server);
  else if (awaitsDisarm(state)) maybeKeepOpen(state, server);
  else if (mayUnfence(state)) maybeUnfence(state, server);
}

/** Whether the local server would be unfenced if the group state had a fencing token for it. */
export function awaitsToken(state: State): boolean {
  const server = localMaster(state);
  return server !== null && lacksToken(state, server) && !isGone(state, server) && shouldUnfence(state, server);
}

/** Null if this host has no server. The traffic stops before the promises of the voters end. */
export function watchdogCommand(state: State): WatchdogCommand | null {
  return watchdogCommandOf(state, holdsLease(state));
}

/** Handles the result of a fence, an unfence or a wake. */
export function onGuarded(state: State, action: Action, server: ServerId, result: ActionResult): void {
  const [{ state: before }, isOwn] = [state.fence, server === guardedServer(state)];
  if (action === 'fence') kernel.onFenceResult(state, result.isDone && isOwn);
  if (action === 'unfence') kernel.onUnfenceResult(state, result.isDone && isOwn);
  if (!isOwn) return;
  const { isDone } = result;
  const hasEnded = state.fence.state !== before;
  if (action === 'fence' && result.isDone) noteLastResort(state, server, result.process ?? null);
  if (action === 'wake' && !isDone) setLastResort(state, 'suspended');
  if (action === 'fence' && hasEnded) {
    state.guard.failures = isDone ? 0 : state.guard.failures + 1;
    if (isDone) emitEvent(state, { kind: 'serverFenced', server });
  }
  if (action === 'unfence' && hasEnded) {
    state.guard.obstacle = result.isDone ? null : result;
    noteUnfenceResult(state, server, result);
    // A successful unfence proves that the server has restarted since it refused connections.
    if (isDone && isGone(state, server))
      Object.assign(healthOf(state, server), { refusals: 0, nextProbeAtMs: state.now });
    if (isDone) emitEvent(state, { kind: 'serverUnfenced', server });
  } else if (action === 'unfence' && !isDone) state.guard.minReplicas = null;
}

function noteLastResort(state: State, server: ServerId, process: Guard['process']): void {
  if (process === state.guard.process || state.guard.process === 'killed') return;
  setLastResort(state, process);
  state.isHeartbeatDue = true;
  if (process !== null) emitEvent(state, { kind: process === 'killed' ? 'serverKilled' : 'serverSuspended', server });
}

function setLastResort({ guard }: State, process: Guard['process']): void {
  Object.assign(guard, { process, hasFailoverFailed: false });
}

/** A suspended server may run again under a lease, or to finish its shutdown. */
function shouldWake(state: State, server: ServerId): boolean {
  if (state.guard.process !== 'suspended' || state.fence.state === 'fencing') return false;
  if (healthOf(state, server).process?.activity === 'shutting-down') return true;
  return holdsLease(state) && (isSpared(state, server) || shouldUnfence(state, server));
}

/** The silence of a suspended server says nothing about it. */
function maybeWake(state: State, server: ServerId): void {
  if (isResting(state, GUARD_RETRY_MS)) return;
  setLastResort(state, null);
  kernel.distrustFence(state, 'unknown', state.now);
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

/** A lease is not enough: the server must also report the master role and have the master's data. */
function shouldUnfence(state: State, server: ServerId): boolean {
  const health = healthOf(state, server);
  const isMine = localMaster(state) === server && holdsLease(state) && !isDataReplaced(state);
  return isMine && health.report?.role === 'master' && !shouldAbandon(state, server);
}

/** Whether the server accepts writes, and the voters rely on a watchdog that would not stop it. */
function isUnguarded(state: State, server: ServerId): boolean {
  const { report, reportedAtMs } = healthOf(state, server);
  const isCurrent = (reportedAtMs ?? 0) > state.fence.sinceMs;
  return report?.watchdog === 'lost' && report.isFenced !== true && isCurrent && !isDisarmed(state);
}

function isRelinquished(state: State, server: ServerId): boolean {
  return localMaster(state) === server ? shouldAbandon(state, server) : isUnusable(healthOf(state, server));
}

function maybeUnfence(state: State, server: ServerId): void {
  if (state.fence.state === 'unfenced') return maybeAdjust(state, server);
  if (state.fence.state === 'unfencing') return;
  if (state.guard.obstacle?.isForbidden === true && isResting(state, FORBIDDEN_MS)) return;
  if (isAwaitingVoters(state) && healthOf(state, server).report?.isFenced !== false) return;
  if (isRepeated(state.tenure.unfenceFailures) && isResting(state, GUARD_RETRY_MS)) return;
  if (isDataInDoubt(state, server)) return;
  Object.assign(state.guard, { minReplicas: requiredReplicas(state), waivedReplicas: waivedReplicas(state) });
  kernel.unfence(state, takeToken(state));
}

/** A master that an earlier run has left without a watchdog goes on, while this run records that again. */
function maybeKeepOpen(state: State, server: ServerId): void {
  const isOpen = state.fence.state === 'unknown' && healthOf(state, server).report?.isFenced === false;
  if (isOpen && isDisarmed(state)) kernel.distrustFence(state, 'unfenced', state.now);
}

/**
 * Whether a restarted master, or a replica, has yet to report its data. Replicas resynchronize from an unfenced master,
 * which would overwrite newer data. After a suspension of this monitor, the last report may be that of a former process.
 */
function isDataInDoubt(state: State, server: ServerId): boolean {
  const [{ fence }, health] = [state, healthOf(state, server)];
  if (health.isForgotten) return true;
  return (fence.state === 'fenced' && health.loadingSinceMs !== null) || isComparisonDue(state, health, fence.sinceMs);
}

/**
 * Updates an unfenced master's required replica count. It is not raised above the number connected, or a new host's
 * initial sync would block all writes. An unmanaged replica always raises it.
 */
function maybeAdjust(state: State, server: ServerId): void {
  const { guard, fence, now } = state;
  noteResyncs(state, server);
  if (isAdjusted(state) || now - Math.max(fence.sinceMs, guard.adjustedAtMs) < ADJUST_MS) return;
  const min = requiredReplicas(state);
  const isMore = guard.minReplicas !== null && min > guard.minReplicas && guard.waivedReplicas === 0;
  if (isMore && unmanagedReplicasOf(state).length === 0 && countLinked(state, server, Number.NEGATIVE_INFINITY) < min)
    return;
  Object.assign(guard, { minReplicas: min, waivedReplicas: waivedReplicas(state), adjustedAtMs: now });
  kernel.unfence(state, {});
}

/** Whether the local master was told the replica count that it should require now. */
export function isAdjusted(state: State): boolean {
  return state.guard.minReplicas === requiredReplicas(state) && state.guard.waivedReplicas === waivedReplicas(state);
}

function maybeFence(state: State, server: ServerId): void {
  const { fence } = state;
  if (fence.state === 'fencing' || (fence.state === 'fenced' && !isKillDue(state, server))) return;
  if (fence.state === 'unknown' && isLeftAlone(state, server)) return;
  if (fence.state === 'unfenced' && !isRuleOn(state.config, 'fence-before-lease-ends')) return;
  const { report, isMadeReplica, isDown, unansweredSinceMs } = healthOf(state, server);
  const { askMs, timeoutMs } =
    isDown && unansweredSinceMs !== null ? hungFenceTimeouts(state) : fenceTimeouts(state, server);
  // A server that has not responded yet may just be busy, so its clients stay connected until it is down.
  const keepsClients = isMadeReplica || (report === null ? !isDown : report.role === 'replica');
  kernel.fence(state, { askMs, timeoutMs, keepsClients, lastResort: lastResortFor(state, server) });
}

const KILL_RETRY_MS = 1000;

/** A suspended server that has been replaced can never run again: it would acknowledge the writes in its queue. */
function isKillDue(state: State, server: ServerId): boolean {
  const { guard, record } = state;
  if (guard.process !== 'suspended' || isResting(state, KILL_RETRY_MS)) return false;
  const isReplaced = record.groupState?.phase === 'stable' && record.groupState.master !== server;
  return isReplaced && lastResortFor(state, server) === 'kill';
}

/**
 * A server that is down is unlikely to respond now. The timeout doubles after each failed attempt, in case the host is
 * overloaded, and a server that nothing else can stop then gets longer, so that the request is waiting when it responds.
 */
function hungFenceTimeouts({ guard: { failures }, periods }: State): typeof HUNG {
  const timeoutMs = HUNG.timeoutMs * 2 ** Math.min(4, failures);
  const askMs = failures === 0 ? 0 : Math.min(timeoutMs, periods.fenceLeadMs) / 4;
  return { askMs: Math.max(HUNG.askMs, askMs), timeoutMs };
}

/** The fraction of the timeout spent on the first fencing method before escalating. */
const FIRST_METHOD_FRACTION = 0.45;

/**
 * A fence must complete within the remaining promises, less this monitor's scheduling delay. No promise depends on a
 * process that is not the recorded master, or that started fenced, unless this run has unfenced it. Such a process gets
 * the full `downAfterMs`, so that a slow server is not taken for hung.
 */
function fenceTimeouts(state: State, server: ServerId): typeof HUNG {
  const { periods, lease, liveness, now, config, fence, guard, record } = state;
  const hasStartedFenced = healthOf(state, server).report?.isFenced === true && guard.minReplicas === null;
  if (fence.state === 'unknown' && (record.groupState?.master !== server || hasStartedFenced))
    return { askMs: config.downAfterMs, timeoutMs: 2 * config.downAfterMs };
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
  if (state.now - state.startedAtMs >= GUARD_RETRY_MS && isResting(state, GUARD_RETRY_MS)) return true;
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

/** Whether the state of the fence has changed too recently for another attempt. */
function isResting(state: State, ms: number): boolean {
  return !isDue(state, 'fence', state.fence.sinceMs + ms);
}

/** Whether the server's process has exited: its port refuses connections. */
function isGone(state: State, server: ServerId): boolean {
  const health = healthOf(state, server);
  return health.isDown && health.refusals > 0;
}

/** Releases the lease early. The server accepts no writes, so the voters need not wait. */
function maybeRelease(state: State): void {
  if (!isVirtualAddressFree(state)) return;
  const linked = [...state.peers].flatMap(([monitor, { isLinked }]) => (isLinked ? monitor : []));
  const isHeld = state.lease.heldUntilMs > Number.NEGATIVE_INFINITY;
  if (!isHeld && state.promises.given?.localMonitor !== state.config.self) return;
  if (kernel.releaseLease(state, linked)) emitEvent(state, { kind: 'leaseReleased' });
}

/** Detects that another program has fenced or unfenced the master. */
function noteTampering(state: State, server: ServerId): void {
  const { fence, guard, periods, now } = state;
  const { report, reportedAtMs } = healthOf(state, server);
  const isSince = (reportedAtMs ?? NEVER) > Math.max(fence.sinceMs, guard.adjustedAtMs) + periods.fenceLeadMs;
  if (!isSince || report?.role !== 'master' || report.isFenced === null) return;
  if (fence.state === (report.isFenced ? 'unfenced' : 'fenced')) kernel.distrustFence(state, 'unknown', now);
}

/** Detects a restart of the server: whether the new process is fenced is not known yet. */
function noteProcess(state: State, server: ServerId): void {
  const { answeredAtMs } = healthOf(state, server);
  const isOver = isGone(state, server) || (answeredAtMs ?? 0) > state.fence.sinceMs + GUARD_RETRY_MS;
  // Another program has continued or ended the process.
  if (state.guard.process === 'suspended' && state.fence.state === 'fenced' && isOver) {
    setLastResort(state, null);
    kernel.distrustFence(state, 'unknown', state.now);
  }
  const instance = healthOf(state, server).report?.instance ?? null;
  if (instance === null || instance === state.guard.instance || healthOf(state, server).refusals > 0) return;
  kernel.distrustFence(state, 'unknown', state.guard.instance === null ? state.fence.sinceMs : state.now);
  state.guard = Object.assign(new Guard(), { instance });
}
