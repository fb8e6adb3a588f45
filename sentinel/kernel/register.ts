// The replicated register that holds the group state. Only a leader writes it, by compare-and-set on its version, and the
// master in it changes only when the old one is known to have stopped.

import { isRuleOn } from '../model/config.js';
import { compareGroupStates, forcedTarget, isWellFormed, type GroupState } from '../model/group-state.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import type { Heartbeat, Written } from '../model/message.js';
import { save, whyMuted, type Annotations } from './disk.js';
import {
  configuredQuorum,
  guardedServer,
  isEnough,
  isSameElectorate,
  localMaster,
  localMonitorOf,
} from './electorate.js';
import { dropLease } from './lease.js';
import { endRenewal, extendPromise, isBoundByFormerVoters, onSameGroupState } from './promises.js';
import { send, type Kernel, type KernelView } from './state.js';
import { isLeading, noteLeader } from './votes.js';

/** Stores the next version here; the policy then sends it to the voters. Returns the rule that forbids it, or null. */
export function write(kernel: Kernel, next: GroupState, annotations: Annotations): string | null {
  const { term } = kernel;
  const refusal = whyNoWrite(kernel, next);
  if (refusal !== null || term === null) return refusal;
  adopt(kernel, next, annotations);
  kernel.written = { groupState: next, stored: new Set() };
  if (next.phase === 'stable') Object.assign(term, { hasLeasedOut: true, hasStoppedMaster: false });
  return null;
}

function whyNoWrite(kernel: KernelView, next: GroupState): string | null {
  const before = kernel.record.groupState;
  if (!isLeading(kernel) || next.epoch !== kernel.term?.epoch) return 'only the leader of an epoch writes in it';
  if (next.version !== (before?.version ?? 0) + 1) return 'a write replaces the latest version';
  if (!isWellFormed(next)) return 'a group state is well-formed';
  if (before === null)
    return isSameElectorate(next.voters, kernel.config.voters) ? null : 'the founders are the voters';
  if (next.value !== before.value && !(next.value === before.proposal && isCommittedInTerm(kernel)))
    return 'the value changes only to a proposal that a majority has stored';
  const isNext = before.proposal === undefined && next.proposal?.revision === (before.value?.revision ?? 0) + 1;
  if (next.proposal !== (next.value === before.value ? before.proposal : undefined) && !isNext)
    return 'a proposal follows the value in force, and is never withdrawn';
  return whyNotTheseVoters(kernel, before, next) ?? whyNotThisMaster(kernel, before, next);
}

/** Any majority of the old voters shares a voter with any majority of the new ones, and of their successors. */
function whyNotTheseVoters(kernel: KernelView, before: GroupState, next: GroupState): string | null {
  const isPlanned = isSameElectorate(next.voters, before.next?.voters ?? []) && next.next === null;
  if (!isSameElectorate(next.voters, before.voters) && !(isPlanned && isCommittedInTerm(kernel)))
    return 'the voters change only when a majority of the old and one of the new voters have stored the plan';
  if (before.next !== null && next.next !== null && !isSameElectorate(next.next.voters, before.next.voters))
    return 'the voters change in one way at a time';
  if (next.soleVoter === undefined || !isRuleOn(kernel.config, 'one-sole-voter')) return null;
  const isKept = next.soleVoter === before.soleVoter && isSameElectorate(next.voters, before.voters);
  if (!isKept && next.soleVoter !== (next.master && localMonitorOf(kernel, next.master)))
    return 'only the local monitor of the master decides alone';
  const isFree = before.soleVoter === undefined && before.next === null && isCommittedInTerm(kernel);
  return next.master === before.master && (isKept || isFree)
    ? null
    : 'both voters have stored that neither decides alone';
}

function whyNotThisMaster(kernel: KernelView, before: GroupState, next: GroupState): string | null {
  const isReplaced = next.master !== before.master;
  if (isReplaced && !(next.master === before.target && isCommittedInTerm(kernel)))
    return 'the master changes only by a plan that a majority has stored';
  const endsLease = (isReplaced || next.phase === 'promoting') && before.phase !== 'promoting';
  if (endsLease && !hasLeaseEnded(kernel, before)) return 'a master is replaced only when it has no lease';
  if (before.isDisarmed !== true || !isRuleOn(kernel.config, 'disarmed-master-stays')) return null;
  if (isReplaced) return hasStopped(kernel, before) ? null : 'a master without a watchdog is known to have stopped';
  const isArmed = localMaster(kernel) !== null && kernel.fence.watchdog === 'armed';
  return next.isDisarmed === true || isArmed
    ? null
    : 'only its own monitor knows that the watchdog of a master is armed';
}

/** The votes show that no other monitor had a lease. The local monitor may be elected during its own. */
function hasLeaseEnded(kernel: KernelView, { master }: GroupState): boolean {
  if (guardedServer(kernel) === master) return !kernel.fence.mayBeOpen;
  return kernel.term?.hasLeasedOut === false && kernel.now >= kernel.lease.heldUntilMs;
}

/** With a forced promotion, the operator vouches for it. */
function hasStopped(kernel: KernelView, plan: GroupState): boolean {
  if (forcedTarget(plan) !== null || kernel.term?.hasStoppedMaster === true) return true;
  return guardedServer(kernel) === plan.master ? !kernel.fence.mayBeOpen : kernel.fenceWord?.epoch === plan.epoch;
}

/** Whether the group state is this run's own write, and so many voters have stored it that every later leader finds it. */
export function isCommitted(kernel: KernelView, quorum = configuredQuorum(kernel)): boolean {
  const { written, record, durable, config } = kernel;
  if (written === null || written.groupState !== record.groupState) return false;
  const { groupState, stored } = written;
  const isHere = compareGroupStates(durable.groupState, groupState) >= 0 && !isBoundByFormerVoters(kernel, groupState);
  const isStored = (voter: MonitorId): boolean => (voter === config.self ? isHere : stored.has(voter));
  return isEnough(kernel, isStored, quorum) || !isRuleOn(config, 'group-state-on-majority');
}

/** A majority suffices, because the quorum may have been raised since the policy took the next step. */
export function isCommittedInTerm(kernel: KernelView): boolean {
  return kernel.record.groupState?.epoch === kernel.term?.epoch && isCommitted(kernel, null);
}

export function onWritten({ written }: Kernel, from: MonitorId, answer: Written): void {
  if (written !== null && answer.isStored && compareGroupStates(answer, written.groupState) === 0)
    written.stored.add(from);
}

/** Stores a leader's write, unless this monitor has promised a higher epoch. Returns whether it has. */
export function onWrite(kernel: Kernel, from: MonitorId, groupState: GroupState, annotations: Annotations): boolean {
  const { epoch, version } = groupState;
  if (whyMuted(kernel) !== null || !isWellFormed(groupState)) return false;
  extendPromise(kernel);
  const isStored = epoch >= kernel.record.promised && !isBoundByFormerVoters(kernel, groupState);
  if (isStored) learn(kernel, from, groupState, annotations);
  if (isStored) noteLeader(kernel, epoch);
  send(kernel, from, { kind: 'written', epoch, version, isStored, promised: kernel.record.promised });
  return isStored;
}

/** Adopts a peer's group state if it is newer. That may raise the promised epoch, but acknowledges nothing. */
export function learn(kernel: Kernel, from: MonitorId, groupState: GroupState, annotations: Annotations): void {
  const { term, record } = kernel;
  if (compareGroupStates(groupState, record.groupState) <= 0 || !isWellFormed(groupState)) return;
  // Nobody else writes in an epoch that this monitor leads.
  if (term?.isElected === true && term.epoch === groupState.epoch) return;
  adopt(kernel, groupState, annotations);
  onSameGroupState(kernel, from);
}

/** Stores a group state without a majority. An operator vouches that the lost voters, and their leases, are gone. */
export function impose(kernel: Kernel, groupState: GroupState, annotations: Annotations): void {
  adopt(kernel, groupState, annotations, kernel.config.self);
}

/** A group state proves that its epoch had a leader, so this monitor can no longer vote in that epoch or an earlier one. */
function adopt(
  kernel: Kernel,
  groupState: GroupState,
  annotations: Annotations,
  leader: MonitorId | null = null,
): void {
  const { record, fence, fenceWord } = kernel;
  const isLater = groupState.epoch > record.promised;
  save(kernel, { ...annotations, groupState, ...(isLater && { promised: groupState.epoch, votedFor: leader }) });
  endRenewal(kernel);
  if (record.groupState !== null && record.groupState.master !== groupState.master) dropLease(kernel);
  if (groupState.isDisarmed !== true && fence.watchdog === 'disarmed') fence.watchdog = 'unknown';
  if (groupState.phase === 'stable' && (fenceWord?.epoch ?? 0) <= groupState.epoch) kernel.fenceWord = null;
}

/** Learns from any heartbeat of a member whether the old master has stopped. */
export function onHeartbeat(kernel: Kernel, from: MonitorId, beat: Pick<Heartbeat, 'version' | 'masterFence'>): void {
  const { version, masterFence } = beat;
  const { fenceWord, record } = kernel;
  if (compareGroupStates(record.groupState, version) === 0) onSameGroupState(kernel, from);
  if (masterFence === undefined || version === null || version.epoch < (fenceWord?.epoch ?? 0)) return;
  const isDirect = masterFence === 'own' || (fenceWord?.epoch === version.epoch && fenceWord.isDirect);
  kernel.fenceWord = { epoch: version.epoch, isDirect };
}

/**
 * What this monitor's heartbeats say of the outgoing master's fence: it knows of one first-hand, or from the local
 * monitor under the same plan. Null if it does not.
 */
export function masterFence(kernel: KernelView): NonNullable<Heartbeat['masterFence']> | null {
  const { record, fence, fenceWord } = kernel;
  if (record.groupState?.phase !== 'promoting') return null;
  if (guardedServer(kernel) === record.groupState.master) return fence.state === 'fenced' ? 'own' : null;
  return fenceWord?.epoch === record.groupState.epoch && fenceWord.isDirect ? 'heard' : null;
}

/** The server has confirmed that it follows another, or its host is off. Only an unfence can undo that. */
export function onStopped(kernel: Kernel, server: ServerId): void {
  const { term, fence, record } = kernel;
  if (server === guardedServer(kernel) && fence.pending.unfence === 0) fence.mayBeOpen = false;
  const isPlanned = record.groupState?.master === server && record.groupState.phase !== 'stable';
  if (term !== null && isPlanned && isCommittedInTerm(kernel)) term.hasStoppedMaster = true;
}
