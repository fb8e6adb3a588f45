// Decides whether the group needs an election, and when it is this monitor's turn to campaign.

import { isRuleOn } from '../model/config.js';
import { forcedTarget, isAtRest, type GroupState } from '../model/group-state.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import { roll } from '../model/random.js';
import { isEnough, leaseForbids, localMaster, localMonitorOf, serversOf, votersOf } from '../kernel/index.js';
import { canReport, isUnusable } from '../state/health.js';
import type { Amendments, Campaigning, Cause, Looking } from '../state/leadership.js';
import { emitEvent, healthOf, masterHealth, type State } from '../state/state.js';
import { isDue, startTimer } from '../state/timers.js';
import { currentPause } from '../maintenance/restrictions.js';
import { canLead, mutedReason, needed, soleVoterStep, usableVoters } from '../members/members.js';
import { heartbeatOf, isOutdated, isPresent, liveVoters } from '../members/presence.js';
import {
  agreementMs,
  backPressureMs,
  candidateStepMs,
  idleMs,
  isBackoffOver,
  leaderTimeoutMs,
  spacedMs,
  voteDelayMs,
} from '../links/pace.js';
import { disarmStep, isUnstoppable } from '../lease/disarm.js';
import { abstainsMsOf, holdsLease, leaseEndMs, leaseInUse } from '../lease/lease.js';
import { activityOf } from '../detection/activity.js';
import { isAboutToAnswer, isReachableByMajority } from '../detection/reachability.js';
import { countAgreeing, hasFreshReport, isReachable, isSeenSince } from '../detection/verdict.js';
import { acknowledgementsStep } from '../synchronous/acknowledgements.js';
import {
  autoSwitchover,
  canServe,
  isFutile,
  isNearHighWaterMark,
  isSeenPromoted,
  isUndisputed,
  likelySuccessors,
  presentMaster,
  soleMaster,
  successors,
} from '../successor/successor.js';
import { leasableMaster, shouldAbandon, soleObserver, isStalled } from '../master/abandonment.js';
import { isFailoverAllowed } from '../master/confirmation.js';
import { probeNow } from '../probes/probe.js';
import { awaitsToken, isFencedHere } from '../fencing/guard.js';
import { isCrowded } from './admission.js';
import { highestKnown } from './epoch-check.js';

/** Maximum random delay before a campaign. Breaks ties between candidates of equal rank. */
const JITTER_MS = 40;

/** Why this monitor should campaign now; null if no election is needed or it may not campaign. */
export function causeToLead(state: State): Cause | null {
  if (isStandingDown(state) || isBackingOff(state)) return null;
  const cause = causeToCampaign(state);
  if (cause === null) return null;
  startTimer(state, 'election');
  if (isElectionOpen(state) || !canLead(state) || leaseForbids(state, state.config.self) !== null) return null;
  return isEnough(state, (voter) => mayVote(state, voter) && !isBoundElsewhere(state, voter)) ? cause : null;
}

/** The next change that brings the group state in line with the settings, or null. */
export function dueAmendments(state: State): Amendments | null {
  return disarmStep(state) ?? acknowledgementsStep(state) ?? soleVoterStep(state);
}

/** Whether the voter is present and able to vote, and does not abstain for longer than a candidate can wait. */
export function mayVote(state: State, voter: MonitorId): boolean {
  if (!isPresent(state, voter) || mutedReason(state, voter) !== null) return false;
  return voter === state.config.self || abstainsMsOf(state, voter) < voteDelayMs(state);
}

/** Whether this monitor defers to another. A failover does not wait for a leader that has already finished. */
function isStandingDown(state: State): boolean {
  const { groupState, promised } = state.record;
  if (isDue(state, 'standDown', state.standDownUntilMs)) return false;
  return groupState === null || !isAtRest(groupState) || promised > groupState.epoch || masterLostAtMs(state) === null;
}

/** Losing the master after the failed attempt cancels the backoff. */
function isBackingOff(state: State): boolean {
  return !isBackoffOver(state) && (masterLostAtMs(state) ?? Number.NEGATIVE_INFINITY) < state.pace.failedAtMs;
}

/** When the master went down; null if it is not odown, or is merely fenced. */
function masterLostAtMs(state: State): number | null {
  const health = state.isOdown ? masterHealth(state) : null;
  // While this monitor was suspended, the others may have replaced the master.
  return health !== null && isUnusable(health) && !health.isForgotten ? health.downSinceMs : null;
}

/**
 * Whether the voter is still renewing a promise to a local monitor that is unreachable from here, and so would refuse
 * its vote. Other local monitors may have released their voters since the last heartbeats.
 */
function isBoundElsewhere(state: State, voter: MonitorId): boolean {
  const peer = state.peers.get(voter);
  const promise = peer?.heartbeat?.promise ?? null;
  if (promise === null || !isRuleOn(state.config, 'lease-promise')) return false;
  if (isPresent(state, promise.localMonitor) || state.peers.get(promise.localMonitor)?.hasClosed === true) return false;
  return (peer?.heartbeatAtMs ?? 0) + promise.leftMs - state.now >= voteDelayMs(state);
}

/** Whether another candidate may win by votes that are still being written. A new election would only take them away. */
export function isElectionOpen(state: State): boolean {
  return hasVotedForAnother(state, state.durable.promised) || mayRivalWin(state);
}

/** Whether the candidate that has this monitor's vote still has time to win, and to write its first group state. */
export function awaitsCandidate(state: State): boolean {
  return hasVotedForAnother(state, state.record.groupState?.epoch ?? 0) && state.now < state.standDownUntilMs;
}

function hasVotedForAnother({ config, record: { promised, votedFor } }: State, afterEpoch: number): boolean {
  return promised > afterEpoch && votedFor !== null && votedFor !== config.self;
}

/**
 * Whether so many voters are still persisting a vote that another candidate may win. A new election would invalidate
 * those votes, and could not finish before the writes do. Heartbeats report a completed write with a delay, so on fast
 * disks this applies only after a lost election.
 */
function mayRivalWin(state: State): boolean {
  if (isEnough(state, (voter) => !isWritingVote(state, voter))) return false;
  return state.pace.failures > 0 || agreementMs(state) > state.periods.leaderTimeoutMs;
}

function isWritingVote(state: State, voter: MonitorId): boolean {
  if (voter === state.config.self) return state.record.promised > state.durable.promised;
  const beat = heartbeatOf(state, voter);
  return beat?.muted === null && beat.promised > beat.durableEpoch;
}

/** A takeover needs all voters, because even a single Redis Sentinel repoints servers, and could undo a failover. */
function canForm(state: State): boolean {
  if (state.config.isTakingOver === true && liveVoters(state).length < votersOf(state).length) return false;
  return serversOf(state).length === 0 || soleMaster(state) !== null;
}

function causeToCampaign(state: State): Cause | null {
  const { groupState } = state.record;
  if (groupState === null) return canForm(state) ? 'bootstrap' : null;
  const { master, phase } = groupState;
  // The master is unchanged, so its local monitor may lead. A failover takes precedence.
  if (phase === 'stable' && !isAtRest(groupState) && masterHealth(state)?.isDown !== true) return 'resume';
  if (master === undefined) return null;
  if (phase === 'switchover' && isReachable(state, master)) return 'resume';
  if (phase !== 'stable') return isFencedHere(state) ? 'resume' : null;
  if (isEpochSuperseded(state, groupState) || (awaitsToken(state) && presentMaster(state) !== null)) return 'confirm';
  if (currentPause(state) === null && autoSwitchover(state) !== null && !isStalled(state)) return 'auto-switchover';
  if (dueAmendments(state) !== null && holdsLease(state)) return 'amend';
  const isLost = state.isOdown && isFencedHere(state) && canBeAgreed(state, master);
  return isLost && isFailoverAllowed(state) ? 'failover' : null;
}

/**
 * Voters that have promised a later epoch grant no lease under this group state, even if that election failed. So the
 * local monitor of a healthy master writes the same group state in a new epoch before its lease expires.
 */
function isEpochSuperseded(state: State, groupState: GroupState): boolean {
  const master = localMaster(state);
  if (master === null) return false;
  const isExpiring = leaseEndMs(state) - state.now < EXPIRING_FRACTION * leaseInUse(state).lengthMs;
  if (!isExpiring || highestKnown(state) <= groupState.epoch) return false;
  return !isOutdated(state, usableVoters(state)) && leasableMaster(state) !== null && !shouldAbandon(state, master);
}

/** A lease that is renewed on time always has at least this fraction remaining. */
const EXPIRING_FRACTION = 0.3;

/** Also schedules the campaign, once the servers' positions are known. */
export function isCampaignDue(state: State, leadership: Looking): boolean {
  if (!isSeenSince(state, leadership.sinceMs)) return false;
  if (!canHelp(state, leadership.cause)) {
    reportNoSuccessor(state, leadership);
    return false;
  }
  if (leadership.campaignAtMs === null && isPartitionHealing(state, leadership)) return false;
  leadership.campaignAtMs ??= state.now + staggerMs(state, leadership.cause);
  const { campaignAtMs } = leadership;
  // The first candidate may not have got to this group yet.
  const isFirst = (): boolean => placeInLine(state, leadership.cause) === 0;
  if (!isDue(state, 'election', campaignAtMs)) return false;
  if (!isDue(state, 'election', campaignAtMs + backPressureMs(state)) && !isFirst()) return false;
  if (leadership.isAdmitted === true) return true;
  if (isCrowded(state, leadership.cause, isFirst)) {
    leadership.campaignAtMs = state.now + roll(state.random, 2 * spacedMs(state, JITTER_MS) + idleMs(state));
    startTimer(state, 'election', leadership.campaignAtMs);
    return false;
  }
  if (idleMs(state) === 0 || state.now - leadership.sinceMs < state.periods.reportMs) return true;
  // Its probes were put off while it waited, and the choice of a successor needs current positions.
  Object.assign(leadership, { isAdmitted: true, sinceMs: state.now });
  probeNow(state);
  return false;
}

/**
 * Just after a partition heals, each side still considers the other side's servers down. Until all monitors have probed
 * again, a candidate neither chooses a server that only its side reaches nor skips one on the other side.
 */
function isPartitionHealing(state: State, { cause, sinceMs }: Looking): boolean {
  if (state.now - sinceMs >= state.config.downAfterMs) return false;
  const [best] = preferred(state, cause);
  if (best === undefined) return false;
  return (
    !isReachableByMajority(state, best) ||
    (cause === 'failover' && serversOf(state).some((each) => isAboutToAnswer(state, each)))
  );
}

/** A voter supports a failover only if it considers the master down itself, so an election needs enough such voters. */
function canBeAgreed(state: State, master: ServerId): boolean {
  return countAgreeing(state, master) >= needed(state) || !isRuleOn(state.config, 'finds-master-down');
}

/** Whether a leader could make progress. */
function canHelp(state: State, cause: Cause): boolean {
  const { groupState } = state.record;
  if (cause !== 'failover' && cause !== 'resume') return true;
  if (groupState?.phase === 'promoting' && forcedTarget(groupState) === null && isUnstoppable(state))
    return leasableMaster(state) !== null;
  if (successors(state).some((server) => isAcceptable(state, server) && !isFutile(state, server))) return true;
  if (cause === 'failover' || groupState === null) return false;
  if (groupState.master === undefined || groupState.target === null) return !isAtRest(groupState);
  if (forcedTarget(groupState) !== null && canServe(state, groupState.target)) return true;
  if (groupState.phase === 'switchover' && isReachable(state, groupState.master)) return true;
  return isSeenPromoted(state, groupState.target) || leasableMaster(state) !== null;
}

/**
 * Whether the server is close to the high-water marks of enough voters. If not, an elected leader would skip it. One
 * mark is enough to have a suspended master woken, and campaigns for its successor would keep its monitor from leading.
 */
function isAcceptable(state: State, server: ServerId): boolean {
  const master = state.record.groupState?.master;
  if (master !== undefined && activityOf(state, master) === 'suspended' && !isUndisputed(state, server)) return false;
  const witness = soleObserver(state);
  return isEnough(state, (voter) => {
    const beat = state.peers.get(voter)?.heartbeat;
    const highWaterMark = voter !== witness && beat?.master === master ? (beat?.highWaterMark ?? null) : null;
    return isPresent(state, voter) && isNearHighWaterMark(state, server, highWaterMark);
  });
}

/**
 * Reports once that no server can be promoted. The monitor keeps looking for one. A replica's report may be stale merely
 * because the monitor has not got to it.
 */
function reportNoSuccessor(state: State, leadership: Looking): void {
  const isAwaited = (server: ServerId): boolean => canReport(healthOf(state, server)) && !hasFreshReport(state, server);
  if (leadership.hasReportedNoSuccessor || serversOf(state).some(isAwaited)) return;
  leadership.hasReportedNoSuccessor = true;
  emitEvent(state, { kind: 'noSuccessor' });
}

/**
 * After a split vote, rivals retry in address order, far enough apart that each hears from its predecessor. The wait in
 * the campaign order follows the backoff, and could bring them together again, so it is taken off.
 */
export function backoffAfterDefeatMs(state: State, { votes, intent }: Campaigning): number {
  const rivals = [...votes.values()].map(({ refusal }) => (refusal?.kind === 'epochPromised' ? refusal.to : null));
  const ahead = new Set(rivals.filter((rival) => rival !== null && rival < state.config.self)).size;
  const stepMs = candidateStepMs(state);
  const place = intent.kind === 'request' ? 0 : placeInLine(state, intent.kind);
  return leaderTimeoutMs(state) + (2 * ahead - place) * stepMs + roll(state.random, stepMs);
}

/**
 * How long a defeated candidate waits for its voters' promises to expire; 0 if none blocked it. An abstaining voter
 * causes only a short wait: its heartbeats report the remainder, and the other voters may suffice.
 */
export function promisesLeftMs(state: State, { votes }: Campaigning): number {
  const leftMs = [...votes.values()].map(({ refusal, freeInMs }) => {
    if (refusal === null) return 0;
    return refusal.kind === 'leasePromised' ? freeInMs : Math.min(freeInMs, leaderTimeoutMs(state));
  });
  return Math.max(0, ...leftMs);
}

function staggerMs(state: State, cause: Cause): number {
  const place = placeInLine(state, cause);
  return place === 0 ? 0 : place * candidateStepMs(state) + roll(state.random, JITTER_MS);
}

/** This monitor's place in the campaign order, from 0: the local monitors of the best servers, then the other voters. */
function placeInLine(state: State, cause: Cause): number {
  if (cause === 'confirm' || cause === 'amend') return 0;
  const servers = cause === 'failover' ? likelySuccessors(state) : preferred(state, cause);
  const localMonitors = servers.map((server) => localMonitorOf(state, server));
  const first = localMonitors.filter((localMonitor) => localMonitor !== null && isPresent(state, localMonitor));
  return Math.max(0, [...new Set([...first, ...usableVoters(state)])].indexOf(state.config.self));
}

function preferred(state: State, cause: Cause): readonly ServerId[] {
  const { master = null, target = null } = state.record.groupState ?? {};
  // The master's local monitor can start immediately, because the others' promises were made to it.
  if (cause === 'auto-switchover' && master !== null) return [master];
  if (cause === 'resume' && target !== null && isReachable(state, target)) return [target];
  const sole = cause === 'bootstrap' ? soleMaster(state) : null;
  return sole === null ? successors(state) : [sole];
}
