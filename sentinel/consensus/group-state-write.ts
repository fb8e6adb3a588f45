// Replicates the group state: the leader writes a version, voters store it, and lagging monitors catch up.

import { isRuleOn } from '../model/config.js';
import { compareGroupStates, forcedTarget, isSameOrder, isWellFormed, MAX_SHORT_LIVED } from '../model/group-state.js';
import type { Amendment, GroupState } from '../model/group-state.js';
import type { Epoch, MonitorId, ServerId } from '../model/ids.js';
import { invariant } from '../model/invariant.js';
import type { Written } from '../model/message.js';
import type { Position } from '../model/position.js';
import {
  isBoundByFormerVoters,
  isCommittedInTerm,
  isEnough,
  isLocalServer,
  isSameElectorate,
  kernel,
  localMonitorOf,
  masterFence,
  send,
} from '../kernel/index.js';
import type { Annotations } from '../kernel/index.js';
import type { Write } from '../state/leadership.js';
import { Tenure } from '../state/master.js';
import { emitEvent, masterHealth, sendAll, sendHeartbeatSoon, unixMs, type State } from '../state/state.js';
import { currentPause, isNewPause, restoreAfterPromotion } from '../maintenance/restrictions.js';
import { whyCannotPromise } from '../members/members.js';
import { maybeReportRemoval, membershipOf, reportMemberChanges } from '../members/membership.js';
import { heartbeatOf } from '../members/presence.js';
import { leaderTimeoutMs } from '../links/pace.js';
import { firstDisarm } from '../lease/disarm.js';
import { activityOf } from '../detection/activity.js';
import { forgetSilence } from '../detection/detector.js';
import { recentLosses } from '../detection/failures.js';
import { firstAcknowledgements } from '../synchronous/acknowledgements.js';
import { probeSoon } from '../probes/probe.js';
import { isImpossible } from './epoch-check.js';

/** The next version of the group state, as the leader of `epoch` writes it. */
export function nextGroupState(state: State, epoch: Epoch, change: Amendment): GroupState {
  const before = state.record.groupState;
  const role = { phase: 'stable', target: null, pause: currentPause(state) } as const;
  const base = before ?? { ...membershipOf(state), next: null, ...foundingAmendment(state, change) };
  // Whatever follows a committed proposal puts it in force.
  const value = before?.proposal && isCommittedInTerm(state) ? { value: before.proposal, proposal: undefined } : {};
  const version = { epoch, version: (before?.version ?? 0) + 1, sinceUnixMs: unixMs(state) };
  const next = { ...base, ...role, ...value, ...change, ...version };
  const entries = Object.entries(before === null ? next : { ...next, ...consequences(state, before, next, change) });
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined)) as typeof next;
}

function foundingAmendment(state: State, { master }: Amendment): Amendment {
  return master === undefined ? {} : { ...firstAcknowledgements(state, master), ...firstDisarm(state, master) };
}

/** The fields that follow from a change. Most of them end with the master that they describe. */
function consequences(state: State, before: GroupState, next: GroupState, change: Amendment): Partial<GroupState> {
  const { config, tenure } = state;
  const { master, phase } = next;
  if (master === undefined) return {};
  const isSameMaster = master === before.master;
  // A switchover may end as a failover, too, but its master has not failed.
  const isLoss = before.phase === 'stable' && phase === 'promoting' && before.restore === undefined;
  const shortLived = [...recentLosses(state), ...(isLoss && !tenure.hasProvenStable ? [master] : [])];
  const isPromoted = phase === 'stable' && forcedTarget(before) === master;
  return {
    ...(isSameMaster && isSameOrder(next.order, before.order) && { sinceUnixMs: before.sinceUnixMs }),
    forced: phase !== 'promoting' && master === before.forced ? master : change.forced,
    firstPosition: change.firstPosition ?? (isSameMaster ? before.firstPosition : undefined),
    restore: isPromoted ? restoreAfterPromotion(next.restore, master) : next.restore,
    soleVoter: isSameElectorate(next.voters, before.voters) ? soleVoterAfter(state, next, master) : undefined,
    // The successor's own monitor saves an amendment, for which the clients would have to wait.
    isDisarmed: isSameMaster ? next.isDisarmed : (config.isWatchdogOff && isLocalServer(state, master)) || undefined,
    shortLived: shortLived.length === 0 ? undefined : shortLived.slice(-MAX_SHORT_LIVED),
    failed: failureAfter(state, next, isLoss),
  };
}

/** A version with another master has no sole voter, so it needs a majority of both. */
function soleVoterAfter(state: State, { soleVoter }: GroupState, master: ServerId): MonitorId | undefined {
  if (soleVoter === undefined || master === state.record.groupState?.master) return soleVoter;
  return isRuleOn(state.config, 'one-sole-voter') ? undefined : (localMonitorOf(state, master) ?? undefined);
}

/** The preferred master counts as failed until it is master again or an operator changes the order. */
function failureAfter(state: State, next: GroupState, isLoss: boolean): GroupState['failed'] {
  const [{ rejoin, self }, [first]] = [state.config, next.order];
  if (first !== undefined && next.master === first && isLoss && rejoin === 'manual')
    return { server: first, by: self, atUnixMs: unixMs(state) };
  const isBack = next.phase === 'stable' && next.master === first;
  return next.failed?.server === first && !isBack ? next.failed : undefined;
}

/** Stores the group state locally and on all voters, in parallel. */
export function startWrite(state: State, groupState: GroupState): Write {
  adopt(state, groupState, null, (annotations) => {
    const rule = kernel.write(state, groupState, annotations);
    invariant(rule === null, rule ?? '');
  });
  sendAll(state, { kind: 'write', groupState });
  return { groupState, refused: new Set(), sentAtMs: state.now };
}

/** Stores and broadcasts a group state without a majority. Used only by a reset. */
export function impose(state: State, groupState: GroupState): void {
  adopt(state, groupState, null, (annotations) => kernel.impose(state, groupState, annotations));
  sendAll(state, { kind: 'groupState', groupState });
}

/** Sends the write again to every peer that has not confirmed it. */
export function resendWrite(state: State, write: Write): void {
  write.sentAtMs = state.now;
  for (const [to, { isLinked }] of state.peers)
    if (isLinked && !state.written?.stored.has(to)) send(state, to, { kind: 'write', groupState: write.groupState });
}

/**
 * Whether enough voters have stored the group state or are still writing it, in which case the leader keeps waiting. A
 * voter bound by an old promise does not count: it may have to refuse for up to a minute.
 */
export function isBeingStored(state: State, { groupState, refused }: Write): boolean {
  const stored = state.written?.stored ?? new Set();
  return isEnough(state, (voter) => {
    if (voter === state.config.self) return !isBoundByFormerVoters(state, groupState);
    if (stored.has(voter) || refused.has(voter)) return stored.has(voter);
    const beat = heartbeatOf(state, voter);
    return beat?.muted === null && compareGroupStates(beat.version, groupState) === 0;
  });
}

/** Stores a leader's write, unless this monitor has promised a higher epoch. */
export function onWrite(state: State, from: MonitorId, groupState: GroupState): void {
  if (whyCannotPromise(state) !== null || isImpossible(state, groupState.epoch)) return;
  if (!isWellFormed(groupState) || isForeign(state, from, groupState)) return;
  adopt(state, groupState, from, (annotations) => {
    if (kernel.onWrite(state, from, groupState, annotations))
      state.standDownUntilMs = state.now + leaderTimeoutMs(state);
  });
}

/** Counts a voter's reply to a write. Returns whether it has promised a higher epoch, which deposes this leader. */
export function onWritten(state: State, from: MonitorId, answer: Written): boolean {
  const write = 'write' in state.leadership ? state.leadership.write : null;
  kernel.onWritten(state, from, answer);
  if (write === null || answer.epoch !== write.groupState.epoch) return false;
  if (answer.version === write.groupState.version && !answer.isStored) write.refused.add(from);
  return !answer.isStored && answer.promised > answer.epoch;
}

/**
 * Handles a group state sent for information. A newer one is adopted and may raise the promised epoch, but is not
 * acknowledged.
 */
export function onGroupState(state: State, from: MonitorId, groupState: GroupState): void {
  if (isImpossible(state, groupState.epoch) || !isWellFormed(groupState)) return;
  if (compareGroupStates(groupState, state.record.groupState) <= 0 || isForeign(state, from, groupState)) return;
  if (!adopt(state, groupState, from, (annotations) => kernel.learn(state, from, groupState, annotations))) return;
  // A change is in progress, so give its leader time to finish.
  if (groupState.phase !== 'stable') state.standDownUntilMs = state.now + leaderTimeoutMs(state);
}

/**
 * If the leader died before the voters stored a membership change, the new member may hold the only copy. The voters do
 * not know that member yet, but must accept its group state or the change would never finish.
 */
export function maybeAdoptLostChange(state: State, from: MonitorId, groupState: GroupState | null): void {
  const isAdded = groupState?.next?.voters.includes(from) === true;
  if (isAdded && isSameElectorate(groupState.voters, state.record.groupState?.voters ?? []))
    onGroupState(state, from, groupState);
}

/**
 * A monitor that lost its disk may have learned an old group state from a removed host. It must then accept the current
 * one from monitors that it considers non-members.
 */
export function maybeCatchUp(state: State, from: MonitorId, groupState: GroupState): void {
  const voters = [...groupState.voters, ...(groupState.next?.voters ?? [])];
  if (voters.includes(from) && voters.includes(state.config.self)) onGroupState(state, from, groupState);
}

/**
 * Whether the group state belongs to another group: it names this member neither as a voter nor as removed. This
 * happens when a state file was copied from a host of one group to a host of another. A monitor that is still joining
 * does not count as a member here, because its addition may have been withdrawn.
 */
function isForeign(state: State, from: MonitorId, { voters, next, former }: GroupState): boolean {
  const { self } = state.config;
  if (state.record.groupState?.voters.includes(self) !== true) return false;
  const named = [...voters, ...(next?.voters ?? []), ...former.map(({ monitor }) => monitor)];
  if (named.includes(self)) return false;
  state.disputed = { by: from, atMs: state.now };
  return true;
}

/** Offers `groupState` to the kernel by calling `store`. Returns whether the kernel has stored it. */
function adopt(
  state: State,
  groupState: GroupState,
  from: MonitorId | null,
  store: (also: Annotations) => void,
): boolean {
  const before = state.record.groupState;
  const isPauseNew = isNewPause(state, groupState);
  const isFirst = before === null || isNewTenure(before, groupState);
  store({
    ...(isFirst && { highWaterMark: firstHighWaterMark(state, groupState) }),
    ...(isPauseNew && { pausedMs: 0 }),
  });
  if (state.record.groupState === before) return false;
  if (isPauseNew) state.pauseBeganMs = state.now;
  onAdopted(state, before, groupState, from);
  return true;
}

function onAdopted(state: State, before: GroupState | null, groupState: GroupState, from: MonitorId | null): void {
  // Nobody gets a lease under the plan of a failover, but its leader may wait to hear of the old master's fence.
  if (groupState.phase === 'promoting' && masterFence(state) === null) sendHeartbeatSoon(state);
  else state.isHeartbeatDue = true;
  if (before === null) state.groupStateSinceMs = state.now;
  state.corrections.clear();
  state.enforcement = null;
  reportMemberChanges(state, before, groupState);
  maybeReportRemoval(state, before);
  for (const health of state.serverHealth.values()) health.isReportWanted = true;
  const hasChangeEnded = before?.phase !== 'stable' && groupState.phase === 'stable';
  if (before !== null && groupState.master !== undefined && (hasChangeEnded || isNewTenure(before, groupState)))
    probeSoon(state, groupState.master);
  if (before?.master !== undefined && before.master !== groupState.master) {
    Object.assign(state, { isOdown: false, odownReportedAtMs: null, tenureSinceMs: state.now, tenure: new Tenure() });
    const successor = masterHealth(state);
    // Its port may have been closed until now, so the probes that it has not answered say nothing against it.
    if (successor?.evidence === 'silent') forgetSilence(successor, state.now);
    state.tenure.followsBusyMaster = activityOf(state, before.master) !== null;
    if (from !== null) emitEvent(state, { kind: 'groupStateReceived', monitor: from });
    const known = state.unreportedSwitch?.from ?? before.master;
    state.unreportedSwitch = { from: known, sinceMs: state.now, version: groupState };
  } else if (before !== null && !isSameOrder(before.order, groupState.order)) {
    emitEvent(state, { kind: 'orderChanged', order: groupState.order });
  }
}

/**
 * The first high-water mark of a tenure; null if unknown. Without one, a master that restarts empty before its next report
 * would appear to have all the data. A monitor that has missed the promotion of another host's server waits for a report,
 * because the promotion may be long ago.
 */
function firstHighWaterMark(state: State, { master, restore, firstPosition }: GroupState): Position | null {
  // The last report may be from before the data was replaced.
  if (restore !== undefined || master === undefined) return null;
  const before = state.record.groupState;
  if (before !== null) return before.target === master || isLocalServer(state, master) ? (firstPosition ?? null) : null;
  const { report = null, reportedAtMs = null } = state.serverHealth.get(master) ?? {};
  const isRecent = state.now - (reportedAtMs ?? 0) <= 2 * state.periods.reportMs;
  return isRecent && report?.role === 'master' ? report.position : null;
}

/** Whether the high-water mark is obsolete: a server has been promoted, even the same one, or its data was restored. */
function isNewTenure(before: GroupState, groupState: GroupState): boolean {
  const isRestored = groupState.restore?.step === 'rebuilding' && before.restore?.step !== 'rebuilding';
  const [was, is] = [before.firstPosition, groupState.firstPosition];
  const isPromoted = before.master !== groupState.master || was?.lineage !== is?.lineage || was?.offset !== is?.offset;
  return isPromoted || isRestored;
}
