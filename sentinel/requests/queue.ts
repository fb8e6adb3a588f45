// The queue of operator requests. A request is forwarded to the coordinator, and waits there until it can start. The
// first one that nothing hinders starts, and the others wait for its end.

import type { MonitorId, ServerId } from '../model/ids.js';
import type { Change, Outcome } from '../model/request.js';
import { isEnough, isMember, leaseForbids, send, serversOf } from '../kernel/index.js';
import { healthOf, sendAll, type PendingRequest, type State } from '../state/state.js';
import { isDue } from '../state/timers.js';
import { canLead, hasQuorum, masterMonitor, usableVoters } from '../members/members.js';
import { isSameMembership, membershipOf } from '../members/membership.js';
import { isPresent } from '../members/presence.js';
import { admit } from '../links/connections.js';
import { abstainsMsOf } from '../lease/lease.js';
import { hasFreshReport, isSeenSince } from '../detection/verdict.js';
import { whyNotCaughtUp } from '../synchronous/acknowledgements.js';
import { presentMaster } from '../successor/successor.js';
import { isSpared } from '../master/abandonment.js';
import { probeNow } from '../probes/probe.js';
import { isFencedHere } from '../fencing/guard.js';
import { awaitsCandidate, isElectionOpen, mayVote } from '../consensus/candidacy.js';
import { fire } from '../leader/transitions.js';
import { answer, requestTimeoutMs } from '../leader/underway.js';
import { absence, busy, impossible, isGroupChanging, settled, whyInvalid, whyNoQuorum } from './checks.js';
import { requestReset, resetAnswer } from './reset.js';

/** `from` is the forwarding peer, or null for a local request. A reset needs no leader, and is never forwarded. */
export function onRequest(state: State, id: string, change: Change, from: MonitorId | null): void {
  const isReset = change.kind === 'reset';
  const refusal = isReset ? (absence(state) ?? requestReset(state)) : whyInvalid(state, change, from);
  if (refusal !== null) return answer(state, id, from, refusal);
  const times = { sinceMs: state.now, deadlineMs: state.now + requestTimeoutMs(state), evaluateAfterMs: state.now };
  const request = { change, from, to: null, members: membershipOf(state), ...times };
  state.requests.set(id, request);
  if (isReset || maybeForward(state, id, request, coordinatorOf(state))) return;
  if (change.kind === 'add') invite(state, change.monitor);
  probeNow(state);
}

function maybeForward(state: State, id: string, request: PendingRequest, to: MonitorId | null): boolean {
  if (request.from !== null || to === null || to === state.config.self) return false;
  state.requests.set(id, { ...request, to, evaluateAfterMs: null });
  send(state, to, { kind: 'request', id, change: request.change });
  return true;
}

/** Starts or answers the waiting requests, in the order of their arrival. */
export function serveRequests(state: State): void {
  for (const [id, request] of state.requests) {
    const { change, from, sinceMs, evaluateAfterMs } = request;
    if (evaluateAfterMs === null || !isDue(state, 'request', evaluateAfterMs)) continue;
    // The master's local monitor was unreachable when the request arrived. No other can be elected during its lease.
    const isSameMaster = change.kind !== 'reset' && state.tenureSinceMs <= sinceMs;
    if (isSameMaster && maybeForward(state, id, request, usableLocalMonitor(state))) continue;
    const obstacle = change.kind === 'reset' ? (resetAnswer(state) ?? 'early') : obstacleOf(state, request);
    if (obstacle === 'early') continue;
    // A request for the change that is in progress shares its outcome.
    const isJoining = obstacle?.kind === 'otherRequest' && JSON.stringify(obstacle.change) === JSON.stringify(change);
    if (obstacle === null || isJoining) request.evaluateAfterMs = null;
    if (obstacle === null) fire(state, { kind: 'requested', id });
    else if (!isJoining && (!mayPass(state, obstacle) || isDue(state, 'request', evaluateAfterMs + PATIENCE_MS)))
      answer(state, id, from, obstacle);
  }
}

/** Why the request cannot start now, or null. It is `early` while it cannot be judged, or an election cannot be won. */
function obstacleOf(state: State, request: PendingRequest): Outcome | 'early' | null {
  const { change, sinceMs, evaluateAfterMs } = request;
  const outcome = busy(state, change) ?? settled(state, change);
  if (outcome !== null) return outcome;
  // The operator had another master in mind, or other members.
  const isOutdated = state.tenureSinceMs > sinceMs || !isSameMembership(request.members, membershipOf(state));
  if (isOutdated) return { kind: 'otherChangeFinished' };
  // A request is forwarded only once.
  if ((usableLocalMonitor(state) ?? state.config.self) !== state.config.self) return { kind: 'otherLeader' };
  if (isTooEarlyToCampaign(state) || !isSeenSince(state, evaluateAfterMs ?? sinceMs)) return 'early';
  return whyNoQuorum(state, state.config.self) ?? impossible(state, change) ?? whyNotCaughtUp(state, request);
}

/** How long a request waits for an obstacle to pass, before it is refused with nothing changed. */
const PATIENCE_MS = 5000;

const PASSING: ReadonlySet<Outcome['kind']> = new Set<Outcome['kind']>([
  'otherRequest',
  'changeEnding',
  'failoverUnderway',
  'noDataQuorum',
  'newMonitorSilent',
  'newMonitorMuted',
  'newMonitorForeign',
  'newServerFaulty',
  'newServerSilent',
  'newServerFollowed',
]);

/** A successor may also be missing only because its probe is overdue. Unlike a failover, a switchover can wait. */
function mayPass(state: State, { kind }: Outcome): boolean {
  if (isGroupChanging(state)) return false;
  const master = kind === 'noReplica' || kind === 'serverUnfit' ? presentMaster(state) : null;
  const isLate = (server: ServerId): boolean => {
    const { askedAtMs, unansweredSinceMs } = healthOf(state, server);
    return server !== master && askedAtMs !== null && unansweredSinceMs === null && !hasFreshReport(state, server);
  };
  return master === null ? PASSING.has(kind) : serversOf(state).some(isLate);
}

/**
 * Whether an election cannot be won yet. A lost election uses up an epoch, and may cost the master its lease. A lost
 * master on this host is fenced first.
 */
function isTooEarlyToCampaign(state: State): boolean {
  const master = state.record.groupState?.master;
  if (master !== undefined && state.isOdown && !isFencedHere(state) && !isSpared(state, master)) return true;
  if (leaseForbids(state, state.config.self) !== null) return true;
  if (state.leadership.state !== 'idle') return false;
  const lacksVotes = hasQuorum(state) && !isEnough(state, (voter) => mayVote(state, voter));
  return lacksVotes || isElectionOpen(state) || awaitsCandidate(state);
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
    } else if (isDue(state, 'request', request.deadlineMs)) {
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
