import type { MonitorId, ServerId } from '../model/ids.js';
import type { Failure, Pause, PauseNotice, GroupState } from '../model/group-state.js';
import { isRuleOn } from '../model/switchable-rules.js';
import { save, type State } from './state.js';

/**
 * The pause of automatic failovers that is in force; null if there is none, or if it has ended.
 *
 * No time of day decides that. A monitor counts from the moment when it learns of the pause, and goes on from its disk
 * after a restart. So no count is too high, and each monitor takes the highest that it hears.
 */
export function currentPause(state: State): Pause | null {
  return pauseLeftMs(state) > 0 ? (state.record.groupState?.pause ?? null) : null;
}

/** For how much longer the pause lasts; 0 without one. */
export function pauseLeftMs(state: State): number {
  const pause = state.record.groupState?.pause ?? null;
  if (pause === null) return 0;
  return isRuleOn(state.config, 'counted-pause')
    ? pause.forMs - pausedMs(state)
    : pause.untilUnixMs - state.now - state.unixOffsetMs;
}

/** How much of the pause in the group state is over; 0 without one. */
export function pausedMs({ record: { groupState }, now, pauseBeganMs }: State): number {
  return Math.min(groupState?.pause?.forMs ?? 0, Math.floor(now - pauseBeganMs));
}

/** A peer with the same group state says how much of the pause is over. */
export function onPeerPaused(state: State, overMs: number): void {
  if (overMs > pausedMs(state)) state.pauseBeganMs = state.now - overMs;
}

/** Begins to count if the group state that is about to be stored has a new pause. */
export function noteNewPause(state: State, { pause }: GroupState): void {
  const before = state.record.groupState?.pause;
  if (pause?.untilUnixMs === before?.untilUnixMs && pause?.forMs === before?.forMs) return;
  state.pauseBeganMs = state.now;
  state.record = { ...state.record, pausedMs: 0 };
}

/** A restart of all monitors lengthens a pause by this at most, besides the time for which they are stopped. In ms. */
const SAVE_MS = 10_000;

/** Saves the count from time to time, and at the end: a pause that is over must not begin again after a restart. */
export function maybeSavePause(state: State): void {
  const overMs = pausedMs(state);
  const unsavedMs = overMs - (state.record.pausedMs ?? 0);
  if (unsavedMs >= SAVE_MS || (unsavedMs > 0 && pauseLeftMs(state) === 0)) save(state, { pausedMs: overMs });
}

/** Up to this difference all monitors show the planned end of a pause, and so the same text. In ms. */
const SHOWN_EXACT_MS = 60_000;

/** The pause that is in force, with its end by the clock of this host. */
export function pauseNotice(state: State): PauseNotice | null {
  const pause = currentPause(state);
  if (pause === null) return null;
  const endUnixMs = Math.round(state.now + state.unixOffsetMs + pauseLeftMs(state));
  const isAsPlanned = Math.abs(endUnixMs - pause.untilUnixMs) < SHOWN_EXACT_MS;
  return { untilUnixMs: isAsPlanned ? pause.untilUnixMs : endUnixMs, reason: pause.reason };
}

/** The record of the preferred master if it was replaced and waits for an operator; otherwise null. */
export function currentFailure({ config, record: { groupState } }: State): Failure | null {
  if (config.rejoin !== 'manual' || groupState?.failed === undefined || !isRuleOn(config, 'failed-stays-out'))
    return null;
  return [groupState.master, groupState.target].includes(groupState.failed.server) ? null : groupState.failed;
}

/** The server of that record. */
export function failedServer(state: State): ServerId | null {
  return currentFailure(state)?.server ?? null;
}

/** Whether an operator is about to restart the host of the monitor, as far as it has said. */
export function isDrained(state: State, monitor: MonitorId): boolean {
  return monitor === state.config.self ? state.isDrained : state.peers.get(monitor)?.heartbeat?.isDrained === true;
}
