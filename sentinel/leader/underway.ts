// Steps shared by all of a leader's tasks: entering the next state and tracking the awaited action.

import { backOffAfterFailure } from '../links/pace.js';
import type { Outcome } from '../model/outcome.js';
import { endRequests } from './outcomes.js';
import type { Amendment } from '../model/group-state.js';
import type { Underway, Failover, Idle, Switchover } from '../state/leadership.js';
import type { ServerId } from '../model/ids.js';
import type { Action, ServerAction } from '../model/action.js';
import { startWrite, nextGroupState } from '../consensus/group-state-write.js';
import { emit, emitEvent, type State } from '../state/state.js';
import { sourceFor } from '../successor/successor.js';
import { isLossAccepted, neededWitnesses } from '../synchronous/witnesses.js';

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

/** The action that the leader is waiting for. It ignores the results of all others. */
export function awaitedAction({ leadership, record }: State): { action: Action; server: ServerId } | null {
  if (!('task' in leadership) || leadership.task.kind === 'update') return null;
  const { state, task } = leadership;
  if (state === 'promoting' || state === 'reverting') return { action: 'promote', server: task.target };
  const [action, server] = [ACTIONS_ON_MASTER[state], record.groupState?.master];
  return action === undefined || server === undefined ? null : { action, server };
}

const ACTIONS_ON_MASTER: Partial<Record<Underway['state'], Action>> = {
  fencing: 'powerOff',
  holding: 'hold',
  demoting: 'follow',
};

/** Gives the task up. The plan stays in the group state, so the next leader tries again. */
export function giveUp(state: State, outcome: Outcome): Idle {
  endRequests(state, outcome);
  backOffAfterFailure(state, state.periods.retryMs);
  return { state: 'idle' };
}
