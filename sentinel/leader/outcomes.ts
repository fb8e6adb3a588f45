// The outcome of the request that a leader executes: its result, or its conflict with the group state.

import { healthOf } from '../state/servers.js';
import { clamp } from '../model/config.js';
import { send, localMaster } from '../kernel/index.js';
import type { Task } from '../state/leadership.js';
import type { MonitorId } from '../model/ids.js';
import { membershipOf } from '../members/membership.js';
import { agreementMs } from '../links/pace.js';
import type { Outcome } from '../model/outcome.js';
import { currentRestore, restoreConflict } from '../maintenance/restore.js';
import { emit, isUnderway, type State } from '../state/state.js';
import { impossibleLevel } from '../members/feature-level.js';
import { isAtRest, type Value } from '../model/group-state.js';
import { mayRollBack } from '../data/rollback-witnesses.js';
import type { Change } from '../model/request.js';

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

/** Re-evaluates the requests after `waitMs`, when the voters' promises have expired. */
export function postponeRequests(state: State, waitMs: number): void {
  for (const request of state.requests.values()) {
    if (isUnderway(request)) request.evaluateAfterMs = state.now + waitMs;
  }
}

export function finishRequests(state: State, task: Task): void {
  endRequests(state, outcomeOf(state, task));
}

function outcomeOf(state: State, task: Task): Outcome {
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
