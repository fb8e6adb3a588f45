// Chooses a new leader's task: an unfinished change, a failover, or an operator's request.

import { serversOf, currentVoters, isSameElectorate, kernel } from '../kernel/index.js';
import { whyNoCheckpoint } from './checkpoint.js';
import type { Campaigning, Leadership, Task, Leading, Underway } from '../state/leadership.js';
import { isFencedHere } from '../fencing/guard.js';
import type { Epoch, ServerId } from '../model/ids.js';
import { afterChange, type MemberChange } from '../members/membership.js';
import { furthest, sharedLineage } from '../model/position.js';
import { soleObserver } from '../detection/reach.js';
import type { Change } from '../model/request.js';
import { nextGroupState, startWrite, type GroupStateChange } from '../consensus/group-state-write.js';
import { dueAmendments } from '../consensus/candidacy.js';
import { isFailoverAllowed } from '../detection/confirmation.js';
import { leavingServer } from './data-quorum.js';
import { endRequests, whyNotNext } from './request-replies.js';
import { emitEvent, type State } from '../state/state.js';
import {
  canServe,
  chooseSuccessor,
  isSeenPromoted,
  presentMaster,
  autoSwitchover,
  soleMaster,
  whyUnfit,
} from '../detection/successor.js';
import { unfinishedConflict } from './unfinished-conflict.js';
import { leasableMaster } from '../detection/busy-master.js';
import { masterDown, noReplica } from '../detection/force.js';
import { currentPause, unchangedPause } from '../state/pause.js';
import { forcedTarget, type Configuration, type Pause, type GroupState } from '../model/group-state.js';
import { emitPromote } from './underway.js';
import { healthOf } from '../state/server-health.js';
import { isRefusing } from '../detection/selection.js';

/** The votes reveal any unfinished change, which the new leader completes instead of starting its own. */
export function onElected(state: State, leadership: Campaigning): Leadership {
  kernel.takeOffice(state);
  emitEvent(state, { kind: 'leaderElected', epoch: leadership.epoch });
  adoptHighWaterMarks(state, leadership);
  const { groupState } = state.record;
  const trail = [{ phase: 'election', durationMs: state.now - leadership.sinceMs }];
  const task = forcedTask(state, leadership) ?? unfinishedTask(state, groupState) ?? intendedTask(state, leadership);
  return task === null ? becomeLeader(state, leadership.epoch) : begin(state, leadership.epoch, { task, trail });
}

/** Executes an operator's request in an epoch that this monitor already leads. */
export function beginRequested(state: State, epoch: Epoch, id: string): Leadership {
  // The voters' high-water marks date from the election, and are stale.
  state.votedHighWaterMark = null;
  const task = requestedTask(state, id);
  return task === null ? becomeLeader(state, epoch) : begin(state, epoch, { task, trail: [] });
}

/** Makes an amendment that is due, in an epoch that this monitor already leads. */
export function beginAmendment(state: State, leadership: Leading): Leadership {
  const [master, amendments] = [state.record.groupState?.master, dueAmendments(state)];
  if (master === undefined || amendments === null) return leadership;
  return begin(state, leadership.epoch, { task: { kind: 'amend', master, request: null, ...amendments }, trail: [] });
}

/** Every task except a rollback is first recorded on a majority. */
export function begin(state: State, epoch: Epoch, given: Pick<Underway, 'task' | 'trail'>): Underway {
  const lead = { ...given, epoch, sinceMs: state.now };
  if (given.task.kind === 'rollback') {
    emitPromote(state, given.task.master);
    return { ...lead, state: 'reverting', write: null };
  }
  if (given.task.kind === 'failover') {
    emitEvent(state, { kind: 'selectionStarted', epoch });
    emitEvent(state, { kind: 'successorSelected', server: given.task.target });
  }
  const write = startWrite(state, nextGroupState(state, epoch, planOf(state, given.task)));
  return { ...lead, state: 'recording', write };
}

function planOf(state: State, task: Exclude<Task, { kind: 'rollback' }>): GroupStateChange {
  if (task.kind === 'members') return membersPlan(state, task);
  if (task.kind === 'amend') return { phase: 'stable', master: task.master, target: null, amendment: task.proposed };
  if (task.kind === 'update') {
    return { phase: 'stable', master: task.master, target: null, order: task.order, pause: task.pause };
  }
  const master = state.record.groupState?.master ?? task.target;
  if (task.kind === 'switchover') return { phase: 'switchover', master, target: task.target };
  const forced = task.isForced === true ? task.target : undefined;
  return { phase: 'promoting', master, target: task.target, pause: task.pause, forced };
}

/**
 * A change of voters goes through joint consensus, and a removal from a synchronous group also takes two versions. Any
 * other change takes one.
 */
function membersPlan(state: State, { master, next }: Extract<Task, { kind: 'members' }>): GroupStateChange {
  const stable = { phase: 'stable', master, target: null } as const;
  const isJoint = !isSameElectorate(next.voters, currentVoters(state)) || leavingServer(state, next.order) !== null;
  return isJoint ? { ...stable, next } : { ...stable, members: next, next: null };
}

function becomeLeader(state: State, epoch: Epoch): Leading {
  state.standDownUntilMs = state.now + state.periods.retryMs;
  return { state: 'leading', epoch, sinceMs: state.now };
}

/**
 * Merges the voters' high-water marks for the choice of a successor. If only its local monitor still reaches the old
 * master, that monitor's mark is excluded: those writes are lost anyway and must not disqualify every replica. The
 * result is not persisted, because it takes time to establish that no other monitor reaches the master.
 */
function adoptHighWaterMarks(state: State, leadership: Campaigning): void {
  const master = state.record.groupState?.master;
  const witness = master === undefined ? null : soleObserver(state, master);
  let highWaterMark = state.config.self === witness ? null : state.record.highWaterMark;
  for (const [voter, vote] of leadership.votes) {
    if (voter !== witness && vote.groupState?.master === master)
      highWaterMark = furthest(highWaterMark, vote.highWaterMark);
  }
  state.votedHighWaterMark = { highWaterMark };
}

/** A forced promotion takes precedence over an unfinished one, which may never succeed. */
function forcedTask(state: State, { intent }: Campaigning): Task | null {
  const change = intent.kind === 'request' ? state.requests.get(intent.id)?.change : undefined;
  return intent.kind === 'request' && change?.kind === 'force' ? taskFor(state, change, intent.id) : null;
}

/** The task that a dead leader left unfinished; null if there is none. */
function unfinishedTask(state: State, groupState: GroupState | null): Task | null {
  if (groupState === null) return null;
  if (groupState.proposal !== undefined) return configureTask(groupState, groupState.proposal, null);
  if (groupState.target === null) return unfinishedMembers(state, groupState);
  const isUndone = groupState.phase === 'switchover' && wasRolledBack(state, groupState.master, groupState.target);
  const isPromoted = isSeenPromoted(state, groupState.target);
  const isServing = canServe(state, groupState.master) || !isFencedHere(state, groupState.master);
  if (groupState.phase === 'switchover' && (isUndone || !isPromoted) && isServing) {
    return { kind: 'rollback', master: groupState.master, abortCause: { kind: 'leaderLost' }, request: null };
  }
  const canFinish = !isUndone && (isPromoted || whyUnfit(state, groupState.target) === null);
  const target = canFinish ? groupState.target : chooseSuccessor(state, []);
  const forced = forcedTarget(groupState);
  const isMasterBack = target === null && presentMaster(state) !== null;
  if (!isMasterBack && forced !== null && (target ?? forced) === forced && canServe(state, forced)) {
    return { ...lostMasterTask(forced), cause: 'resumed', isForced: true };
  }
  const former = target === null ? leasableMaster(state) : null;
  if (former === null) return failoverTo(state, target, 'resumed');
  return {
    kind: 'rollback',
    master: former,
    abortCause: { kind: 'notPromoted', server: groupState.target },
    request: null,
  };
}

/**
 * Whether a switchover's old master accepts writes or is ahead of its successor. The previous leader may have rolled
 * back before the successor executed its promotion.
 */
function wasRolledBack(state: State, former: ServerId, target: ServerId): boolean {
  const [old, next] = [former, target].map((server) => healthOf(state, server).report);
  if (next?.role !== 'master') return false;
  if (!isFencedHere(state, former)) return true;
  if (presentMaster(state) !== null && old?.isFenced === false && next.isFenced === true) return true;
  const reached = next.position;
  return serversOf(state).some((server) => {
    const position = healthOf(state, server).report?.position ?? null;
    if (position === null || reached === null || position.lineage === reached.lineage) return false;
    return position.offset > reached.offset && sharedLineage(reached, position) !== null;
  });
}

/** A lost master is replaced first, and the next leader resumes the membership change. */
function unfinishedMembers(state: State, { master, next }: GroupState): Task | null {
  if (next === null || state.isOdown) return null;
  return { kind: 'members', master, next, request: null };
}

function intendedTask(state: State, leadership: Campaigning): Task | null {
  const { intent } = leadership;
  const requested = intent.kind === 'request' ? requestedTask(state, intent.id) : null;
  if (requested !== null) return requested;
  // The master may have been lost during the election, whatever the election was for.
  const isConfirmed = intent.kind === 'confirm' && leasableMaster(state) !== null;
  if (!isConfirmed && canReplace(state) && isFailoverAllowed(state)) {
    return failoverTo(state, chooseSuccessor(state, []), 'master-down');
  }
  const successor = intent.kind === 'auto-switchover' ? autoSwitchover(state) : null;
  if (successor !== null) return autoSwitchoverTask(state, successor);
  // No voter promises a lease under the group state of an earlier epoch, so the master is confirmed in this one.
  const master = state.record.groupState === null ? soleMaster(state) : leasableMaster(state);
  if (master === null) return null;
  const amendments = dueAmendments(state);
  if (amendments !== null) return { kind: 'amend', master, request: null, ...amendments };
  return { kind: 'update', master, order: serversOf(state), request: null };
}

function autoSwitchoverTask(state: State, target: ServerId): Task | null {
  const { groupState } = state.record;
  if (groupState === null) return null;
  const { master: former, order } = groupState;
  const health = healthOf(state, former);
  const refusal = isRefusing(health) ? health.report?.refusal : null;
  emitEvent(state, { kind: 'autoSwitchoverStarted', server: former, cause: refusal ?? 'monitor-late' });
  return { kind: 'switchover', former, target, order, mark: null, held: null, request: null };
}

/** Whether the master is lost. The votes do not rule out that it is local and unfenced. */
function canReplace(state: State): boolean {
  const { groupState } = state.record;
  return state.isOdown && groupState !== null && isFencedHere(state, groupState.master);
}

function failoverTo(state: State, target: ServerId | null, cause: 'master-down' | 'resumed'): Task | null {
  if (target === null) {
    emitEvent(state, { kind: 'noSuccessor' });
    return null;
  }
  return { ...lostMasterTask(target), cause };
}

function lostMasterTask(target: ServerId): Extract<Task, { kind: 'failover' }> {
  return { kind: 'failover', cause: 'master-down', target, tried: [], order: null, request: null };
}

/** The task for a request. If there is nothing to do, replies to the request and returns null. */
function requestedTask(state: State, id: string): Task | null {
  const change = state.requests.get(id)?.change;
  const { groupState } = state.record;
  // The master may have been lost since the request was accepted.
  if (change?.kind === 'failover' && change.isPlanned === true && state.isOdown && groupState !== null) {
    endRequests(state, masterDown(state, groupState.master));
    return null;
  }
  // The election may have brought a newer pause, restore or plan.
  const unchanged = change === undefined || currentPause(state) === null ? null : unchangedPause(state, change);
  const stale = change?.kind === 'checkpoint' ? whyNoCheckpoint(state, change.expected) : null;
  const conflict = change === undefined ? null : unfinishedConflict(state, change);
  const outcome = unchanged ?? stale ?? conflict;
  if (outcome !== null) {
    endRequests(state, outcome);
    return null;
  }
  const task = change === undefined ? null : taskFor(state, change, id);
  if (task === null && change?.kind === 'failover') endRequests(state, noReplica(state));
  if (task === null && change?.kind === 'force') endRequests(state, { kind: 'changeEnding' });
  const refusal = change?.kind === 'configure' ? whyNotNext(state, change.configuration) : null;
  if (refusal !== null) endRequests(state, refusal);
  return task;
}

/** The task that implements the change; null if it is currently impossible. Has no side effects. */
export function taskFor(state: State, change: Change, request: string): Task | null {
  switch (change.kind) {
    case 'order':
      return orderTask(state, change.order, request);
    case 'pause':
      return pauseTask(state, change.pause, request);
    case 'failover':
      return changeMasterTask(state, change.acceptLossBytes, request);
    case 'reset':
      return null;
    case 'checkpoint':
    case 'restore': {
      const { groupState } = state.record;
      const proposed =
        change.kind === 'restore' ? { restore: change.restore ?? undefined } : { checkpoint: change.checkpoint };
      return groupState && { kind: 'amend', master: groupState.master, proposed, decided: null, request };
    }
    case 'configure': {
      const { groupState } = state.record;
      const isNext = groupState !== null && whyNotNext(state, change.configuration) === null;
      return isNext ? configureTask(groupState, change.configuration, request) : null;
    }
    case 'force': {
      // No lease is promised under a group state in the phase `promoting`.
      const isFree = canReplace(state) || state.record.groupState?.phase === 'promoting';
      return isFree ? { ...lostMasterTask(change.server), isForced: true, request } : null;
    }
    default:
      return membersTask(state, change, request);
  }
}

function configureTask({ master }: GroupState, proposal: Configuration, request: string | null): Task {
  const decided = { configuration: proposal, proposal: undefined };
  return { kind: 'amend', master, proposed: { proposal }, decided, request };
}

function membersTask(state: State, change: MemberChange, request: string): Task | null {
  const { groupState } = state.record;
  if (groupState === null) return null;
  return { kind: 'members', master: groupState.master, next: afterChange(state, change), request };
}

/** Sets a new order, and makes its first server the master. */
function orderTask(state: State, order: readonly ServerId[], request: string): Task | null {
  const { groupState } = state.record;
  const [first] = order;
  if (first === undefined) return null;
  const isMaster = groupState === null ? healthOf(state, first).report?.role === 'master' : groupState.master === first;
  if (isMaster) return { kind: 'update', master: first, order, request };
  if (groupState !== null)
    return { kind: 'switchover', former: groupState.master, target: first, order, mark: null, held: null, request };
  return { ...lostMasterTask(first), order, request };
}

/** Resuming is recorded in the same write as the failover that the pause was holding back. */
function pauseTask(state: State, pause: Pause | null, request: string): Task | null {
  const { groupState } = state.record;
  const target = pause === null && canReplace(state) ? chooseSuccessor(state, []) : null;
  if (target !== null) return { ...lostMasterTask(target), pause: null, request };
  return groupState && { kind: 'update', master: groupState.master, order: groupState.order, pause, request };
}

/** Moves the role to the best replica: by a switchover if the master is up, otherwise by a failover. */
function changeMasterTask(state: State, acceptLossBytes: number, request: string): Task | null {
  const target = chooseSuccessor(state, [], { acceptLossBytes, takesFailed: true });
  const { groupState } = state.record;
  if (target === null || groupState === null) return null;
  if (canReplace(state)) return { ...lostMasterTask(target), request };
  return {
    kind: 'switchover',
    former: groupState.master,
    target,
    order: groupState.order,
    mark: null,
    held: null,
    request,
  };
}
