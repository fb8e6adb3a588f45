import { currentPause } from '../state/pause.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';
import { hasLostData } from './lost-data.js';

/** Whether the master is down, and may still come back. One that is back without its data would empty the replicas. */
export function isLossUnconfirmed(state: State): boolean {
  const { config, isOdown, toldOdownAtMs, now, record } = state;
  if (!isOdown || record.table === null || now >= toldOdownAtMs + (config.confirmDelayMs ?? 0)) return false;
  return !hasLostData(state, healthOf(state, record.table.master));
}

/** Whether a lost master is replaced now without an operator. */
export function isFailoverAllowed(state: State): boolean {
  return currentPause(state) === null && !isLossUnconfirmed(state);
}
