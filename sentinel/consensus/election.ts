// When to grant a vote that the kernel allows, and when to give up an election. README.md lists the voting rules.

import { isRuleOn } from '../model/config.js';
import type { Epoch, MonitorId, ServerId } from '../model/ids.js';
import { invariant } from '../model/invariant.js';
import type { Vote, VoteRequest } from '../model/message.js';
import type { VoteRefusal } from '../model/request.js';
import {
  electorates,
  hasWon,
  isEnough,
  kernel,
  localMonitorOf,
  neededOf,
  voteOf,
  votersOf,
  whyNoVote,
} from '../kernel/index.js';
import { isUnusable } from '../state/health.js';
import type { Campaigning, Intent, LeadershipState } from '../state/leadership.js';
import { emitEvent, healthOf, sendAll, sendHeartbeatSoon, stableMaster, type State } from '../state/state.js';
import { startTimer } from '../state/timers.js';
import { pauseLeftMs } from '../maintenance/restrictions.js';
import { mutedReason, quorumOf } from '../members/members.js';
import { heartbeatOf, isPresent } from '../members/presence.js';
import { leaderTimeoutMs, voteDelayMs } from '../links/pace.js';
import { activityOf } from '../detection/activity.js';
import { countAgreeing } from '../detection/verdict.js';
import { isClosed } from '../master/abandonment.js';
import { isFencedHere } from '../fencing/guard.js';
import { highestKnown, isImpossible, reportImpossibleEpoch } from './epoch-check.js';
import { onGroupState } from './group-state-write.js';

/**
 * Starts an election in an epoch above all known ones. The candidate requests votes while it persists its own, which
 * counts once it is durable.
 */
export function campaign(state: State, intent: Intent): Campaigning {
  const epoch = (highestKnown(state) + 1) as Epoch;
  invariant(kernel.campaign(state, epoch), 'a monitor campaigns only when it may vote for itself');
  emitEvent(state, { kind: 'epochPromised', epoch });
  emitEvent(state, { kind: 'electionStarted', epoch });
  emitEvent(state, { kind: 'voteGranted', epoch, monitor: state.config.self });
  const own = voteOf(state, epoch, null);
  const votes = new Map([[state.config.self, own]]);
  const asked = { votes, sinceMs: state.now, askedAtMs: state.now };
  return requestVotes(state, { state: 'campaigning', epoch, intent, ...asked });
}

/** Safe to repeat if a message was lost. */
export function requestVotes(state: State, leadership: Campaigning): Campaigning {
  const { epoch, intent } = leadership;
  const requested = intent.kind === 'request' ? { isRequested: true as const } : {};
  const purpose = purposeOf(state, intent);
  sendAll(state, { kind: 'voteRequest', epoch, purpose, ...requested, groupState: state.record.groupState });
  return { ...leadership, askedAtMs: state.now };
}

export function onVoteRequest(state: State, from: MonitorId, request: VoteRequest): void {
  if (isImpossible(state, request.epoch)) return reportImpossibleEpoch(state, from, request.epoch);
  if (request.groupState !== null) onGroupState(state, from, request.groupState);
  const refusal = whyNot(state, from, request);
  if (isPromiseExpiring(state, refusal)) state.deferredVoteRequests.set(from, request);
  else decideVote(state, from, { epoch: request.epoch, refusal });
}

/** Replies to candidates whose vote was deferred until a promise expired. */
export function answerDeferredVotes(state: State): void {
  for (const [from, request] of state.deferredVoteRequests) {
    const refusal = whyNot(state, from, request);
    startTimer(state, 'election');
    if (isPromiseExpiring(state, refusal)) continue;
    state.deferredVoteRequests.delete(from);
    if (isPresent(state, from)) decideVote(state, from, { epoch: request.epoch, refusal });
  }
}

/**
 * Whether the only obstacle is a promise that expires before the election times out. The reply is then deferred, as if
 * the network were slow, because a refusal would cost another election.
 */
function isPromiseExpiring(state: State, refusal: VoteRefusal | null): boolean {
  return refusal !== null && 'leftMs' in refusal && refusal.leftMs < voteDelayMs(state);
}

function decideVote(state: State, from: MonitorId, { epoch, refusal }: Pick<Vote, 'epoch' | 'refusal'>): void {
  const isNew = epoch > state.record.promised;
  kernel.vote(state, from, epoch, refusal);
  if (refusal !== null) return;
  // A new vote is sent only once it is on disk, so the candidate's timeout starts in `onPersisted`.
  if (!isNew) state.standDownUntilMs = state.now + leaderTimeoutMs(state);
  else {
    emitEvent(state, { kind: 'epochPromised', epoch });
    emitEvent(state, { kind: 'voteGranted', epoch, monitor: from });
    sendHeartbeatSoon(state);
  }
}

export function tally(state: State, leadership: Campaigning): 'won' | 'lost' | 'open' {
  if (hasWon(state)) return 'won';
  // Another candidate has won, although the refusals have not all arrived.
  if (state.record.groupState?.epoch === leadership.epoch) return 'lost';
  return electorates(state).some((voters) => isLostAmong(state, voters, leadership)) ? 'lost' : 'open';
}

/**
 * Whether enough voters have granted their vote or are still writing it to disk: their heartbeats show that they have
 * promised the epoch. A candidate does not give up an election that it can still win.
 */
export function isWinning(state: State, { epoch, votes }: Campaigning): boolean {
  return isEnough(state, (voter) => {
    if (voter === state.config.self) return mutedReason(state, voter) === null;
    const beat = heartbeatOf(state, voter);
    return votes.get(voter)?.isGranted ?? (beat?.promised === epoch && beat.muted === null);
  });
}

/**
 * Whether too few of these voters can still grant their vote. After a split vote, an absent voter is not waited for to
 * break the tie.
 */
function isLostAmong(state: State, voters: readonly MonitorId[], { votes }: Campaigning): boolean {
  const isSplit = [...votes.values()].some(({ refusal }) => refusal?.kind === 'epochPromised');
  const possible = voters.filter((voter) => votes.get(voter)?.isGranted ?? (!isSplit || isPresent(state, voter)));
  return possible.length < neededOf(state, voters);
}

/** A vote also carries the voter's epoch and group state, which may be newer than the candidate's. */
export function onVote(state: State, from: MonitorId, vote: Vote): void {
  if (!votersOf(state).includes(from)) return;
  const peer = state.peers.get(from);
  if (peer?.heartbeat && vote.promised > peer.heartbeat.promised && !isImpossible(state, vote.promised)) {
    peer.heartbeat = { ...peer.heartbeat, promised: vote.promised };
  }
  if (vote.groupState !== null) onGroupState(state, from, vote.groupState);
  kernel.onVote(state, from, vote);
  const { leadership } = state;
  if (leadership.state === 'campaigning' && vote.epoch === leadership.epoch) leadership.votes.set(from, vote);
}

function purposeOf(state: State, intent: Intent): VoteRequest['purpose'] {
  const phase = state.record.groupState?.phase ?? 'stable';
  if (intent.kind === 'request') return state.isOdown || restoresLostMaster(state, intent.id) ? 'failover' : 'change';
  return intent.kind === 'failover' || phase === 'promoting' ? 'failover' : 'change';
}

/** A stopped master with other data is merely faulty for its local monitor, and down for the others. */
function restoresLostMaster(state: State, request: string): boolean {
  const master = state.record.groupState?.master;
  const isRestore = state.requests.get(request)?.change.kind === 'restore';
  return isRestore && master !== undefined && countAgreeing(state, master) >= quorumOf(state);
}

/** The rule that forbids the vote, or null. */
function whyNot(state: State, from: MonitorId, request: VoteRequest): VoteRefusal | null {
  const master = state.record.groupState?.master;
  const muted = mutedReason(state, state.config.self);
  if (muted !== null) return { kind: 'muted', cause: muted };
  const refusal = whyNoVote(state, from, request.epoch);
  if (refusal !== null && !('leftMs' in refusal)) return refusal;
  // The virtual addresses must be gone too.
  if (master !== undefined && !isFencedHere(state)) return { kind: 'masterUnfenced', master };
  return refusal ?? whyNotNow(state, from, request);
}

/** Refuses a failover while the master is up or failovers are paused, and any new change during another. */
function whyNotNow(state: State, from: MonitorId, request: VoteRequest): VoteRefusal | null {
  if (state.record.groupState?.phase !== 'stable') return null;
  const master = stableMaster(state);
  if (master !== null && request.purpose === 'failover') {
    const isFound = healthOf(state, master).isDown || !isRuleOn(state.config, 'finds-master-down');
    if (!isFound) return { kind: 'masterUp', master };
    const leftMs = request.isRequested === true || !isRuleOn(state.config, 'counted-pause') ? 0 : pauseLeftMs(state);
    return leftMs > 0 ? { kind: 'failoversPaused', leftMs } : null;
  }
  if (master !== null && state.isOdown && isUnrecoverableBy(state, master, from)) return { kind: 'masterDown', master };
  return NOT_BUSY.has(state.leadership.state) ? null : { kind: 'busy' };
}

/**
 * Whether a new group state from the candidate would fail to restore the master. A fenced master gets its lease under a
 * group state of the latest epoch. An `unfence-failed`, suspended or closed master may also be waiting for one, which
 * only its local monitor knows.
 */
function isUnrecoverableBy(state: State, master: ServerId, candidate: MonitorId): boolean {
  const health = healthOf(state, master);
  const mayAwaitLease =
    health.evidence === 'unfence-failed' || activityOf(state, master) === 'suspended' || isClosed(state, master);
  return isUnusable(health) && !(mayAwaitLease && localMonitorOf(state, master) === candidate);
}

/** In `looking`, the monitor is only waiting for its turn. */
const NOT_BUSY: ReadonlySet<LeadershipState> = new Set<LeadershipState>(['idle', 'leading', 'looking']);
