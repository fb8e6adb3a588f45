// Validates operator requests, forwards them to the coordinator, and starts or expires them.

import { conflictOf, mayStore } from './conflicts.js';
import { leaseForbids, isMember, serversOf, votersOf, isEnough, send } from '../kernel/index.js';
import { admit } from '../members/connections.js';
import { isDataReplaced } from '../state/restore.js';
import { impossibleMemberChange, isNewMemberAwaited, invalidMemberChange, noopMemberChange } from './member-checks.js';
import { requestReset, resetAnswer } from './reset.js';
import { isCatchUpAwaited, whyNotCaughtUp } from './data-quorum.js';
import { fire } from './transitions.js';
import { isFencedHere } from '../fencing/guard.js';
import { isUnstoppable } from '../lease/disarm.js';
import { isNeverPromoted } from '../model/config.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import { isUnusable, abstainsMsOf } from '../lease/lease.js';
import {
  canLead,
  hasQuorum,
  isPresent,
  mutedReason,
  usableVoters,
  voterCounts,
  masterMonitor,
} from '../members/members.js';
import { awaitsCandidate, isElectionOpen, mayVote } from '../consensus/candidacy.js';
import type { Outcome } from '../model/outcome.js';
import type { Change } from '../model/request.js';
import { answer, isUnderway, requestTimeoutMs } from './request-replies.js';
import { isSpared } from '../detection/busy-master.js';
import { isRefusing } from '../detection/selection.js';
import { sendAll, type PendingRequest, type State } from '../state/state.js';
import {
  hasFreshReport,
  isReachable,
  isSeenSince,
  presentMaster,
  hasNoSuccessor,
  successors,
  whyUnfit,
} from '../detection/successor.js';
import { masterDown, masterNotStopped, noReplica, whyNotForcible } from '../detection/force.js';
import { isAtRest, isSameOrder, type Pause } from '../model/group-state.js';
import { healthOf, stableMaster, masterHealth } from '../state/server-health.js';
import { unchangedPause } from '../state/pause.js';
import { probeNow } from '../detection/probe.js';
import { isMasterFixed } from '../members/fixed-master.js';

/** `from` is the forwarding peer, or null for a local request. */
export function onRequest(state: State, id: string, change: Change, from: MonitorId | null): void {
  if (change.kind === 'reset') return onResetRequest(state, id, from);
  const early = absence(state) ?? mistake(state, change) ?? whyNoQuorum(state, from);
  if (early !== null) return answer(state, id, from, early);
  const coordinator = from === null ? coordinatorOf(state) : state.config.self;
  const deadlineMs = state.now + requestTimeoutMs(state);
  if (coordinator !== state.config.self)
    return forwardRequest(state, id, {
      change,
      from,
      to: coordinator,
      sinceMs: state.now,
      deadlineMs,
      evaluateAfterMs: null,
    });
  const outcome = settled(state, change) ?? busy(state, change);
  if (outcome !== null) return answer(state, id, from, outcome);
  state.requests.set(id, { change, from, to: null, sinceMs: state.now, deadlineMs, evaluateAfterMs: state.now });
  if (change.kind === 'add') invite(state, change.monitor);
  probeNow(state);
}

function forwardRequest(state: State, id: string, request: PendingRequest & { readonly to: MonitorId }): void {
  state.requests.set(id, request);
  send(state, request.to, { kind: 'request', id, change: request.change });
}

/** A reset needs no leader and is never forwarded. */
function onResetRequest(state: State, id: string, from: MonitorId | null): void {
  const outcome = absence(state) ?? requestReset(state);
  if (outcome !== null) return answer(state, id, from, outcome);
  const times = { sinceMs: state.now, deadlineMs: state.now + requestTimeoutMs(state), evaluateAfterMs: state.now };
  state.requests.set(id, { change: { kind: 'reset' }, from, to: null, ...times });
}

/** Evaluates each request once fresh probe results are in, and starts it if possible. */
export function evaluateRequests(state: State): void {
  for (const [id, request] of state.requests) {
    if (request.evaluateAfterMs === null || state.now < request.evaluateAfterMs) continue;
    if (request.change.kind === 'reset') {
      const outcome = resetAnswer(state);
      if (outcome !== null) answer(state, id, request.from, outcome);
      continue;
    }
    if (hasNewCoordinator(state, request)) {
      answer(state, id, request.from, settled(state, request.change) ?? { kind: 'otherLeader' });
      continue;
    }
    if (isNewLeaseAwaited(state, request)) continue;
    // The local monitor was unreachable when the request arrived. It is now renewing its lease, so no other monitor can
    // be elected.
    const localMonitor = state.tenureSinceMs > request.sinceMs ? null : usableLocalMonitor(state);
    if (request.from === null && localMonitor !== null && localMonitor !== state.config.self) {
      forwardRequest(state, id, { ...request, to: localMonitor, evaluateAfterMs: null });
      continue;
    }
    if (isTooEarlyToCampaign(state) || isBeingFenced(state) || isStoring(state) || isAmending(state)) continue;
    if (!isSeenSince(state, request.evaluateAfterMs)) continue;
    const { change } = request;
    if (isNewMemberAwaited(state, change, request.evaluateAfterMs) || isCatchUpAwaited(state, request)) continue;
    if (isLateReplicaAwaited(state, change, request.evaluateAfterMs)) continue;
    request.evaluateAfterMs = null;
    const outcome =
      settled(state, change) ??
      whyNoQuorum(state, state.config.self) ??
      busy(state, change, id) ??
      impossible(state, change) ??
      whyNotCaughtUp(state, request);
    if (outcome !== null) answer(state, id, request.from, outcome);
    else fire(state, { kind: 'requested', id });
  }
}

/** The outcome if the request cannot start now; otherwise null. */
export function earlyAnswer(state: State, change: Change): Outcome | null {
  return (
    absence(state) ??
    mistake(state, change) ??
    whyNoQuorum(state, null) ??
    settled(state, change) ??
    busy(state, change) ??
    impossible(state, change)
  );
}

/**
 * Whether the master has changed since the request, and its new local monitor has the lease. Only that monitor can lead
 * now.
 */
function hasNewCoordinator(state: State, { sinceMs }: PendingRequest): boolean {
  const refusal = leaseForbids(state, state.config.self);
  return (
    state.tenureSinceMs > sinceMs && refusal?.kind === 'leasePromised' && refusal.localMonitor === coordinatorOf(state)
  );
}

/**
 * Whether the master has changed since the request, and its local monitor is about to get the lease. An election would
 * prevent that.
 */
function isNewLeaseAwaited(state: State, { sinceMs }: PendingRequest): boolean {
  if (state.tenureSinceMs <= sinceMs || state.isOdown) return false;
  return (usableLocalMonitor(state) ?? state.config.self) !== state.config.self;
}

/** Whether an election cannot be won yet. A lost election uses up an epoch, and may cost the master its lease. */
function isTooEarlyToCampaign(state: State): boolean {
  if (leaseForbids(state, state.config.self) !== null) return true;
  if (state.leadership.state === 'idle' && (isElectionOpen(state) || awaitsCandidate(state))) return true;
  return state.leadership.state === 'idle' && hasQuorum(state) && !isEnough(state, (voter) => mayVote(state, voter));
}

const LATE_REPLICA_MS = 2000;

/** Whether a switchover would be refused while the probe of a replica is overdue. Unlike a failover, it can wait. */
function isLateReplicaAwaited(state: State, change: Change, sinceMs: number): boolean {
  if (change.kind !== 'failover' && change.kind !== 'order') return false;
  const master = presentMaster(state);
  if (master === null || state.now - sinceMs >= LATE_REPLICA_MS) return false;
  const isLate = (server: ServerId): boolean => {
    const { askedAtMs, unansweredSinceMs } = healthOf(state, server);
    return server !== master && askedAtMs !== null && unansweredSinceMs === null && !hasFreshReport(state, server);
  };
  return serversOf(state).some(isLate) && impossible(state, change) !== null;
}

/** Whether a lost master on this host has yet to be fenced, which takes precedence over requests. */
function isBeingFenced(state: State): boolean {
  const master = state.record.groupState?.master;
  return master !== undefined && state.isOdown && !isFencedHere(state) && !isSpared(state, master);
}

/** Whether this monitor is recording changed settings on its own initiative. That is brief, so requests wait for it. */
function isAmending({ leadership }: State): boolean {
  if (leadership.state === 'looking') return leadership.cause === 'amend';
  if (leadership.state === 'campaigning') return leadership.intent.kind === 'amend';
  return 'task' in leadership && leadership.task.kind === 'update' && leadership.task.request === null;
}

function isStoring({ requests }: State): boolean {
  return [...requests.values()].some((request) => request.change.kind === 'store' && isUnderway(request));
}

/** Handles the reply to a forwarded request. */
export function onForwardedResponse(state: State, id: string, outcome: Outcome): void {
  const request = state.requests.get(id);
  if (request !== undefined && request.to !== null) answer(state, id, request.from, outcome);
}

/** Fails requests that have timed out or lost their coordinator. */
export function expireRequests(state: State): void {
  for (const [id, request] of state.requests) {
    request.deadlineMs = Math.max(request.deadlineMs, request.sinceMs + requestTimeoutMs(state));
    if (request.to !== null && state.peers.get(request.to)?.isLinked !== true) {
      answer(state, id, request.from, { kind: 'coordinatorLost', coordinator: request.to });
    } else if (state.now >= request.deadlineMs) {
      answer(state, id, request.from, whyLate(state, request));
    }
  }
}

/**
 * No other monitor can be elected while the master's local monitor holds the lease, so a request times out on a monitor
 * that cannot reach it.
 */
function whyLate(state: State, { to }: PendingRequest): Outcome {
  const { self } = state.config;
  const localMonitor = masterMonitor(state);
  const coordinator = to ?? self;
  const leftMs = Math.ceil(abstainsMsOf(state, coordinator));
  if (coordinator === localMonitor && leftMs > 0) return { kind: 'coordinatorAbstains', coordinator, leftMs };
  if (to !== null) return { kind: 'coordinatorTimeout', coordinator: to };
  if (localMonitor === null || isPresent(state, localMonitor)) return { kind: 'late' };
  return { kind: 'localMonitorSilent', localMonitor, by: self };
}

/**
 * The monitor that executes changes: the master's local monitor, otherwise the leader, otherwise the monitor that was
 * asked.
 */
function coordinatorOf(state: State): MonitorId {
  const localMonitor = usableLocalMonitor(state);
  if (localMonitor !== null) return localMonitor;
  // No lease binds the voters of the cluster, so its requests need not depend on a leader that may be gone.
  if (serversOf(state).length === 0 && canLead(state)) return state.config.self;
  const usable = usableVoters(state);
  const leader = usable.find((voter) => (state.peers.get(voter)?.heartbeat?.leads ?? null) !== null);
  return leader ?? (canLead(state) ? state.config.self : (usable[0] ?? state.config.self));
}

/** The master's local monitor, if it is present and able to vote. */
function usableLocalMonitor(state: State): MonitorId | null {
  const localMonitor = masterMonitor(state);
  return localMonitor !== null && usableVoters(state).includes(localMonitor) ? localMonitor : null;
}

/** Connects all monitors to the new one, which must hear from a majority before it may vote. */
function invite(state: State, monitor: MonitorId | null): void {
  if (monitor === null || isMember(state, monitor)) return;
  admit(state, monitor);
  sendAll(state, { kind: 'invite', monitor });
}

/** The refusal on a monitor that is not a member: the members ignore its messages. */
export function absence(state: State): Outcome | null {
  const { self, group } = state.config;
  if (isMember(state, self)) return null;
  return { kind: 'notMember', monitor: self, group, voters: votersOf(state) };
}

/** Why the request is invalid, or null. */
function mistake(state: State, change: Change): Outcome | null {
  if (change.kind === 'add' || change.kind === 'remove') return invalidMemberChange(state, change);
  if (change.kind === 'store') return mayStore(state) ? null : { kind: 'failoverUnderway' };
  const known = serversOf(state);
  const server =
    change.kind === 'restore' ? change.restore?.server : change.kind === 'force' ? change.server : undefined;
  if (server !== undefined && !known.includes(server)) return { kind: 'serverUnknown', server, servers: known };
  if (change.kind !== 'order') return null;
  const doubled = change.order.find((server, index) => change.order.indexOf(server) !== index);
  if (doubled !== undefined) return { kind: 'duplicateServer', server: doubled };
  const unknown = change.order.find((server) => !known.includes(server));
  if (unknown !== undefined) return { kind: 'serverUnknown', server: unknown, servers: known };
  const missing = known.filter((server) => !change.order.includes(server));
  return missing.length === 0 ? null : { kind: 'serversMissing', servers: missing };
}

/**
 * Why this monitor cannot lead, or null. A local request (`from` is null) needs only a quorum, because a muted monitor
 * forwards it.
 */
function whyNoQuorum(state: State, from: MonitorId | null): Outcome | null {
  const { self } = state.config;
  const muted = mutedReason(state, self);
  if (from !== null && muted !== null) return { kind: 'monitorMuted', monitor: self, cause: muted };
  return hasQuorum(state) ? null : { kind: 'noQuorum', counts: voterCounts(state) };
}

/** The outcome if the request is already satisfied, or null. */
function settled(state: State, change: Change): Outcome | null {
  if (change.kind === 'add' || change.kind === 'remove') return noopMemberChange(state, change);
  if (change.kind === 'pause') return unchangedPause(state, change);
  // A master that is down keeps its place in the group state, but the request is not fulfilled.
  const master = stableMaster(state);
  if (master === null || healthOf(state, master).isDown) return null;
  if (change.kind === 'force' && change.server === master && !isDataReplaced(state))
    return { kind: 'masterSettled', master };
  if (change.kind !== 'order' || !isSameOrder(change.order, serversOf(state)) || master !== change.order[0])
    return null;
  return { kind: 'orderSet', order: change.order, master, isNew: false };
}

/** The refusal while another change is in progress. An identical request joins the running one instead. */
function busy(state: State, change: Change, asId = ''): Outcome | null {
  const { leadership } = state;
  // The table suggests a command as soon as no successor is known, which is before the last report has arrived.
  if (leadership.state === 'looking' && (leadership.hasReportedNoSuccessor || hasNoSuccessor(state))) return null;
  if (leadership.state === 'fencing' && change.kind === 'force') return null;
  if (leadership.state === 'idle' || leadership.state === 'leading') {
    const { groupState } = state.record;
    return groupState === null || isAtRest(groupState) || change.kind === 'force' ? null : { kind: 'changeEnding' };
  }
  const running = [...state.requests].find(([id, request]) => id !== asId && isUnderway(request))?.[1];
  if (running === undefined) return isAmending(state) ? null : { kind: 'failoverUnderway' };
  if (running.change.kind === 'store') return null;
  return isSameChange(running.change, change) ? null : { kind: 'otherRequest', change: running.change };
}

/** Why the requested change is impossible now; null if it is possible. */
function impossible(state: State, change: Change): Outcome | null {
  const conflict = conflictOf(state, change);
  if (conflict !== null || change.kind === 'reset' || change.kind === 'store') return conflict;
  if (change.kind === 'order') return impossibleOrder(state, change.order);
  if (change.kind === 'add' || change.kind === 'remove') return impossibleMemberChange(state, change);
  const master = state.record.groupState?.master;
  if (master === undefined) return { kind: 'noMaster' };
  if (change.kind === 'restore') return null;
  if (change.kind === 'pause') return impossiblePause(state, master, change.pause);
  if (change.kind === 'force') return impossibleForce(state, master, change.server);
  if (change.isPlanned === true && state.isOdown) return masterDown(state, master);
  if (!state.isOdown && healthOf(state, master).isDown) return { kind: 'masterSuspect', master };
  if (state.isOdown && isUnstoppable(state)) return masterNotStopped(state, master);
  const fit = successors(state, { ...change, takesFailed: true });
  if (fit.length > 0) return state.isOdown ? null : writeLoss(state, master, fit);
  return serversOf(state).length === 1 ? { kind: 'onlyServer', server: master } : noReplica(state);
}

/** Force overrides the eligibility rules, but never those that stop the old master from accepting writes. */
function impossibleForce(state: State, master: ServerId, server: ServerId): Outcome | null {
  const phase = state.record.groupState?.phase;
  if (!state.isOdown && phase !== 'promoting') {
    if (phase === 'switchover') return { kind: 'changeEnding' };
    const isSuspect = healthOf(state, master).isDown || isDataReplaced(state);
    return isSuspect ? { kind: 'masterSuspect', master } : { kind: 'masterUp', master, server };
  }
  const unfit = whyNotForcible(state, server);
  return unfit === null ? null : { kind: 'serverUnfit', server, unfit };
}

/** A pause is recorded under the current master, so a lost one must be replaced first. Resuming triggers that failover. */
function impossiblePause(state: State, master: ServerId, pause: Pause | null): Outcome | null {
  if (!state.isOdown) return null;
  if (pause !== null || isMasterFixed(state) || isUnstoppable(state)) return masterDown(state, master);
  return successors(state).length > 0 ? null : noReplica(state);
}

function impossibleOrder(state: State, [first]: readonly ServerId[]): Outcome | null {
  const master = masterHealth(state);
  if (first === undefined) return { kind: 'serversMissing', servers: [] };
  if (master !== null && state.isOdown && isUnusable(master)) return masterDown(state, master.server);
  if (master?.server !== first && isNeverPromoted(state.config, first))
    return { kind: 'serverUnfit', server: first, unfit: 'never-promote' };
  if (master === null || master.server === first)
    return isReachable(state, first) ? null : { kind: 'serverSilent', server: first };
  if (master.isDown) return masterDown(state, master.server);
  const unfit = whyUnfit(state, first);
  return unfit === null ? writeLoss(state, master.server, [first]) : { kind: 'serverUnfit', server: first, unfit };
}

/** Refuses a switchover that would make the group unwritable. `fit` lists the eligible servers, best first. */
function writeLoss(state: State, master: ServerId, fit: readonly ServerId[]): Outcome | null {
  const servers = fit.flatMap((server) => {
    const health = healthOf(state, server);
    const cause = health.report?.refusal ?? null;
    return isRefusing(health) && cause !== null ? [{ server, cause }] : [];
  });
  // If the master refuses writes too, nothing is lost by the switchover.
  const isLoss = servers[0]?.server === fit[0] && !isRefusing(healthOf(state, master));
  return isLoss ? { kind: 'writesWouldEnd', servers } : null;
}

function isSameChange(a: Change, b: Change): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
