// Holds a promotion back until the lost master is known to have stopped, where the end of its lease does not show that:
// its watchdog is disarmed, or the operator has set up power fencing, which also covers a suspended host. The proof is
// the word of its local monitor, or a host that is powered off.

import { isAttended } from '../members/members.js';
import { masterNotStopped } from '../detection/force.js';
import { isDisarmed } from '../lease/disarm.js';
import { isFenceReported } from '../detection/witnesses.js';
import { leaderTimeoutMs } from '../members/pace.js';
import type { ServerId } from '../model/ids.js';
import type { AbortCause } from '../model/outcome.js';
import { isRuleOn } from '../model/switchable-rules.js';
import type { Idle, Underway, Failover } from '../state/leadership.js';
import { emit, emitEvent, type State } from '../state/state.js';
import { proceed, proceedPromoting, giveUp } from './underway.js';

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
