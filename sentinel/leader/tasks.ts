// Chooses a new leader's task: an unfinished change, a failover, or an operator's request.

import { forcedTarget, isAtRest, type Amendment, type Membership } from '../model/group-state.js';
import type { Epoch, ServerId } from '../model/ids.js';
import { furthest, sharedLineage } from '../model/position.js';
import type { Change, Outcome } from '../model/request.js';
import { currentVoters, isSameElectorate, kernel, serversOf } from '../kernel/index.js';
import type {
  Amendments,
  Campaigning,
  Failover,
  Intent,
  Leadership,
  Leading,
  Rollback,
  Task,
  Underway,
  Update,
} from '../state/leadership.js';
import { emitEvent, healthOf, masterHealth, positionOf, type State } from '../state/state.js';
import { currentPause, unchangedPause } from '../maintenance/restrictions.js';
import { afterChange } from '../members/membership.js';
import { candidateStepMs, leaderTimeoutMs } from '../links/pace.js';
import { leavingServer } from '../synchronous/acknowledgements.js';
import { masterDown, noReplica } from '../successor/force.js';
import { isRefusing } from '../successor/selection.js';
import {
  autoSwitchover,
  canServe,
  chooseSuccessor,
  isLeaving,
  isSeenPromoted,
  presentMaster,
  soleMaster,
  whyUnfit,
} from '../successor/successor.js';
import { leasableMaster, soleObserver } from '../master/abandonment.js';
import { isFailoverAllowed } from '../master/confirmation.js';
import { isFencedHere } from '../fencing/guard.js';
import { dueAmendments } from '../consensus/candidacy.js';
import { nextGroupState, startWrite } from '../consensus/group-state-write.js';
import { conflictOf, emitPromote, endRequests } from './underway.js';

/** The votes reveal any unfinished change, which the new leader completes instead of starting its own. */
export function onElected(state: State, leadership: Campaigning): Leadership {
  const { epoch, intent, sinceMs } = leadership;
  kernel.takeOffice(state);
  emitEvent(state, { kind: 'leaderElected', epoch });
  adoptHighWaterMarks(state, leadership);
  const task = forcedTask(state, intent) ?? unfinishedTask(state) ?? intendedTask(state, intent);
  return beginOrRest(state, { epoch, trail: [{ phase: 'election', durationMs: state.now - sinceMs }] }, task);
}

/** Executes an operator's request in an epoch that this monitor already leads. */
export function beginRequested(state: State, epoch: Epoch, id: string): Leadership {
  // The voters' high-water marks date from the election, and are stale.
  state.votedHighWaterMark = null;
  return beginOrRest(state, { epoch, trail: [] }, requestedTask(state, id));
}

/** Makes an amendment that is due, in an epoch that this monitor already leads. */
export function beginAmendment(state: State, leadership: Leading): Leadership {
  const amendments = dueAmendments(state);
  return amendments === null ? leadership : begin(state, { ...leadership, trail: [] }, update(amendments));
}

type Term = Pick<Underway, 'epoch' | 'trail'>;

/** Every task except a rollback is first recorded on a majority. */
export function begin(state: State, { epoch, trail }: Term, task: Task): Underway {
  const lead = { epoch, task, trail, sinceMs: state.now };
  if (task.kind === 'rollback') {
    emitPromote(state, task.target);
    return { ...lead, state: 'reverting', write: null };
  }
  if (task.kind === 'failover') {
    emitEvent(state, { kind: 'selectionStarted', epoch });
    emitEvent(state, { kind: 'successorSelected', server: task.target });
  }
  return { ...lead, state: 'recording', write: startWrite(state, nextGroupState(state, epoch, planOf(state, task))) };
}

function beginOrRest(state: State, term: Term, task: Task | null): Leadership {
  if (task !== null) return begin(state, term, task);
  // Another voter may be able to finish a change that this leader cannot, so each of them gets a turn first.
  const turnsMs = leaderTimeoutMs(state) + currentVoters(state).length * candidateStepMs(state);
  state.standDownUntilMs = state.now + Math.max(state.periods.retryMs, state.record.groupState?.target ? turnsMs : 0);
  return { state: 'leading', epoch: term.epoch, sinceMs: state.now };
}

function planOf(state: State, task: Exclude<Task, Rollback>): Amendment {
  if (task.kind === 'update') return task.proposed;
  const plan = { master: state.record.groupState?.master ?? task.target, target: task.target };
  if (task.kind === 'switchover') return { ...plan, phase: 'switchover' };
  // Only an operator promotes a server that is being removed, and thereby withdraws the removal.
  const ended = { ...(task.endsPause && { pause: null }), ...(isLeaving(state, task.target) && { next: null }) };
  return { ...plan, ...ended, phase: 'promoting', forced: task.isForced && task.target };
}

/**
 * Merges the voters' high-water marks for the choice of a successor. If only its local monitor still reaches the old
 * master, that monitor's mark is excluded: those writes are lost anyway and must not disqualify every replica. The
 * result is not persisted, because it takes time to establish that no other monitor reaches the master.
 */
function adoptHighWaterMarks(state: State, leadership: Campaigning): void {
  const witness = soleObserver(state);
  let highWaterMark = state.config.self === witness ? null : state.record.highWaterMark;
  for (const [voter, vote] of leadership.votes) {
    if (voter !== witness && vote.groupState?.master === state.record.groupState?.master)
      highWaterMark = furthest(highWaterMark, vote.highWaterMark);
  }
  state.votedHighWaterMark = { highWaterMark };
}

/** A forced promotion takes precedence over an unfinished one, which may never succeed. */
function forcedTask(state: State, intent: Intent): Task | null {
  const change = intent.kind === 'request' ? state.requests.get(intent.id)?.change : undefined;
  return intent.kind === 'request' && change?.kind === 'force' ? taskFor(state, change, intent.id) : null;
}

/** The task that a dead leader left unfinished; null if there is none. */
function unfinishedTask(state: State): Task | null {
  const { groupState } = state.record;
  if (groupState === null || isAtRest(groupState)) return null;
  const { master, target: planned, phase, next } = groupState;
  // A lost master is replaced first.
  if (master === undefined || planned === null)
    return state.isOdown ? null : update(next === null ? { proposed: {}, decided: {} } : memberSteps(state, next));
  const isUndone = phase === 'switchover' && wasRolledBack(state, master, planned);
  const isPromoted = isSeenPromoted(state, planned);
  const isServing = canServe(state, master) || !isFencedHere(state);
  if (phase === 'switchover' && (isUndone || !isPromoted) && isServing)
    return { kind: 'rollback', target: master, abortCause: { kind: 'leaderLost' }, request: null };
  const canFinish = !isUndone && (isPromoted || whyUnfit(state, planned) === null);
  const target = canFinish ? planned : chooseSuccessor(state, []);
  const forced = forcedTarget(groupState);
  const isMasterBack = target === null && presentMaster(state) !== null;
  if (!isMasterBack && forced !== null && (target ?? forced) === forced && canServe(state, forced))
    return { ...lostMasterTask(forced), cause: 'resumed', isForced: true };
  if (target !== null || leasableMaster(state) === null) return failoverTo(state, target, 'resumed');
  return { kind: 'rollback', target: master, abortCause: { kind: 'notPromoted', server: planned }, request: null };
}

/**
 * Whether a switchover's old master accepts writes or is ahead of its successor. The previous leader may have rolled
 * back before the successor executed its promotion.
 */
function wasRolledBack(state: State, former: ServerId, target: ServerId): boolean {
  const [old, next] = [former, target].map((server) => healthOf(state, server).report);
  if (next?.role !== 'master') return false;
  if (!isFencedHere(state)) return true;
  if (presentMaster(state) !== null && old?.isFenced === false && next.isFenced === true) return true;
  const reached = next.position;
  return serversOf(state).some((server) => {
    const position = positionOf(state, server);
    if (position === null || reached === null || position.lineage === reached.lineage) return false;
    return position.offset > reached.offset && sharedLineage(reached, position) !== null;
  });
}

function intendedTask(state: State, intent: Intent): Task | null {
  const requested = intent.kind === 'request' ? requestedTask(state, intent.id) : null;
  if (requested !== null) return requested;
  // The master may have been lost during the election, whatever the election was for.
  const isConfirmed = intent.kind === 'confirm' && leasableMaster(state) !== null;
  if (!isConfirmed && canReplace(state) && isFailoverAllowed(state))
    return failoverTo(state, chooseSuccessor(state, []), 'master-down');
  const successor = intent.kind === 'auto-switchover' ? autoSwitchover(state) : null;
  if (successor !== null) return autoSwitchoverTask(state, successor);
  // No voter promises a lease under the group state of an earlier epoch, so the master is confirmed in this one.
  const master = (state.record.groupState === null ? soleMaster(state) : leasableMaster(state)) ?? undefined;
  if (master === undefined && serversOf(state).length > 0) return null;
  return update(dueAmendments(state) ?? { proposed: { master } });
}

function autoSwitchoverTask(state: State, target: ServerId): Task | null {
  const health = masterHealth(state);
  if (health === null) return null;
  const [former, refusal] = [health.server, isRefusing(health) ? health.report?.refusal : null];
  emitEvent(state, { kind: 'autoSwitchoverStarted', server: former, cause: refusal ?? 'monitor-late' });
  return { kind: 'switchover', former, target, order: serversOf(state), request: null };
}

/** Whether the master is lost. The votes do not rule out that it is local and unfenced. */
function canReplace(state: State): boolean {
  return state.isOdown && isFencedHere(state);
}

function failoverTo(state: State, target: ServerId | null, cause: Failover['cause']): Task | null {
  if (target === null) emitEvent(state, { kind: 'noSuccessor' });
  return target && { ...lostMasterTask(target), cause };
}

export function lostMasterTask(target: ServerId, request: string | null = null): Failover {
  return { kind: 'failover', cause: 'master-down', target, tried: [], request };
}

export function update(amendments: Amendments, request: string | null = null): Update {
  return { kind: 'update', request, ...amendments };
}

/**
 * A change of voters goes through joint consensus, and a removal from a synchronous group also takes two versions. Any
 * other change takes one.
 */
function memberSteps(state: State, next: Membership): Amendments {
  const isJoint = !isSameElectorate(next.voters, currentVoters(state)) || leavingServer(state, next.order) !== null;
  return isJoint ? { proposed: { next }, decided: { ...next, next: null } } : { proposed: { ...next, next: null } };
}

/** The task for a request. If there is nothing to do, replies to the request and returns null. */
function requestedTask(state: State, id: string): Task | null {
  const change = state.requests.get(id)?.change;
  if (change === undefined) return null;
  const outcome = whyOutdated(state, change);
  const task = outcome === null ? taskFor(state, change, id) : null;
  if (task === null)
    endRequests(state, outcome ?? (change.kind === 'failover' ? noReplica(state) : { kind: 'changeEnding' }));
  return task;
}

/** The master may have been lost since the request was accepted, and the election may have brought a newer group state. */
function whyOutdated(state: State, change: Change): Outcome | null {
  const master = state.record.groupState?.master;
  if (change.kind === 'failover' && change.isPlanned === true && state.isOdown && master !== undefined)
    return masterDown(state, master);
  return (currentPause(state) && unchangedPause(state, change)) ?? conflictOf(state, change);
}

/** The task that implements the change; null if it is currently impossible. Has no side effects. */
export function taskFor(state: State, change: Change, request: string): Task | null {
  const { groupState } = state.record;
  if (change.kind === 'order') return orderTask(state, change.order, request);
  if (groupState === null) return null;
  switch (change.kind) {
    case 'pause': {
      // Resuming is recorded in the same write as the failover that the pause was holding back.
      const target = change.pause === null && canReplace(state) ? chooseSuccessor(state, []) : null;
      if (target !== null) return { ...lostMasterTask(target, request), endsPause: true };
      return update({ proposed: { pause: change.pause } }, request);
    }
    case 'failover': {
      const target = chooseSuccessor(state, [], { ...change, takesFailed: true });
      if (target === null || groupState.master === undefined) return null;
      if (canReplace(state)) return lostMasterTask(target, request);
      return { kind: 'switchover', former: groupState.master, target, order: groupState.order, request };
    }
    case 'force': {
      // No lease is promised under a group state in the phase `promoting`.
      const isFree = canReplace(state) || groupState.phase === 'promoting';
      return isFree ? { ...lostMasterTask(change.server, request), isForced: true } : null;
    }
    case 'reset':
      return null;
    case 'restore':
      return update({ proposed: { restore: change.restore ?? undefined } }, request);
    case 'store':
      return update({ proposed: { proposal: change.value }, decided: {} }, request);
    default:
      return update(memberSteps(state, afterChange(state, change)), request);
  }
}

/** Sets a new order, and makes its first server the master. */
function orderTask(state: State, order: readonly ServerId[], request: string): Task | null {
  const [former, target] = [state.record.groupState?.master, order[0]];
  if (target === undefined) return null;
  const isMaster = former === undefined ? healthOf(state, target).report?.role === 'master' : former === target;
  if (isMaster) return update({ proposed: { master: target, order } }, request);
  if (former === undefined) return { ...lostMasterTask(target, request), order };
  return { kind: 'switchover', former, target, order, request };
}
