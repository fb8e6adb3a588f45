// Power fencing: a failover promotes only once the lost master's local monitor has confirmed the fence, or the leader
// has powered off its host. This also covers a suspended host, which no lease can stop.

import { isFenceReported } from '../detection/witnesses.js';
import { isPresent, localMonitorOf } from '../members/members.js';
import { leaderTimeoutMs, backOffAfterFailure } from '../members/pace.js';
import type { ServerId } from '../model/ids.js';
import type { AbortCause } from '../model/outcome.js';
import { isRuleOn } from '../model/switchable-rules.js';
import type { Idle, Underway } from '../state/leadership.js';
import { emit, emitEvent, type State } from '../state/state.js';
import { endRequests } from './request-replies.js';
import { masterAfter, proceed, proceedPromoting } from './underway.js';

/** Whether this failover must wait until the lost master is fenced. With `--force`, the operator vouches for that. */
export function needsPowerFence(state: State, leadership: Underway): boolean {
  const { task, epoch } = leadership;
  if (state.config.hasPowerFence !== true || !isRuleOn(state.config, 'power-fence')) return false;
  if (task.kind !== 'failover' || task.isForced === true) return false;
  return lostMaster(state, leadership) !== task.target && !isFenceReported(state, epoch);
}

/** The deadline for confirming the fence. A reachable local monitor gets longer, to avoid a needless power-off. */
export function confirmByMs(state: State, leadership: Underway): number {
  const localMonitor = localMonitorOf(state, lostMaster(state, leadership));
  const isHeard = localMonitor !== null && isPresent(state, localMonitor);
  return leadership.sinceMs + leaderTimeoutMs(state) + (isHeard ? state.periods.livenessMs : 0);
}

/** Called when the fence was not confirmed in time. */
export function powerOff(state: State, leadership: Underway): Underway {
  const server = lostMaster(state, leadership);
  emitEvent(state, { kind: 'powerFenceStarted', server });
  emit(state, { kind: 'powerOff', server });
  return proceed(state, leadership, 'fencing');
}

export function onPoweredOff(state: State, leadership: Underway): Underway {
  emitEvent(state, { kind: 'powerFenceDone', server: lostMaster(state, leadership) });
  return proceedPromoting(state, leadership, masterAfter(leadership.task));
}

/** The plan stays in the group state, so the next leader tries again. */
export function onPowerFenceFailed(
  state: State,
  leadership: Underway,
  { abortCause }: { abortCause: AbortCause },
): Idle {
  const failure = { server: lostMaster(state, leadership), target: masterAfter(leadership.task), abortCause };
  emitEvent(state, { kind: 'powerFenceFailed', ...failure });
  endRequests(state, { kind: 'powerFenceFailed', ...failure });
  backOffAfterFailure(state, state.periods.retryMs);
  return { state: 'idle' };
}

function lostMaster(state: State, { task }: Underway): ServerId {
  return state.record.groupState?.master ?? masterAfter(task);
}
