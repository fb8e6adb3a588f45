// A master without an armed watchdog: one that ran before its group was formed, one whose monitors are stopped on
// purpose, or one whose operator has switched the watchdog off. The group state records that first, and no leader then
// replaces the master unless it is known to have stopped (leader/promotion.ts).

import { isRuleOn } from '../model/config.js';
import { isAtRest, type Amendment } from '../model/group-state.js';
import type { ServerId } from '../model/ids.js';
import { localMaster, mayDisarm } from '../kernel/index.js';
import type { Amendments } from '../state/leadership.js';
import { healthOf, type State } from '../state/state.js';
import { currentPause } from '../maintenance/restrictions.js';
import { masterMonitor } from '../members/members.js';
import { isHeard } from '../members/presence.js';
import { holdsLease } from './lease.js';

/** Whether the end of the master's lease does not show that it has stopped. */
export function isDisarmed({ record, config }: State): boolean {
  return record.groupState?.isDisarmed === true && isRuleOn(config, 'disarmed-master-stays');
}

/** Whether nothing could show that the master has stopped: no watchdog, no power fence, and no word from its monitor. */
export function isUnstoppable(state: State): boolean {
  return isDisarmed(state) && state.config.hasPowerFence !== true && !isHeard(state, masterMonitor(state));
}

/** For the first group state. A fenced master accepts writes only after its local monitor has armed the watchdog. */
export function firstDisarm(state: State, master: ServerId): Amendment {
  return healthOf(state, master).report?.isFenced === true ? {} : { isDisarmed: true };
}

/** Whether the local master cannot be unfenced until a majority has stored that it has no watchdog. */
export function awaitsDisarm(state: State): boolean {
  return state.config.isWatchdogOff === true && !mayDisarm(state);
}

/** The amendment that the master's local monitor must make next, or null. */
export function disarmStep(state: State): Amendments | null {
  const { groupState } = state.record;
  if (groupState === null || !isAtRest(groupState) || localMaster(state) === null) return null;
  if (wantsDisarm(state)) return mayDisarm(state) ? null : { proposed: { isDisarmed: true } };
  const isArmed = state.fence.watchdog === 'armed' && state.fence.state === 'unfenced' && holdsLease(state);
  return isArmed && groupState.isDisarmed === true ? { proposed: { isDisarmed: undefined } } : null;
}

/**
 * Whether a monitor that is stopping has nothing to wait for. During a pause, the master's monitor records that the
 * master goes on without it, and needs the other monitors for that if they are all stopped at once.
 */
export function isReadyToStop(state: State): boolean {
  const { groupState } = state.record;
  if (groupState === null || currentPause(state) === null) return true;
  if (localMaster(state) !== null) return state.fence.watchdog === 'disarmed' || !holdsLease(state);
  return state.durable.groupState?.isDisarmed === true || state.promises.given?.isRenewed !== true;
}

/** An operator who stops the master's monitor during a pause means the master to go on. */
export function wantsDisarm(state: State): boolean {
  return state.config.isWatchdogOff === true || (state.isStopping && currentPause(state) !== null);
}
