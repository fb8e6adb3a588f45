// The steps from a recorded plan to a writable master: promote, retry, record the result and unfence.

import { soleVoterOf, kernel, serversOf } from '../kernel/index.js';
import {
  isExecuting,
  type Leadership,
  type Task,
  type Idle,
  type Leading,
  type Underway,
  type Failover,
  type Switchover,
} from '../state/leadership.js';
import { rollBack } from './switchover.js';
import { needsFenceProof } from './fence-proof.js';
import { begin } from './after-election.js';
import { noteSuccess, backOffAfterFailure } from '../members/pace.js';
import type { ServerId } from '../model/ids.js';
import type { AbortCause } from '../model/outcome.js';
import { furthest, sharedLineage } from '../model/position.js';
import type { Position } from '../model/report.js';
import { finishRequests } from './request-replies.js';
import { emit, emitEvent, type State } from '../state/state.js';
import { leasableMaster, noteFailedFailover } from '../detection/busy-master.js';
import { chooseSuccessor, isSeenPromoted } from '../detection/successor.js';
import { proceed, proceedPromoting, commit, giveUp } from './underway.js';
import { healthOf, positionOf } from '../state/server-health.js';
import { maybeReportLoss } from '../detection/high-water-mark.js';
import { probeNow, withKnownAncestors } from '../detection/probe.js';
import type { FailoverSummary } from '../model/event.js';
import { neededWitnesses } from '../detection/witnesses.js';
import { wantedSoleVoter } from '../members/fixed-master.js';

/** Maximum promotion attempts per server, as long as it is not down. */
const TRIES = 2;

/** Executes the plan once a majority has it on disk. */
export function afterRecording(state: State, leadership: Underway): Leadership {
  if (isExecuting(leadership, 'failover'))
    return needsFenceProof(state, leadership)
      ? proceed(state, leadership, 'confirming')
      : proceedPromoting(state, leadership);
  const { task } = leadership;
  if (task.kind !== 'update') return proceed(state, leadership, 'preparing');
  return task.decided === undefined ? finish(state, leadership) : commit(state, leadership, task.decided);
}

type Promoting = Underway<Failover | Switchover>;

/** Records the successor as master. */
export function onPromoted(state: State, leadership: Promoting, event: { position: Position | null }): Underway {
  const { task } = leadership;
  const { target, order = serversOf(state) } = task;
  emitEvent(state, { kind: 'serverPromoted', server: target });
  const position = withKnownAncestors(state, event.position);
  // PostgreSQL drops a partial record when it is promoted, so the earlier position counts too.
  const before = positionOf(state, target);
  const isSame = before !== null && position !== null && sharedLineage(before, position) !== null;
  if (task.kind === 'failover') {
    includeSource(state, task.source);
    maybeReportLoss(state, target, [position, isSame ? before : null]);
  }
  emitEvent(state, { kind: 'reconfigurationStarted', server: target });
  // A leader that resumes a promotion does not know whether its predecessor named a source.
  const mayHaveFetched = task.kind === 'failover' && (task.source !== undefined || task.cause === 'resumed');
  const firstPosition = mayHaveFetched ? (position ?? undefined) : undefined;
  const settling = commit(state, leadership, { master: target, order, firstPosition });
  kernel.annotate(state, { highWaterMark: position });
  state.votedHighWaterMark = null;
  return settling;
}

/** A replica may have writes beyond the high-water mark. Those that the successor could not fetch are a loss too. */
function includeSource(state: State, source: ServerId | undefined): void {
  if (source === undefined) return;
  const known = state.votedHighWaterMark?.highWaterMark ?? state.record.highWaterMark;
  state.votedHighWaterMark = { highWaterMark: furthest(known, positionOf(state, source)) };
}

/**
 * Retries the same server once, then tries the next; a switchover is rolled back instead. A promotion that timed out
 * has succeeded if the server now reports the master role, since it may already accept writes.
 */
export function onPromotionFailed(state: State, leadership: Promoting, event: { abortCause: AbortCause }): Leadership {
  const { task } = leadership;
  const seen = healthOf(state, task.target).report;
  // A former master reports that role without having consulted any witness.
  const isPromoted = isSeenPromoted(state, task.target) && neededWitnesses(state) === 0;
  if (seen !== null && isPromoted) return onPromoted(state, leadership, seen);
  if (task.kind !== 'failover') return rollBack(state, { ...leadership, task }, event);
  const tried = [...task.tried, task.target];
  const isWorthAnother = tried.filter((server) => server === task.target).length < TRIES;
  if (isWorthAnother && !healthOf(state, task.target).isDown)
    return proceedPromoting(state, { ...leadership, task: { ...task, tried } });
  return promoteNext(state, leadership, { ...task, tried });
}

/**
 * Once the new master is committed, waits until it accepts writes. A fixed master first gets the sole vote, because the
 * other host may be shut down as soon as the request is answered.
 */
export function awaitActivation(state: State, leadership: Underway): Underway {
  const soleVoter = wantedSoleVoter(state);
  if (soleVoter === undefined || soleVoterOf(state) !== undefined) return proceed(state, leadership, 'activating');
  return commit(state, leadership, { soleVoter });
}

/** Reports the task's completion, replies to its requests and returns to `leading`. */
export function finish(state: State, leadership: Underway): Leading {
  const { task } = leadership;
  const cause = task.request === null ? 'auto-switchover' : 'switchover';
  if (task.kind === 'switchover') reportEnd(state, leadership, { cause, outcome: 'done' });
  if (task.kind === 'failover') reportEnd(state, leadership, { cause: task.cause, outcome: 'done' });
  if (task.kind === 'rollback') reportEnd(state, leadership, { cause: 'switchover', outcome: 'rolled-back' });
  // A failed automatic switchover is retried with backoff.
  if (task.kind === 'rollback' && task.request === null) backOffAfterFailure(state, state.periods.retryMs);
  else noteSuccess(state);
  releaseWriters(state, task);
  finishRequests(state, task);
  probeNow(state);
  return { state: 'leading', epoch: leadership.epoch, sinceMs: state.now };
}

function promoteNext(state: State, leadership: Underway, task: Failover): Underway | Idle {
  const target = task.isForced === true ? null : chooseSuccessor(state, task.tried);
  if (target !== null) return begin(state, leadership, { ...task, target });
  noteFailedFailover(state);
  const [former, abortCause] = [leasableMaster(state), { kind: 'notPromoted', server: task.target } as const];
  if (former !== null)
    return begin(state, leadership, { kind: 'rollback', target: former, abortCause, request: task.request });
  emitEvent(state, { kind: 'promotionFailed', server: task.target });
  return giveUp(state, { kind: 'promotionFailed', server: task.target });
}

/** Releases the writes held on the old master, now that clients can discover the current one. */
function releaseWriters(state: State, task: Task): void {
  if (task.kind === 'rollback') emit(state, { kind: 'resume', server: task.target, disconnectsClients: false });
  if (task.kind === 'switchover') emit(state, { kind: 'resume', server: task.former, disconnectsClients: true });
}

function reportEnd(state: State, leadership: Underway, end: Omit<FailoverSummary, 'phases'>): void {
  const phases = [...leadership.trail, { phase: leadership.state, durationMs: state.now - leadership.sinceMs }];
  emitEvent(state, { kind: 'failoverEnded', epoch: leadership.epoch, failover: { ...end, phases } });
}
