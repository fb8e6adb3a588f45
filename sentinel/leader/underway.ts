// Steps shared by all of a leader's tasks: entering the next state, awaiting an action, and answering the request.

import type { Action, ServerAction } from '../model/action.js';
import { clamp } from '../model/config.js';
import { isAtRest, type Amendment, type Value } from '../model/group-state.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import type { Change, Outcome } from '../model/request.js';
import { localMaster, send } from '../kernel/index.js';
import type { Failover, Idle, Switchover, Task, Underway } from '../state/leadership.js';
import { emit, emitEvent, healthOf, isUnderway, type State } from '../state/state.js';
import { currentRestore, restoreConflict } from '../maintenance/restrictions.js';
import { impossibleLevel } from '../members/feature-level.js';
import { membershipOf } from '../members/membership.js';
import { agreementMs, backOffAfterFailure } from '../links/pace.js';
import { isLossAccepted, mayRollBack, neededWitnesses } from '../synchronous/witnesses.js';
import { sourceFor } from '../successor/successor.js';
import { nextGroupState, startWrite } from '../consensus/group-state-write.js';

/** Enters the next state, and records the duration of the current one. */
export function proceed(state: State, leadership: Underway, to: Underway['state'], task = leadership.task): Underway {
  const left = { phase: leadership.state, durationMs: state.now - leadership.sinceMs };
  return { ...leadership, write: null, task, state: to, sinceMs: state.now, trail: [...leadership.trail, left] };
}

/** Writes the result of the task, and waits until a majority has it on disk. */
export function commit(state: State, leadership: Underway, change: Amendment): Underway {
  const write = startWrite(state, nextGroupState(state, leadership.epoch, change));
  return { ...proceed(state, leadership, 'committing'), write };
}

/** Promotes the successor and waits for confirmation. */
export function proceedPromoting(state: State, leadership: Underway<Failover | Switchover>): Underway {
  const { task } = leadership;
  const server = task.target;
  emitEvent(state, { kind: 'promotionStarted', server });
  const catchUp = task.kind === 'failover' && task.isForced !== true ? catchUpOf(state, server) : {};
  emitPromote(state, server, catchUp);
  emitEvent(state, { kind: 'promotionPending', server });
  const { source } = catchUp;
  return proceed(state, leadership, 'promoting', task.kind === 'failover' && source ? { ...task, source } : task);
}

type CatchUp = Pick<Extract<ServerAction, { kind: 'promote' }>, 'witnesses' | 'source'>;

/** Where the successor of a lost master gets the writes that it may be missing. */
function catchUpOf(state: State, server: ServerId): CatchUp {
  const [witnesses, source] = [isLossAccepted(state) ? 0 : neededWitnesses(state), sourceFor(state, server)];
  return { ...(witnesses > 0 && { witnesses }), ...(source !== null && { source }) };
}

/** The promoted server stays fenced, because the command may arrive after another server has become master. */
export function emitPromote(state: State, server: ServerId, catchUp: CatchUp = {}): void {
  const isReturn = server === state.record.groupState?.master;
  emit(state, { kind: 'promote', server, isReturn, ...catchUp });
}

/** Whether the leader is waiting for this action. It ignores the results of all others. */
export function isAwaited({ leadership, record }: State, action: Action, server: ServerId): boolean {
  if (!('task' in leadership) || leadership.task.kind === 'update') return false;
  const { state, task } = leadership;
  if (state === 'promoting' || state === 'reverting') return action === 'promote' && server === task.target;
  return action === ACTIONS_ON_MASTER[state] && server === record.groupState?.master;
}

const ACTIONS_ON_MASTER: Partial<Record<Underway['state'], Action>> = {
  fencing: 'powerOff',
  holding: 'hold',
  demoting: 'follow',
};

/** Answers the requests that are being executed. An unfinished plan stays in the group state, for the next leader. */
export function stepDown(state: State, outcome: Outcome): Idle {
  endRequests(state, outcome);
  return { state: 'idle' };
}

/** Steps down, and delays the next attempt to lead. */
export function giveUp(state: State, outcome: Outcome, backoffMs = state.periods.retryMs): Idle {
  backOffAfterFailure(state, backoffMs);
  return stepDown(state, outcome);
}

/** Allows a switchover several consensus rounds and time to catch up. `ts` times out after a minute. */
export function requestTimeoutMs(state: State): number {
  return clamp(2 * state.config.switchoverTimeoutMs + 8 * agreementMs(state), 10_000, 50_000);
}

export function answer(state: State, id: string, from: MonitorId | null, outcome: Outcome): void {
  state.requests.delete(id);
  if (from === null) emit(state, { kind: 'answer', id, outcome });
  else send(state, from, { kind: 'response', id, outcome });
}

/** Answers all requests that are being executed here. */
export function endRequests(state: State, outcome: Outcome): void {
  for (const [id, request] of state.requests) if (isUnderway(request)) answer(state, id, request.from, outcome);
}

export function outcomeOf(state: State, task: Task): Outcome {
  if (task.kind === 'rollback') return { kind: 'rolledBack', master: task.target, abortCause: task.abortCause };
  if (task.request === null) return { kind: 'otherChangeFinished' };
  const { order, voters } = membershipOf(state);
  if (task.kind !== 'update') {
    const followers = order.filter((server) => server !== task.target && !healthOf(state, server).isDown);
    return { kind: 'masterSwitched', master: task.target, former: 'former' in task ? task.former : null, followers };
  }
  const { proposal, pause, master } = task.proposed;
  if (proposal !== undefined) return { kind: 'stored', revision: proposal.revision };
  if (pause !== undefined) return { kind: 'pauseSet', pause };
  if (master !== undefined) return { kind: 'orderSet', order, master, isNew: true };
  if ('restore' in task.proposed) return { kind: 'restoreSet', restore: currentRestore(state) };
  return { kind: 'membersSet', servers: order, voters };
}

/** The requests by which an operator decides which data the group keeps. */
const DECISIONS: ReadonlySet<Change['kind']> = new Set(['failover', 'force', 'reset', 'restore']);

/** Why the request must not proceed; null if it may. */
export function conflictOf(state: State, change: Change): Outcome | null {
  const stale = change.kind === 'store' ? whyNotStored(state, change.value) : null;
  return stale ?? restoreConflict(state, change) ?? rollbackConflict(state, change);
}

/** A request that is not a decision records the old master, as a rollback does. */
function rollbackConflict(state: State, change: Change): Outcome | null {
  return DECISIONS.has(change.kind) || mayRollBack(state) ? null : { kind: 'failoverUnderway' };
}

/** Why the value cannot follow the one in force, or null. */
function whyNotStored(state: State, { revision, level }: Value): Outcome | null {
  const { groupState } = state.record;
  if (groupState === null) return { kind: 'noMaster' };
  if (!mayStore(state)) return { kind: 'failoverUnderway' };
  if (!isAtRest(groupState)) return { kind: 'changeEnding' };
  const current = groupState.value?.revision ?? 0;
  return revision === current + 1 ? impossibleLevel(state, level) : { kind: 'revisionConflict', revision: current };
}

/** A master's program must not replace the value once it may have a successor. */
export function mayStore(state: State): boolean {
  return state.record.groupState?.master === undefined || (localMaster(state) !== null && !state.isOdown);
}
