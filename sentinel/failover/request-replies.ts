// Replies to operator requests, directly or through the monitor that forwarded them.

import { clamp } from '../model/config.js';
import { send } from '../kernel/index.js';
import type { Task } from '../state/leadership.js';
import type { MonitorId } from '../model/ids.js';
import { membershipOf } from '../members/membership.js';
import { agreementMs } from '../members/pace.js';
import type { Outcome } from '../model/outcome.js';
import { currentRestore } from '../state/restore.js';
import { healthOf } from '../state/server-health.js';
import { emit, isUnderway, type State } from '../state/state.js';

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
