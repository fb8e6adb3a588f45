// The steps from a recorded plan to a writable master: promote, retry, record the result and unfence.
//
// The promotion waits for a proof of the fence where the end of the lease is none: the watchdog is disarmed, or the
// operator has set up power fencing. The proof is the word of the local monitor, or a host that is powered off.

import { isRuleOn } from '../model/config.js';
import type { FailoverSummary } from '../model/event.js';
import type { ServerId } from '../model/ids.js';
import { furthest, sharedLineage, type Position } from '../model/position.js';
import type { AbortCause } from '../model/request.js';
import { kernel, serversOf, soleVoterOf } from '../kernel/index.js';
import { isExecuting } from '../state/leadership.js';
import type { Failover, Idle, Leadership, Leading, Switchover, Task, Underway } from '../state/leadership.js';
import { emit, emitEvent, healthOf, positionOf, type State } from '../state/state.js';
import { isAttended, wantedSoleVoter } from '../members/members.js';
import { backOffAfterFailure, leaderTimeoutMs } from '../links/pace.js';
import { isDisarmed } from '../lease/disarm.js';
import { isFenceReported, neededWitnesses } from '../synchronous/witnesses.js';
import { masterNotStopped } from '../successor/force.js';
import { chooseSuccessor, isSeenPromoted, markForSuccessor } from '../successor/successor.js';
import { reportLoss } from '../data/high-water-mark.js';
import { leasableMaster, noteFailedFailover } from '../master/abandonment.js';
import { probeNow, withKnownAncestors } from '../probes/probe.js';
import { rollBack } from './switchover.js';
import { begin } from './tasks.js';
import { commit, endRequests, giveUp, outcomeOf, proceed, proceedPromoting } from './underway.js';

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
    // A replica may have writes beyond the high-water mark. Those that the successor could not fetch are a loss too.
    const known = markForSuccessor(state, state.votedHighWaterMark?.highWaterMark ?? state.record.highWaterMark);
    const mark = furthest(known, task.source === undefined ? null : positionOf(state, task.source));
    reportLoss(state, target, [position, isSame ? before : null], mark);
  }
  emitEvent(state, { kind: 'reconfigurationStarted', server: target });
  const settling = commit(state, leadership, { master: target, order, firstPosition: position ?? undefined });
  kernel.annotate(state, { highWaterMark: position });
  state.votedHighWaterMark = null;
  return settling;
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
  else state.pace.failures = 0;
  releaseWriters(state, task);
  endRequests(state, outcomeOf(state, task));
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

type FailingOver = Underway<Failover>;

/** Whether this failover must wait until the lost master is fenced. With `--force`, the operator vouches for that. */
export function needsFenceProof(state: State, leadership: FailingOver): boolean {
  const { task, epoch } = leadership;
  const hasPowerFence = state.config.hasPowerFence === true && isRuleOn(state.config, 'power-fence');
  if ((!hasPowerFence && !isDisarmed(state)) || task.isForced === true) return false;
  return lostMaster(state, leadership) !== task.target && !isFenceReported(state, epoch);
}

/** The deadline for confirming the fence. A reachable local monitor gets longer, to avoid a needless power-off. */
export function confirmByMs(state: State, leadership: FailingOver): number {
  const isHeard = isAttended(state, lostMaster(state, leadership));
  return leadership.sinceMs + leaderTimeoutMs(state) + (isHeard ? state.periods.livenessMs : 0);
}

/** Powers the host off, if there is a power fence. */
export function onFenceUnconfirmed(state: State, leadership: FailingOver): Underway | Idle {
  const server = lostMaster(state, leadership);
  if (state.config.hasPowerFence !== true) return giveUp(state, masterNotStopped(state, server));
  emitEvent(state, { kind: 'powerFenceStarted', server });
  emit(state, { kind: 'powerOff', server });
  return proceed(state, leadership, 'fencing');
}

export function onPoweredOff(state: State, leadership: FailingOver): Underway {
  emitEvent(state, { kind: 'powerFenceDone', server: lostMaster(state, leadership) });
  return proceedPromoting(state, leadership);
}

export function onPowerFenceFailed(state: State, leadership: FailingOver, event: { abortCause: AbortCause }): Idle {
  const servers = { server: lostMaster(state, leadership), target: leadership.task.target };
  const failure = { kind: 'powerFenceFailed', ...servers, abortCause: event.abortCause } as const;
  emitEvent(state, failure);
  return giveUp(state, failure);
}

function lostMaster(state: State, { task }: FailingOver): ServerId {
  return state.record.groupState?.master ?? task.target;
}
