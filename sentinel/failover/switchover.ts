import type { Leadership, Task, Idle, Underway } from '../state/leadership.js';
import { isOutOfLease } from '../fencing/guard.js';
import { begin } from './after-election.js';
import { canActOn } from '../members/members.js';
import { actionTimeoutMs, catchUpMs, backOffAfterFailure } from '../members/pace.js';
import { reachIn } from '../model/position.js';
import { nextGroupState } from '../consensus/group-state-write.js';
import type { Setback } from '../model/outcome.js';
import type { Position } from '../model/report.js';
import { endRequests } from './request-replies.js';
import { emit, emitEvent, type State } from '../state/state.js';
import { canServe, chooseSuccessor } from '../detection/successor.js';
import { emitPromote, masterAfter, proceed, proceedPromoting, proceedWriting } from './underway.js';
import { healthOf } from '../state/server-health.js';

/**
 * A switchover, step by step:
 * 1. The successor proves that it receives the stream of writes now. After a first copy of the data the first piece may
 *    take a second.
 * 2. The master's writes wait.
 * 3. The successor catches up to the point where they stopped.
 * 4. The master is demoted, then the successor is promoted.
 * Until the demotion everything can be undone. After it the old master takes no writes, so the successor has every
 * acknowledged write.
 */
export function approach(state: State, leadership: Underway): Underway {
  return proceed(state, leadership, 'nearing');
}

/** Notes the master's position, from its first report in this state. */
export function maybeMark(state: State, leadership: Underway): Underway {
  const { task } = leadership;
  if (leadership.state !== 'nearing' || task.kind !== 'switchover' || task.mark !== null) return leadership;
  const { report, reportedAtMs } = healthOf(state, task.former);
  if (report === null || reportedAtMs === null || reportedAtMs < leadership.sinceMs) return leadership;
  return { ...leadership, task: { ...task, mark: report.position } };
}

/** Whether the successor has reached the position that the master had a moment ago, and could take writes soon. */
export function isNear(state: State, leadership: Underway): boolean {
  const { task } = leadership;
  if (task.kind !== 'switchover') return false;
  const isMarked = (healthOf(state, task.former).reportedAtMs ?? -1) >= leadership.sinceMs;
  const hasBacklog = healthOf(state, task.target).report?.hasBacklog === true;
  return isMarked && !hasBacklog && hasReached(state, leadership, task.mark);
}

/** Lets the writes of the master wait, for a limited time. */
export function hold(state: State, leadership: Underway): Underway {
  const { task } = leadership;
  if (task.kind !== 'switchover') return leadership;
  emit(state, { kind: 'hold', server: task.former, timeoutMs: holdMs(state) });
  return proceed(state, leadership, 'holding');
}

/** The master's writes wait: its history ends at `position`. */
export function onHeld(state: State, leadership: Underway, event: { position: Position | null }): Underway {
  const { task } = leadership;
  if (task.kind !== 'switchover') return leadership;
  healthOf(state, task.target).nextProbeAtMs = state.now;
  return proceed(state, leadership, 'equalising', { task: { ...task, held: event.position } });
}

/** Whether the successor, by its latest report, has all that the held master has. */
export function isEqual(state: State, leadership: Underway): boolean {
  const { task } = leadership;
  return task.kind === 'switchover' && hasReached(state, leadership, task.held);
}

/** Whether the successor has said in this state that it holds everything up to `mark`. */
function hasReached(state: State, leadership: Underway, mark: Position | null): boolean {
  if (leadership.task.kind !== 'switchover') return false;
  const { report, reportedAtMs } = healthOf(state, leadership.task.target);
  if (report === null || reportedAtMs === null || reportedAtMs < leadership.sinceMs) return false;
  if (mark === null || report.position === null) return report.upstream?.isLinked === true;
  const reach = reachIn(mark, report.position);
  return reach !== null && reach >= mark.offset;
}

/** Makes the held master a replica of its successor; from here on there is no way back without another promotion. */
export function demote(state: State, leadership: Underway): Underway {
  const { task } = leadership;
  if (task.kind !== 'switchover') return leadership;
  emit(state, { kind: 'follow', server: task.former, master: task.target, keepsClients: true });
  return proceed(state, leadership, 'demoting');
}

/** The old master takes no more writes: the successor is promoted. */
export function onDemoted(state: State, leadership: Underway): Underway {
  const { task } = leadership;
  if (task.kind !== 'switchover') return leadership;
  return proceedPromoting(state, leadership, task.target);
}

/** The timeout for the successor to catch up with the master. */
export function catchUpByMs(state: State, { task, sinceMs }: Underway): number {
  if (task.kind !== 'switchover') return sinceMs + state.config.switchoverTimeoutMs;
  return sinceMs + catchUpMs(state, task.former, task.target);
}

/** The successor did not catch up in time: the move is undone. */
export function rollBackLate(state: State, leadership: Underway): Leadership {
  return undo(state, leadership, { kind: 'successorLate', timeoutMs: state.config.switchoverTimeoutMs });
}

/**
 * The virtual addresses did not leave the old master's host, and clients follow them: the move is undone. The successor
 * was promoted but took no write, because it is opened only when the group state names it as master.
 */
export function rollBackUnreleased(state: State, leadership: Underway): Leadership {
  return undo(state, leadership, { kind: 'addressStays', reason: state.virtualAddress.problem });
}

/** The master is down, or an action on a server failed: the move is undone. */
export function rollBack(state: State, leadership: Underway, event: { setback: Setback }): Leadership {
  return undo(state, leadership, event.setback);
}

/** The old master stays the master; it may have been demoted already, so its role is confirmed first. */
function undo(state: State, leadership: Underway, setback: Setback): Leadership {
  const { task } = leadership;
  if (task.kind !== 'switchover') return leadership;
  emitEvent(state, { kind: 'switchoverRolledBack', server: task.target, setback });
  emitPromote(state, task.former);
  const back: Task = { kind: 'return', master: task.former, setback, request: task.request };
  return proceed(state, leadership, 'returning', { task: back });
}

/** The old master has its role back: the group state is written to say so. */
export function onReturned(state: State, leadership: Underway): Underway {
  const { task } = leadership;
  if (task.kind !== 'return') return leadership;
  const groupState = nextGroupState(state, leadership.epoch, { phase: 'stable', master: task.master, target: null });
  return proceedWriting(state, leadership, 'settling', groupState);
}

/**
 * The old master did not confirm that it has its role back. It is told again, or another server is promoted if it
 * cannot take writes any more. If no monitor can act on it, but it is still a master, it has kept its role.
 */
export function onReturnFailed(state: State, leadership: Underway): Underway | Idle {
  const { task } = leadership;
  const former = masterAfter(task);
  if (!canActOn(state, former) && canServe(state, former)) return onReturned(state, leadership);
  if (task.kind === 'return' && !isOutOfLease(state, task.master)) return returnAgain(state, leadership, task);
  const { request } = task;
  const target = chooseSuccessor(state, []);
  if (target === null) {
    emitEvent(state, { kind: 'noSuccessor' });
    endRequests(state, { kind: 'noReplicaLeft' });
    backOffAfterFailure(state, state.periods.retryMs);
    return { state: 'idle' };
  }
  const failover: Task = { kind: 'failover', cause: 'resumed', target, tried: [], order: null, request };
  return begin(state, leadership.epoch, { task: failover, trail: leadership.trail });
}

type Return = Extract<Task, { kind: 'return' }>;

/** How often the old master is told to take its role back. With a slow disk it has the role long before it says so. */
const MAX_RETURNS = 3;

function returnAgain(state: State, leadership: Underway, task: Return): Underway | Idle {
  const failures = (task.failures ?? 0) + 1;
  // If the quorum finds the master down, another attempt would only delay its replacement.
  if (failures >= MAX_RETURNS || state.isOdown) return leaveToElection(state, leadership, task);
  emitPromote(state, task.master);
  return { ...leadership, task: { ...task, failures } };
}

/**
 * The old master may only be slow, and still take writes under its lease. The next leader confirms it as master, or
 * waits until the lease has ended.
 */
function leaveToElection(state: State, leadership: Underway, { master }: Return): Idle {
  emitEvent(state, { kind: 'rollbackFailed', epoch: leadership.epoch, former: master });
  endRequests(state, { kind: 'rollbackTimeout', master });
  if (!healthOf(state, master).isDown) backOffAfterFailure(state, state.periods.retryMs);
  return { state: 'idle' };
}

/**
 * How long writes may wait. This is longer than the switchover may take, and limited, so that writers do not wait for
 * ever when the leader is lost.
 */
function holdMs(state: State): number {
  const { groupState } = state.record;
  const actionMs = groupState === null ? state.config.actionTimeoutMs : actionTimeoutMs(state, groupState.master);
  return state.config.switchoverTimeoutMs + 4 * actionMs;
}
