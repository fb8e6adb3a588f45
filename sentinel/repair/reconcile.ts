// Reconfigures servers that differ from the group state: a returning master, or a replica of the wrong master.

import { isRuleOn } from '../model/config.js';
import { compareGroupStates } from '../model/group-state.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import { decidingVoters, localMonitorOf, neededOf, serversOf } from '../kernel/index.js';
import { isChangingMembers, type LeadershipState } from '../state/leadership.js';
import { emit, emitEvent, healthOf, isDiscardable, stableMaster, type Correction, type State } from '../state/state.js';
import { isDue } from '../state/timers.js';
import { currentRestore, failedServer } from '../maintenance/restrictions.js';
import { canActOn, isAwaitingVoters, mutedReason, usableVoters } from '../members/members.js';
import { echoedSeq, isPresent, isRefusing, liveVoters, versionOf } from '../members/presence.js';
import { holdsLease } from '../lease/lease.js';
import { isReachable } from '../detection/verdict.js';
import { awaitsSave, withholdsFullSyncs } from '../data/full-sync.js';
import { hasLostData, isRestoredByHand } from '../data/high-water-mark.js';
import { forgetDivergence, mayFollow, mayHoldMore } from './diverged-writes.js';

/** Retry interval for a `follow` command. Until then it counts as a sync in progress. */
const FOLLOW_RETRY_MS = 5000;

export function correctServers(state: State): void {
  const [{ corrections }, master] = [state, stableMaster(state)];
  if (master === null || !keepsMaster(state) || !hasDrift(state, master)) return;
  if (isAwaitingVoters(state) || currentRestore(state) !== null) return;
  // A server that follows a master without the data would delete its own.
  if (hasLostData(state, healthOf(state, master)) || !isConfirmed(state)) return;
  for (const server of serversOf(state)) {
    if (server === master) forgetDivergence(state, server);
    else if (isAsInGroupState(state, server, master)) noteAgreement(state, server);
    else if (isReachable(state, server) && canActOn(state, server)) correct(state, server, master);
    // A correction's timers restart when the server returns.
    else if (healthOf(state, server).isDown && corrections.get(server)?.followSentAtMs === null)
      corrections.delete(server);
  }
}

/** States in which no change is in progress, or the group state already shows its result. */
const AT_REST: ReadonlySet<LeadershipState> = new Set<LeadershipState>(['idle', 'leading', 'committing', 'activating']);

/** A membership change leaves the master as it is, and may take long. */
function keepsMaster({ leadership }: State): boolean {
  return AT_REST.has(leadership.state) || isChangingMembers(leadership);
}

/** Whether any server differs from the group state. Usually none does, and then the voters need not be counted. */
function hasDrift(state: State, master: ServerId): boolean {
  if (state.corrections.size > 0 || state.divergences.size > 0) return true;
  return serversOf(state).some((server) => server !== master && !isAsInGroupState(state, server, master));
}

/**
 * Whether a majority has this group state, and no present monitor has a newer one. A monitor with a stale group state
 * would undo the others' changes. During joint consensus a majority of the old voters suffices, because it intersects
 * every majority of the new ones.
 * @param afterSeq counts only peers that have received a later heartbeat of this monitor. The time of arrival proves
 * nothing: when a partition heals, the heartbeats that were queued in it arrive first.
 */
function isConfirmed(state: State, afterSeq = -1): boolean {
  const { groupState } = state.record;
  const knowing = liveVoters(state).filter((voter) => knowsItsGroupState(state, voter));
  const orderOf = (voter: MonitorId): number => compareGroupStates(groupState, versionOf(state, voter));
  if (!knowing.includes(state.config.self) || knowing.some((voter) => orderOf(voter) < 0)) return false;
  const voters = decidingVoters(state);
  const isHeard = (voter: MonitorId): boolean => voter === state.config.self || echoedSeq(state, voter) > afterSeq;
  const confirming = voters.filter((voter) => knowing.includes(voter) && orderOf(voter) === 0 && isHeard(voter));
  return confirming.length >= neededOf(state, voters);
}

/** A monitor whose disk has failed cannot vote, but it has forgotten nothing. */
function knowsItsGroupState(state: State, voter: MonitorId): boolean {
  const cause = mutedReason(state, voter)?.kind;
  return cause !== 'noState' && cause !== 'notMember' && (voter !== state.config.self || !state.isRecovering);
}

function isAsInGroupState(state: State, server: ServerId, master: ServerId): boolean {
  const { report } = healthOf(state, server);
  if (report?.upstream?.master !== master || report.upstream.isDetached === true) return false;
  return !awaitsSave(state, server, master);
}

function noteAgreement(state: State, server: ServerId): void {
  const isLinked = healthOf(state, server).report?.upstream?.isLinked === true;
  // The record of the copy is what permits the full sync.
  if (isLinked || !withholdsFullSyncs(state) || !isDiscardable(state, healthOf(state, server)))
    forgetDivergence(state, server);
  const correction = state.corrections.get(server);
  if (correction === undefined || !isLinked) return;
  if (correction.followSentAtMs !== null) emitEvent(state, { kind: 'replicaConnected', server });
  state.corrections.delete(server);
}

function correct(state: State, server: ServerId, master: ServerId): void {
  if (enforcerOf(state, server, master) !== state.config.self || server === failedServer(state)) return;
  if (isRestoredByHand(state, server) || isRefusing(state, localMonitorOf(state, server))) return;
  const correction = state.corrections.get(server) ?? beginCorrection(state, server);
  if (!isDue(state, 'correction', correction.sinceMs + (isLeader(state) ? 0 : state.periods.graceMs))) return;
  // The others may have promoted this server, or the one that it follows.
  if (mayBeOutdated(state) && !isConfirmed(state, correction.afterSeq)) return;
  const underway = [...state.corrections.values()].filter((each) => isFollowing(state, each));
  if (underway.includes(correction) || underway.length >= state.config.parallelSyncs) return;
  if (isRuleOn(state.config, 'save-before-follow') && !mayFollow(state, server, master)) return;
  correction.followSentAtMs = state.now;
  const kind = healthOf(state, server).report?.role === 'master' ? 'serverDemoted' : 'replicaCorrected';
  emitEvent(state, { kind: isLeader(state) ? 'replicaReconfigured' : kind, server });
  const follow = { kind: 'follow', server, master, keepsClients: false } as const;
  emit(state, isDiscardable(state, healthOf(state, server)) ? { ...follow, mayDiscard: true } : follow);
}

function beginCorrection(state: State, server: ServerId): Correction {
  const correction = { sinceMs: state.now, afterSeq: state.pace.seq, followSentAtMs: null };
  state.corrections.set(server, correction);
  state.isHeartbeatDue ||= mayBeOutdated(state);
  return correction;
}

/**
 * The monitor responsible for correcting the server. The leader corrects all servers immediately. Afterwards, each
 * local monitor corrects its own, and the master's local monitor the rest. A server that may have diverged writes is
 * left to its local monitor, if present, which fences it and saves them on its host.
 */
function enforcerOf(state: State, server: ServerId, master: ServerId): MonitorId | null {
  const own = localMonitorOf(state, server);
  const isOwnLineage = mayHoldMore(state, server, master);
  const isOnlyThere = state.config.actsFrom === 'own-host';
  if (own !== null && isOwnLineage && (isOnlyThere || usableVoters(state).includes(own))) return own;
  if (isLeader(state)) return state.config.self;
  const localMonitors = [own, localMonitorOf(state, master)];
  const present = localMonitors.find((localMonitor) => localMonitor !== null && isPresent(state, localMonitor));
  return present ?? usableVoters(state).toSorted()[0] ?? null;
}

function isLeader(state: State): boolean {
  const { leadership } = state;
  return keepsMaster(state) && 'epoch' in leadership && leadership.epoch === state.record.groupState?.epoch;
}

/** Whether the others may have elected a leader unnoticed. Nobody is elected while this monitor holds the lease. */
function mayBeOutdated(state: State): boolean {
  const isLeadingNow = isLeader(state) && state.leadership.state !== 'leading';
  return !isLeadingNow && !holdsLease(state);
}

function isFollowing({ now }: State, correction: Correction): boolean {
  return correction.followSentAtMs !== null && now - correction.followSentAtMs < FOLLOW_RETRY_MS;
}
