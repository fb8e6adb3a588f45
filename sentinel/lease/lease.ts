// The lease protocol. The master's local monitor requests a lease, and voters grant it by promising not to vote for
// anyone else. The heartbeats of the links then renew it. README.md has the safety argument.

import type { ServerHealth } from '../state/detector.js';
import type { LeaseLength } from '../model/config.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import type { Given } from '../state/lease-state.js';
import { requestedLengthMs, maxLengthMs, noteLength } from './lease-length.js';
import { electorates, isEnough, isMember, isPresent, localMonitorOf, neededOf, votersOf } from '../members/members.js';
import type { Heartbeat, LeaseRequest, Message } from '../model/message.js';
import type { VoteRefusal } from '../model/outcome.js';
import { standingOf, withdraw } from '../members/liveness.js';
import { linkTo } from '../state/liveness-state.js';
import { maxLateMs } from '../members/pace.js';
import { isRuleOn } from '../model/switchable-rules.js';
import { healthOf } from '../state/server-health.js';
import { emitEvent, send, sendAll, type State } from '../state/state.js';
import { compareGroupStates, type GroupState } from '../model/group-state.js';
import { lacksToken } from './token.js';

/** The master, if it is local and this monitor may hold a lease for it. */
export function localMaster(state: State): ServerId | null {
  const { groupState } = state.record;
  if (groupState === null || groupState.phase === 'promoting') return null;
  return localMonitorOf(state, groupState.master) === state.config.self ? groupState.master : null;
}

/** The lease setting from which this monitor's periods are derived. */
export function leaseInUse({ config, lease }: State): LeaseLength {
  return lease.shorter ?? config.lease;
}

/** Whether a majority's promises will outlast the time needed to fence. */
export function holdsLease(state: State): boolean {
  return localMaster(state) !== null && state.now < leaseEndMs(state);
}

/** The effective end of the lease: early enough to fence before the promises expire, allowing for scheduling delay. */
export function leaseEndMs(state: State): number {
  return state.lease.heldUntilMs - state.periods.fenceLeadMs - maxLateMs(state);
}

/**
 * Whether this monitor has just started, or has just received its first group state, and may not have had time to get a
 * lease. A writable master needs no fence in that time: its watchdog is still armed, or the group state says that it is
 * not.
 */
export function isAcquiringLease(state: State): boolean {
  return state.now < acquireByMs(state);
}

export function acquireByMs(state: State): number {
  return state.groupStateSinceMs + leaseInUse(state).lengthMs;
}

/**
 * Whether this monitor may ask for the lease. A full disk does not prevent it, because a monitor that cannot write
 * cannot vote for another candidate either.
 */
export function mayRequest(state: State): boolean {
  const master = localMaster(state);
  const { groupState } = state.record;
  if (master === null || groupState === null) return false;
  if (!canPromise(state, state.config.self) || isLockedOut(healthOf(state, master))) return false;
  if (healthOf(state, master).isDown && !mayGetLease(state, groupState)) return false;
  // Without its disk the local monitor cannot store a group state for a token, so another server must take over.
  return state.muted === null || !(healthOf(state, master).isDown && lacksToken(state, master));
}

/** Whether this monitor has never been able to log in to the server or query it, and so cannot fence it. */
function isLockedOut({ fault, report, isDown, unansweredSinceMs }: ServerHealth): boolean {
  return fault !== null && report === null && !(isDown && unansweredSinceMs !== null);
}

/** The lease request for heartbeat `seq`. Call it only if `mayRequest`. */
export function requestLease(state: State, seq: number): LeaseRequest | null {
  const { groupState } = state.record;
  // Voters may not be ready to grant a longer lease, so the requests alternate until they are.
  const length = (seq % 2 === 0 ? state.lease.shorter : null) ?? state.config.lease;
  if (groupState === null) return null;
  const lengthMs = requestedLengthMs(state, length);
  const { lease } = state;
  const promiseMs = lengthMs + (length.stopMs ?? 0);
  noteLength(state, promiseMs);
  lease.request = { groupState, lengthMs };
  lease.asked.set(seq, { atMs: state.now, lengthMs });
  for (const [older, asked] of lease.asked) {
    if (state.now < asked.atMs + asked.lengthMs) break;
    lease.asked.delete(older);
  }
  promise(state, { localMonitor: state.config.self, lengthMs, groupState, isRenewed: true });
  countLease(state);
  const grantedBy = [...lease.grants].flatMap(([voter, grant]) => (grant.lengthMs === lengthMs ? voter : []));
  return grantedBy.length === 0 ? { lengthMs: promiseMs } : { lengthMs: promiseMs, grantedBy };
}

/** Lets the lease run out. The next heartbeat tells the voters to stop renewing it. */
export function stopRequesting(state: State): void {
  const { lease, config } = state;
  state.isHeartbeatDue ||= lease.request !== null;
  lease.request = null;
  lease.grants.clear();
  if (lease.given?.localMonitor === config.self) stopRenewing(state);
}

/**
 * Whether enough voters could promise. If not, requests only bind the few that do, and the majority may need their
 * votes to replace the fenced master.
 */
function mayGetLease(state: State, { epoch }: GroupState): boolean {
  const promisedBy = (voter: MonitorId): number =>
    voter === state.config.self ? state.record.promised : (state.peers.get(voter)?.heartbeat?.promised ?? 0);
  return isEnough(state, (voter) => isPresent(state, voter) && promisedBy(voter) <= epoch);
}

/** Whether the server is down for a reason other than a fence. A fenced master is healthy: it only needs a lease. */
export function isUnusable({ isDown, evidence }: ServerHealth): boolean {
  return isDown && evidence !== 'fenced';
}

/**
 * Grants a lease. The promise runs from now, so it ends after the requester's own deadline. Its length must already be
 * durable, because the voter needs it after a restart.
 */
export function onLeaseRequest(state: State, from: MonitorId, beat: Heartbeat): void {
  const { groupState } = state.record;
  const request = beat.lease;
  if (request === null || groupState === null || !mayGrant(state, from, beat)) return;
  const { lengthMs } = request;
  // Also record the longest lease that the requester knows of, for voters that lose their persistent state.
  noteLength(state, Math.min(maxLengthMs(state.config), Math.max(lengthMs, beat.longestLeaseMs)));
  if (request.lengthMs > state.durable.longestLeaseMs) return;
  const isRenewed = state.peers.get(from)?.standing?.end === null;
  const terms = { localMonitor: from, lengthMs, groupState, isRenewed };
  if (isRenewed && isGiven(state, terms) && request.grantedBy?.includes(state.config.self) === true) return;
  promise(state, terms);
  const { withdrawals } = linkTo(state.liveness, from);
  send(state, from, { kind: 'leased', seq: beat.seq, ...(isRenewed && { withdrawals }) });
}

/** Both monitors must have the same group state, and this voter must have promised no higher epoch. */
export function mayGrant(state: State, from: MonitorId, beat: Heartbeat): boolean {
  const { groupState, promised } = state.record;
  if (beat.lease === null || groupState === null || !canPromise(state, from)) return false;
  if (groupState.phase === 'promoting' || localMonitorOf(state, groupState.master) !== from) return false;
  // After a crash this monitor could still roll the change of master back alone, and with it the successor's writes.
  if (state.durable.groupState?.soleVoter === state.config.self) return false;
  if (compareGroupStates(groupState, beat.version) !== 0 || promised > groupState.epoch) return false;
  return beat.lease.lengthMs <= maxLengthMs(state.config);
}

/**
 * Whether this voter knows its earlier promises, and no other local monitor may still rely on one. A failed disk is no
 * obstacle, because a voter that cannot write cannot vote.
 */
function canPromise(state: State, localMonitor: MonitorId): boolean {
  const { given } = state.lease;
  const { self } = state.config;
  const isFree =
    given === null || state.now >= given.untilMs || given.localMonitor === localMonitor || given.localMonitor === self;
  return isFree && !mayOweSuccessor(state) && !state.isRecovering && isMember(state, self);
}

/**
 * Whether a restart may have lost the group state that completed a switchover, and with it a promise to the successor's
 * local monitor. Ruled out if that monitor has no later group state either.
 */
function mayOweSuccessor(state: State): boolean {
  const { groupState } = state.record;
  if (groupState?.phase !== 'switchover' || groupState.target === null || state.now >= abstainsUntilMs(state))
    return false;
  const localMonitor = localMonitorOf(state, groupState.target);
  if (localMonitor === null || localMonitor === state.config.self) return false;
  return (
    !isPresent(state, localMonitor) ||
    compareGroupStates(state.peers.get(localMonitor)?.heartbeat?.version ?? null, groupState) > 0
  );
}

type Terms = Omit<Given, 'sinceMs' | 'untilMs'>;

function isGiven({ lease: { given }, now }: State, terms: Terms): boolean {
  if (given === null || now >= given.untilMs || given.isRenewed !== terms.isRenewed) return false;
  return (
    given.localMonitor === terms.localMonitor &&
    given.groupState === terms.groupState &&
    given.lengthMs === terms.lengthMs
  );
}

function promise(state: State, terms: Terms): void {
  const { localMonitor, lengthMs, groupState } = terms;
  // The reply may be lost or wait for its turn. The local monitor may go on counting a shorter length, but no other terms.
  const countedMs = Math.min(lengthMs, state.lease.given?.lengthMs ?? lengthMs);
  if (!isGiven(state, { ...terms, lengthMs: countedMs })) stopRenewing(state);
  const { lease, now } = state;
  const before = lease.given !== null && now < lease.given.untilMs ? lease.given : null;
  const isRenewal = before?.localMonitor === localMonitor && before.groupState === groupState;
  const left = before === null || before.groupState === groupState ? lease.earlier : [...lease.earlier, before];
  lease.earlier = left.filter(({ untilMs }) => now < untilMs);
  // A local monitor that asks for a shorter lease than before still relies on the earlier promise, also under a new
  // group state.
  const untilMs = Math.max(now + lengthMs, before?.localMonitor === localMonitor ? before.untilMs : now);
  lease.given = { ...terms, sinceMs: isRenewal ? before.sinceMs : now, untilMs };
}

/** Lets the promise run out. */
export function stopRenewing(state: State): void {
  const { given } = state.lease;
  if (given?.isRenewed !== true) return;
  state.lease.given = { ...given, isRenewed: false };
  if (given.localMonitor !== state.config.self) withdraw(state, given.localMonitor);
}

export function onLeased(state: State, from: MonitorId, { seq, withdrawals }: Leased): void {
  const { lease } = state;
  const asked = lease.asked.get(seq);
  if (asked === undefined || !votersOf(state).includes(from) || localMaster(state) === null) return;
  const { atMs, lengthMs } = asked;
  notePromise(state, from, atMs, lengthMs);
  lease.grantedMs.set(from, Math.max(lengthMs, lease.grantedMs.get(from) ?? 0));
  const standing = withdrawals === undefined || lease.request === null ? null : standingOf(state, from, withdrawals);
  if (standing !== null) lease.grants.set(from, { standing, lengthMs });
  countLease(state);
}

type Leased = Extract<Message, { kind: 'leased' }>;

/** The voter has answered a request or a heartbeat that was sent at `sentAtMs`. */
function notePromise(state: State, voter: MonitorId, sentAtMs: number, lengthMs: number): void {
  const { promisedUntilMs } = state.lease;
  const untilMs = sentAtMs + lengthMs - marginMs(state, lengthMs);
  promisedUntilMs.set(voter, Math.max(untilMs, promisedUntilMs.get(voter) ?? untilMs));
}

/**
 * Extends the promises given and received by the heartbeats on the links. A voter counts from when it acknowledged the
 * latest one, and the local monitor from when it sent it.
 */
export function applyRenewals(state: State): void {
  const { lease, liveness, config } = state;
  const { given } = lease;
  if (given?.isRenewed === true) {
    const isOwn = given.localMonitor === config.self;
    const renewedAtMs = isOwn ? liveness.sentAtMs : linkTo(liveness, given.localMonitor).heardAtMs;
    const untilMs = renewedAtMs + given.lengthMs;
    if (untilMs > given.untilMs) lease.given = { ...given, untilMs };
  }
  for (const [voter, { standing, lengthMs }] of lease.grants) {
    notePromise(state, voter, (standing.end ?? linkTo(liveness, voter)).ackedAtMs, lengthMs);
    if (standing.end === null) continue;
    lease.grants.delete(voter);
    // While the requests alternate, each causes a withdrawal, which must not cause the next request.
    state.isHeartbeatDue ||= lease.shorter === null;
  }
  if (lease.request === null || lease.renewals === liveness.renewals) return;
  lease.renewals = liveness.renewals;
  countLease(state);
}

/** A cheap check, because it runs for every local master at each link heartbeat and at each acknowledgement. */
export function mayBeRenewed(state: State): boolean {
  const { lease, liveness } = state;
  if (lease.request === null) return false;
  const { lengthMs } = lease.request;
  if (lease.heldUntilMs >= liveness.sentAtMs + lengthMs - marginMs(state, lengthMs)) return false;
  return lease.grants.size === 0 || liveness.latest === 'acknowledgement';
}

/**
 * Safety margin for clocks that run at different rates: the configured one, or a tenth of the lease if that is more.
 */
function marginMs(state: State, lengthMs: number): number {
  return isRuleOn(state.config, 'margin') ? Math.max(leaseInUse(state).marginMs, lengthMs / 10) : 0;
}

/** Frees the voters immediately, because the local server can no longer serve. */
export function releaseLease(state: State): void {
  const { lease } = state;
  const hadAsked = lease.given?.localMonitor === state.config.self || lease.promisedUntilMs.size > 0;
  dropLease(state);
  if (lease.given?.localMonitor === state.config.self) lease.given = null;
  if (!hadAsked) return;
  emitEvent(state, { kind: 'leaseReleased' });
  sendAll(state, { kind: 'release' });
}

export function onRelease(state: State, from: MonitorId): void {
  if (state.lease.given?.localMonitor !== from) return;
  stopRenewing(state);
  state.lease.given = null;
}

/** Called when a peer has the same group state. If its server is no longer the master, it has dropped its lease. */
export function onSameGroupState(state: State, peer: MonitorId): void {
  const { groupState } = state.record;
  if (
    groupState === null ||
    state.lease.given?.localMonitor !== peer ||
    localMonitorOf(state, groupState.master) === peer
  )
    return;
  onRelease(state, peer);
  state.isHeartbeatDue = true;
}

/** Discards all promises made to this monitor, including replies still in flight. */
export function dropLease(state: State): void {
  const { lease } = state;
  stopRequesting(state);
  lease.asked.clear();
  lease.promisedUntilMs.clear();
  lease.grantedMs.clear();
  lease.heldUntilMs = Number.NEGATIVE_INFINITY;
}

/** Why this voter may not vote for `candidate` now because of a promise; null if it may. */
export function leaseForbids(state: State, candidate: MonitorId): VoteRefusal | null {
  const { given } = state.lease;
  const isBound = given !== null && given.localMonitor !== candidate && state.now < given.untilMs;
  if (isBound && isRuleOn(state.config, 'lease-promise')) {
    return { kind: 'leasePromised', localMonitor: given.localMonitor, leftMs: Math.ceil(given.untilMs - state.now) };
  }
  const waitMs = abstainsUntilMs(state) - state.now;
  return waitMs > 0 ? { kind: 'leaseForgotten', leftMs: Math.ceil(waitMs) } : null;
}

/** This voter's active promise and its remaining time, or null. */
export function promiseLeft(state: State): Heartbeat['promise'] {
  const { given } = state.lease;
  if (given === null || state.now >= given.untilMs) return null;
  return { localMonitor: given.localMonitor, leftMs: Math.round(given.untilMs - state.now) };
}

/** The remaining lease time; null unless the local server is unfenced under a lease. */
export function heldMs(state: State): number | null {
  const isOpen = state.guard.state === 'unfenced' && holdsLease(state);
  return isOpen ? Math.round(leaseEndMs(state) - state.now) : null;
}

/** When this voter's promises let it vote for any candidate; a time in the past means now. */
export function freeAtMs(state: State): number {
  const { given } = state.lease;
  const promisedMs = given === null || given.localMonitor === state.config.self ? 0 : given.untilMs;
  return Math.max(promisedMs, abstainsUntilMs(state));
}

/** Until when a restarted voter votes for nobody, because it may be bound by a promise that it has forgotten. */
export function abstainsUntilMs({ config, lease }: State): number {
  return isRuleOn(config, 'wait-after-restart') ? lease.owedUntilMs : 0;
}

/** For how much longer the voter abstains, as far as this monitor knows; not positive if it votes. */
export function abstainsMsOf(state: State, voter: MonitorId): number {
  if (voter === state.config.self) return abstainsUntilMs(state) - state.now;
  const peer = state.peers.get(voter);
  return (peer?.heartbeatAtMs ?? 0) + (peer?.heartbeat?.abstainsMs ?? 0) - state.now;
}

/**
 * The lease expires with the earliest promise of its majority. It survives one change of voters, and they refuse a
 * second change until the promises have expired.
 */
function countLease(state: State): void {
  const untilMs = Math.min(...electorates(state).map((voters) => neededUntilMs(state, voters)));
  if (Number.isFinite(untilMs)) state.lease.heldUntilMs = Math.max(state.lease.heldUntilMs, untilMs);
}

/**
 * When the promises of the required majority expire. This monitor counts itself, unless it has voted in a later epoch:
 * that vote may have elected another leader.
 */
function neededUntilMs(state: State, voters: readonly MonitorId[]): number {
  const { lease, config, record } = state;
  const now = Math.max(state.now, state.liveness.sentAtMs);
  const { lengthMs } = config.lease;
  const hasVoted = record.promised > (record.groupState?.epoch ?? 0);
  const ownMs = hasVoted ? Number.NEGATIVE_INFINITY : now + lengthMs - marginMs(state, lengthMs);
  const untilMs = (voter: MonitorId): number =>
    voter === config.self ? ownMs : (lease.promisedUntilMs.get(voter) ?? Number.NEGATIVE_INFINITY);
  const sorted = voters.map(untilMs).toSorted((a, b) => b - a);
  return sorted[neededOf(state, voters) - 1] ?? Number.NEGATIVE_INFINITY;
}
