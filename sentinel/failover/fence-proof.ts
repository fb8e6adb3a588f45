// Holds a promotion back until the lost master is known to have stopped, where the end of its lease does not show that:
// its watchdog is disarmed, or the operator has set up power fencing, which also covers a suspended host. The proof is
// the word of its local monitor, or a host that is powered off.

import { localMonitorOf } from '../kernel/index.js';
import { masterNotStopped } from '../detection/force.js';
import { isDisarmed } from '../lease/disarm.js';
import { isFenceReported } from '../detection/witnesses.js';
import { isPresent } from '../members/members.js';
import { leaderTimeoutMs, backOffAfterFailure } from '../members/pace.js';
import type { ServerId } from '../model/ids.js';
import type { AbortCause } from '../model/outcome.js';
import { isRuleOn } from '../model/switchable-rules.js';
import type { Idle, Underway } from '../state/leadership.js';
import { emit, emitEvent, type State } from '../state/state.js';
import { endRequests } from './request-replies.js';
import { masterAfter, proceed, proceedPromoting } from './underway.js';

/** Whether this failover must wait until the lost master is fenced. With `--force`, the operator vouches for that. */
export function needsFenceProof(state: State, leadership: Underway): boolean {
  const { task, epoch } = leadership;
  const hasPowerFence = state.config.hasPowerFence === true && isRuleOn(state.config, 'power-fence');
  if (!hasPowerFence && !isDisarmed(state)) return false;
  if (task.kind !== 'failover' || task.isForced === true) return false;
  return lostMaster(state, leadership) !== task.target && !isFenceReported(state, epoch);
}

/** The deadline for confirming the fence. A reachable local monitor gets longer, to avoid a needless power-off. */
export function confirmByMs(state: State, leadership: Underway): number {
  const localMonitor = localMonitorOf(state, lostMaster(state, leadership));
  const isHeard = localMonitor !== null && isPresent(state, localMonitor);
  return leadership.sinceMs + leaderTimeoutMs(state) + (isHeard ? state.periods.livenessMs : 0);
}

/** Powers the host off. Without a power fence the plan stays in the group state, and the next leader tries again. */
export function onFenceUnconfirmed(state: State, leadership: Underway): Underway | Idle {
  const server = lostMaster(state, leadership);
  if (state.config.hasPowerFence !== true) {
    endRequests(state, masterNotStopped(state, server));
    backOffAfterFailure(state, state.periods.retryMs);
    return { state: 'idle' };
  }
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
