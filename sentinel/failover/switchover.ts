// Switchover and its rollback:
// 1. The successor proves that it is streaming. After a full sync, the first data may take a second to arrive.
// 2. Writes on the master are held.
// 3. The successor catches up to the held position.
// 4. The master is demoted, then the successor is promoted.
// Every step before the demotion is reversible. After it the old master accepts no writes, so the successor has every
// acknowledged write.

import type { Leadership, Task, Idle, Underway } from '../state/leadership.js';
import { isOutOfLease } from '../fencing/guard.js';
import { begin } from './after-election.js';
import { isAttended } from '../members/members.js';
import { actionTimeoutMs, catchUpMs, backOffAfterFailure } from '../members/pace.js';
import { reachIn } from '../model/position.js';
import { nextGroupState } from '../consensus/group-state-write.js';
import type { AbortCause } from '../model/outcome.js';
import type { Position } from '../model/report.js';
import { endRequests } from './request-replies.js';
import { emit, emitEvent, type State } from '../state/state.js';
import { strandedMaster } from '../detection/busy-master.js';
import { canServe, chooseSuccessor, hasFreshReport } from '../detection/successor.js';
import { emitPromote, masterAfter, proceed, proceedPromoting, proceedWriting } from './underway.js';
import { healthOf } from '../state/server-health.js';

export function approach(state: State, leadership: Underway): Underway {
  return proceed(state, leadership, 'preparing');
}

/** Records the master's position, from its first report in this state. */
export function maybeMark(state: State, leadership: Underway): Underway {
  const { task } = leadership;
  if (leadership.state !== 'preparing' || task.kind !== 'switchover' || task.mark !== null) return leadership;
  const { report, reportedAtMs } = healthOf(state, task.former);
  if (report === null || reportedAtMs === null || reportedAtMs < leadership.sinceMs) return leadership;
  return { ...leadership, task: { ...task, mark: report.position } };
}

/** Whether the successor has reached the master's recent position, and has no replay backlog. */
export function isStreaming(state: State, leadership: Underway): boolean {
  const { task } = leadership;
  if (task.kind !== 'switchover') return false;
  const isMarked = (healthOf(state, task.former).reportedAtMs ?? -1) >= leadership.sinceMs;
  const hasBacklog = healthOf(state, task.target).report?.hasBacklog === true;
  return isMarked && !hasBacklog && hasReached(state, leadership, task.mark);
}

/** Holds the master's writes, with a timeout. */
export function hold(state: State, leadership: Underway): Underway {
  const { task } = leadership;
  if (task.kind !== 'switchover') return leadership;
  const timeoutMs = holdMs(state);
  emit(state, { kind: 'hold', server: task.former, timeoutMs });
  return proceed(state, leadership, 'holding', { task: { ...task, heldUntilMs: state.now + timeoutMs } });
}

/** `position` is the master's final position. */
export function onHeld(state: State, leadership: Underway, event: { position: Position | null }): Underway {
  const { task } = leadership;
  if (task.kind !== 'switchover') return leadership;
  healthOf(state, task.target).nextProbeAtMs = state.now;
  return proceed(state, leadership, 'synchronizing', { task: { ...task, held: event.position } });
}

/** Whether the successor has reached the master's final position. */
export function isCaughtUp(state: State, leadership: Underway): boolean {
  const { task } = leadership;
  return task.kind === 'switchover' && hasReached(state, leadership, task.held);
}

/** Whether the successor has reported in this state that it holds everything up to `mark`. */
function hasReached(state: State, leadership: Underway, mark: Position | null): boolean {
  if (leadership.task.kind !== 'switchover') return false;
  const { report, reportedAtMs } = healthOf(state, leadership.task.target);
  if (report === null || reportedAtMs === null || reportedAtMs < leadership.sinceMs) return false;
  if (mark === null || report.position === null) return report.upstream?.isLinked === true;
  const reach = reachIn(mark, report.position);
  return reach !== null && reach >= mark.offset;
}

/** Makes the master a replica of its successor. From here on, a rollback needs another promotion. */
export function demote(state: State, leadership: Underway): Underway {
  const { task } = leadership;
  if (task.kind !== 'switchover') return leadership;
  emit(state, { kind: 'follow', server: task.former, master: task.target, keepsClients: true });
  return proceed(state, leadership, 'demoting');
}

/** Promotes the successor, unless the old master may have accepted writes between its hold and its demotion. */
export function onDemoted(state: State, leadership: Underway, { position }: { position: Position | null }): Leadership {
  const { task } = leadership;
  if (task.kind !== 'switchover') return leadership;
  const isUnchanged = position !== null && position.offset === task.held?.offset;
  if (state.now >= (task.heldUntilMs ?? 0) && !isUnchanged) return rollBackLate(state, leadership);
  return proceedPromoting(state, leadership, task.target);
}

/** The deadline for the successor to catch up. The demotion must still fit into the hold. */
export function catchUpByMs(state: State, { state: phase, task, sinceMs }: Underway): number {
  if (task.kind !== 'switchover') return sinceMs + state.config.switchoverTimeoutMs;
  const byMs = sinceMs + catchUpMs(state, task.former, task.target);
  return phase === 'synchronizing' ? Math.min(byMs, (task.heldUntilMs ?? 0) - state.config.actionTimeoutMs) : byMs;
}

export function rollBackLate(state: State, leadership: Underway): Leadership {
  return undo(state, leadership, { kind: 'successorLate', timeoutMs: state.config.switchoverTimeoutMs });
}

/**
 * Rolls back because the virtual addresses, which clients follow, are still on the old master's host. The promoted
 * successor has accepted no writes: it stays fenced until the group state names it as master.
 */
export function rollBackUnreleased(state: State, leadership: Underway): Leadership {
  return undo(state, leadership, { kind: 'addressStays', reason: state.virtualAddress.problem });
}

/** Rolls back because the master went down or an action failed. */
export function rollBack(state: State, leadership: Underway, event: { abortCause: AbortCause }): Leadership {
  return undo(state, leadership, event.abortCause);
}

/** Restores the old master. It may already have been demoted, so it is promoted first. */
function undo(state: State, leadership: Underway, abortCause: AbortCause): Leadership {
  const { task } = leadership;
  if (task.kind !== 'switchover') return leadership;
  emitEvent(state, { kind: 'switchoverRolledBack', server: task.target, abortCause });
  emitPromote(state, task.former);
  const back: Task = { kind: 'rollback', master: task.former, abortCause, request: task.request };
  return proceed(state, leadership, 'reverting', { task: back });
}

/** Records that the old master has its role back. */
export function onRolledBack(state: State, leadership: Underway): Underway {
  const { task } = leadership;
  if (task.kind !== 'rollback') return leadership;
  const groupState = nextGroupState(state, leadership.epoch, { phase: 'stable', master: task.master, target: null });
  return proceedWriting(state, leadership, 'committing', groupState);
}

/**
 * The old master did not confirm the rollback. Retries, or promotes another server if it can no longer accept writes.
 * The rollback counts as complete if the server's local monitor is absent but it is still a master, or if it is suspended
 * and cannot be replaced. A stale report proves nothing, because the previous leader may have demoted the server since.
 */
export function onRollbackFailed(state: State, leadership: Underway): Underway | Idle {
  const { task } = leadership;
  const former = masterAfter(task);
  const isUnchanged = !isAttended(state, former) && canServe(state, former) && hasFreshReport(state, former);
  if (isUnchanged || strandedMaster(state) === former) return onRolledBack(state, leadership);
  if (task.kind === 'rollback' && !isOutOfLease(state, task.master)) return retryRollback(state, leadership, task);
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

type Return = Extract<Task, { kind: 'rollback' }>;

/** Maximum rollback attempts. With a slow disk, the old master has its role back long before it confirms. */
const MAX_ROLLBACK_ATTEMPTS = 3;

function retryRollback(state: State, leadership: Underway, task: Return): Underway | Idle {
  const failures = (task.failures ?? 0) + 1;
  // If the quorum considers the master down, another attempt would only delay its replacement.
  if (failures >= MAX_ROLLBACK_ATTEMPTS || state.isOdown) return leaveToElection(state, leadership, task);
  emitPromote(state, task.master);
  return { ...leadership, task: { ...task, failures } };
}

/**
 * The old master may only be slow, and still accept writes under its lease. The next leader confirms it as master, or
 * waits until the lease has expired.
 */
function leaveToElection(state: State, leadership: Underway, { master }: Return): Idle {
  emitEvent(state, { kind: 'rollbackFailed', epoch: leadership.epoch, former: master });
  endRequests(state, { kind: 'rollbackTimeout', master });
  if (!healthOf(state, master).isDown) backOffAfterFailure(state, state.periods.retryMs);
  return { state: 'idle' };
}

/** Longer than a switchover may take, but finite, so that writers do not block forever if the leader dies. */
function holdMs(state: State): number {
  const { groupState } = state.record;
  const actionMs = groupState === null ? state.config.actionTimeoutMs : actionTimeoutMs(state, groupState.master);
  return state.config.switchoverTimeoutMs + 4 * actionMs;
}
