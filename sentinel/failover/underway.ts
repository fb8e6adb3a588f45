// Steps shared by all of a leader's tasks: entering the next state and tracking the awaited action.

import type { Task, Underway, Write } from '../state/leadership.js';
import type { ServerId } from '../model/ids.js';
import type { Action, ServerAction } from '../model/action.js';
import { startWrite } from '../consensus/group-state-write.js';
import { emit, emitEvent, type State } from '../state/state.js';
import type { GroupState } from '../model/group-state.js';
import { sourceFor } from '../detection/successor.js';
import { isLossAccepted, neededWitnesses } from '../detection/witnesses.js';

interface Change {
  readonly task?: Task;
  readonly write?: Write | null;
}

/** Enters the next state, and records the duration of the current one. */
export function proceed(state: State, leadership: Underway, to: Underway['state'], change: Change = {}): Underway {
  const left = { phase: leadership.state, durationMs: state.now - leadership.sinceMs };
  return { ...leadership, write: null, ...change, state: to, sinceMs: state.now, trail: [...leadership.trail, left] };
}

/** Enters a state that waits until a majority has `groupState` on disk. */
export function proceedWriting(
  state: State,
  leadership: Underway,
  to: 'recording' | 'committing',
  groupState: GroupState,
): Underway {
  return proceed(state, leadership, to, { write: startWrite(state, groupState) });
}

/** Promotes `server` and waits for confirmation. */
export function proceedPromoting(state: State, leadership: Underway, server: ServerId): Underway {
  emitEvent(state, { kind: 'promotionStarted', server });
  const { task } = leadership;
  const catchUp = task.kind === 'failover' && task.isForced !== true ? catchUpOf(state, server) : {};
  emitPromote(state, server, catchUp);
  emitEvent(state, { kind: 'promotionPending', server });
  const { source } = catchUp;
  const isFetching = task.kind === 'failover' && source !== undefined;
  return proceed(state, leadership, 'promoting', isFetching ? { task: { ...task, source } } : {});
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

/** The action that the leader is waiting for. It ignores the results of all others. */
export function awaitedAction({ leadership, record }: State): { action: Action; server: ServerId } | null {
  if (!('task' in leadership)) return null;
  const { state, task } = leadership;
  if (state === 'fencing') return record.groupState && { action: 'powerOff', server: record.groupState.master };
  if (state === 'reverting') return task.kind === 'rollback' ? { action: 'promote', server: task.master } : null;
  if (task.kind === 'failover') return state === 'promoting' ? { action: 'promote', server: task.target } : null;
  if (task.kind !== 'switchover') return null;
  if (state === 'promoting') return { action: 'promote', server: task.target };
  if (state === 'holding') return { action: 'hold', server: task.former };
  return state === 'demoting' ? { action: 'follow', server: task.former } : null;
}

/** The server that is the master when the task is done. */
export function masterAfter(task: Task): ServerId {
  return task.kind === 'failover' || task.kind === 'switchover' ? task.target : task.master;
}
