// Switchover and its rollback:
// 1. The successor proves that it is streaming. After a full sync, the first data may take a second to arrive.
// 2. Writes on the master are held.
// 3. The successor catches up to the held position.
// 4. The master is demoted, then the successor is promoted.
// Every step before the demotion is reversible. After it the old master accepts no writes, so the successor has every
// acknowledged write.

import { reachIn, type Position } from '../model/position.js';
import type { AbortCause } from '../model/request.js';
import { guardedServer } from '../kernel/index.js';
import type { Idle, Rollback, Switchover, Underway } from '../state/leadership.js';
import { emit, emitEvent, healthOf, reportSince, type State } from '../state/state.js';
import { isAttended } from '../members/members.js';
import { actionTimeoutMs, catchUpMs } from '../links/pace.js';
import { hasFreshReport } from '../detection/verdict.js';
import { canServe, chooseSuccessor } from '../successor/successor.js';
import { strandedMaster } from '../master/abandonment.js';
import { isFencedHere } from '../fencing/guard.js';
import { begin, lostMasterTask } from './tasks.js';
import { commit, emitPromote, giveUp, proceed, proceedPromoting, stepDown } from './underway.js';

export type SwitchingOver = Underway<Switchover>;

/** Records the master's position, from its first report in this state. */
export function maybeMark(state: State, leadership: SwitchingOver): SwitchingOver {
  const { task, sinceMs } = leadership;
  const report = (task.mark ?? null) === null ? reportSince(state, task.former, sinceMs) : null;
  return report === null ? leadership : { ...leadership, task: { ...task, mark: report.position } };
}

/** Whether the successor has reported in this state that it holds everything up to the mark. */
export function hasReachedMark(state: State, { task: { target, mark }, sinceMs }: SwitchingOver): boolean {
  const report = reportSince(state, target, sinceMs);
  if (report === null || mark === undefined) return false;
  if (mark === null || report.position === null) return report.upstream?.isLinked === true;
  return (reachIn(mark, report.position) ?? -1) >= mark.offset;
}

/** Holds the master's writes. The hold outlasts a switchover, but expires, so that writers go on if the leader dies. */
export function hold(state: State, leadership: SwitchingOver): Underway {
  const { task } = leadership;
  const timeoutMs = state.config.switchoverTimeoutMs + 4 * actionTimeoutMs(state, task.former);
  emit(state, { kind: 'hold', server: task.former, timeoutMs });
  return proceed(state, leadership, 'holding', { ...task, heldUntilMs: state.now + timeoutMs });
}

/** `position` is the master's final position. */
export function onHeld(state: State, leadership: SwitchingOver, event: { position: Position | null }): Underway {
  healthOf(state, leadership.task.target).nextProbeAtMs = state.now;
  return proceed(state, leadership, 'synchronizing', { ...leadership.task, mark: event.position });
}

/** Makes the master a replica of its successor. From here on, a rollback needs another promotion. */
export function demote(state: State, leadership: SwitchingOver): Underway {
  emit(state, { kind: 'follow', server: leadership.task.former, master: leadership.task.target, keepsClients: true });
  return proceed(state, leadership, 'demoting');
}

/** Promotes the successor, unless the old master may have accepted writes between its hold and its demotion. */
export function onDemoted(state: State, leadership: SwitchingOver, event: { position: Position | null }): Underway {
  const { mark, heldUntilMs = 0 } = leadership.task;
  const isUnchanged = event.position !== null && event.position.offset === mark?.offset;
  return isUnchanged || state.now < heldUntilMs ? proceedPromoting(state, leadership) : rollBackLate(state, leadership);
}

/** The deadline for the successor to catch up. The demotion must still fit into the hold. */
export function catchUpByMs(state: State, { state: phase, task, sinceMs }: SwitchingOver): number {
  const byMs = sinceMs + catchUpMs(state, task.former, task.target);
  return phase === 'synchronizing' ? Math.min(byMs, (task.heldUntilMs ?? 0) - state.config.actionTimeoutMs) : byMs;
}

export function rollBackLate(state: State, leadership: SwitchingOver): Underway {
  const abortCause = { kind: 'successorLate', timeoutMs: state.config.switchoverTimeoutMs } as const;
  return rollBack(state, leadership, { abortCause });
}

/** Restores the old master. It may already have been demoted, so it is promoted first. */
export function rollBack(state: State, leadership: SwitchingOver, event: { abortCause: AbortCause }): Underway {
  const [{ former, target, request }, { abortCause }] = [leadership.task, event];
  emitEvent(state, { kind: 'switchoverRolledBack', server: target, abortCause });
  emitPromote(state, former);
  return proceed(state, leadership, 'reverting', { kind: 'rollback', target: former, abortCause, request });
}

/** Records that the old master has its role back. */
export function onRolledBack(state: State, leadership: Underway<Rollback>): Underway {
  return commit(state, leadership, { master: leadership.task.target });
}

/**
 * The old master did not confirm the rollback. Retries, or promotes another server if it can no longer accept writes.
 * The rollback counts as complete if the server's local monitor is absent but it is still a master, or if it is suspended
 * and cannot be replaced. A stale report proves nothing, because the previous leader may have demoted the server since.
 */
export function onRollbackFailed(state: State, leadership: Underway<Rollback>): Underway | Idle {
  const { target: former, request } = leadership.task;
  const isUnchanged = !isAttended(state, former) && canServe(state, former) && hasFreshReport(state, former);
  if (isUnchanged || strandedMaster(state) === former) return onRolledBack(state, leadership);
  // A lease of this epoch may still run. Only its holder knows that it does not; another leader needs an election.
  if (guardedServer(state) !== former || !isFencedHere(state)) return retryRollback(state, leadership);
  const target = chooseSuccessor(state, []);
  if (target !== null) return begin(state, leadership, { ...lostMasterTask(target, request), cause: 'resumed' });
  emitEvent(state, { kind: 'noSuccessor' });
  return giveUp(state, { kind: 'noReplicaLeft' });
}

/** Maximum rollback attempts. With a slow disk, the old master has its role back long before it confirms. */
const MAX_ROLLBACK_ATTEMPTS = 3;

/**
 * If the quorum considers the master down, another attempt would only delay its replacement. It may only be slow, and
 * still accept writes under its lease. The next leader confirms it as master, or waits until the lease has expired.
 */
function retryRollback(state: State, leadership: Underway<Rollback>): Underway | Idle {
  const { task, epoch } = leadership;
  const failures = (task.failures ?? 0) + 1;
  if (failures < MAX_ROLLBACK_ATTEMPTS && !state.isOdown) {
    emitPromote(state, task.target);
    return { ...leadership, task: { ...task, failures } };
  }
  emitEvent(state, { kind: 'rollbackFailed', epoch, former: task.target });
  const outcome = { kind: 'rollbackTimeout', master: task.target } as const;
  return healthOf(state, task.target).isDown ? stepDown(state, outcome) : giveUp(state, outcome);
}
