// Operator controls that restrict failover: pauses, manual rejoin and drained hosts.

import { startTimer } from '../state/timers.js';
import { kernel } from '../kernel/index.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import type { Failure, Pause, PauseNotice, GroupState } from '../model/group-state.js';
import type { Outcome } from '../model/outcome.js';
import type { Change } from '../model/request.js';
import { isRuleOn } from '../model/switchable-rules.js';
import type { State } from '../state/state.js';

/**
 * The active pause, if any. Wall clocks play no part: each monitor counts from when it learned of the pause, and
 * resumes from its persisted count after a restart. No count can be too high, so each adopts the highest that it
 * receives.
 */
export function currentPause(state: State): Pause | null {
  return pauseLeftMs(state) > 0 ? (state.record.groupState?.pause ?? null) : null;
}

/**
 * The outcome of a request that leaves the pause as it is; otherwise null. A late request for one removal of the group
 * must not affect the pause of a later one, nor end that of an operator.
 */
export function unchangedPause(state: State, change: Change): Outcome | null {
  if (change.kind !== 'pause') return null;
  const pause = currentPause(state);
  const stays =
    change.pause === null
      ? pause === null || (change.revision !== undefined && change.revision !== pause.revision)
      : (pause?.revision ?? 0) > (change.pause.revision ?? Number.POSITIVE_INFINITY);
  return stays ? { kind: 'pauseSet', pause } : null;
}

/** For how much longer the pause lasts; 0 without one. */
export function pauseLeftMs(state: State): number {
  const pause = state.record.groupState?.pause ?? null;
  if (pause === null) return 0;
  return isRuleOn(state.config, 'counted-pause')
    ? pause.forMs - pausedMs(state)
    : pause.untilUnixMs - state.now - state.unixOffsetMs;
}

/** The elapsed part of the pause; 0 without one. */
export function pausedMs({ record: { groupState }, now, pauseBeganMs }: State): number {
  return Math.min(groupState?.pause?.forMs ?? 0, Math.floor(now - pauseBeganMs));
}

/** Adopts the elapsed time from a peer with the same group state, if it is higher. */
export function onPeerPaused(state: State, overMs: number): void {
  if (overMs > pausedMs(state)) state.pauseBeganMs = state.now - overMs;
}

/** Whether `next` has another pause than the stored group state, or none. Its count then starts again. */
export function isNewPause({ record: { groupState } }: State, { pause }: GroupState): boolean {
  return pause?.untilUnixMs !== groupState?.pause?.untilUnixMs || pause?.forMs !== groupState?.pause?.forMs;
}

/** A restart of all monitors extends a pause by at most this, plus their downtime. */
const SAVE_MS = 10_000;

/** Saves the count periodically, and at the end: a pause that is over must not start again after a restart. */
export function maybeSavePause(state: State): void {
  const overMs = pausedMs(state);
  const unsavedMs = overMs - (state.record.pausedMs ?? 0);
  const leftMs = pauseLeftMs(state);
  if (unsavedMs >= SAVE_MS || (unsavedMs > 0 && leftMs === 0)) kernel.saveAnnotations(state, { pausedMs: overMs });
  startTimer(state, 'pause', state.now + Math.min(leftMs, SAVE_MS - (overMs - (state.record.pausedMs ?? 0))));
}

/** Within this tolerance, all monitors show the planned end of a pause, and hence the same text. */
const PAUSE_END_TOLERANCE_MS = 60_000;

/** The pause that is in force, with its end by this host's clock. */
export function pauseNotice(state: State): PauseNotice | null {
  const pause = currentPause(state);
  if (pause === null) return null;
  const endUnixMs = Math.round(state.now + state.unixOffsetMs + pauseLeftMs(state));
  const isAsPlanned = Math.abs(endUnixMs - pause.untilUnixMs) < PAUSE_END_TOLERANCE_MS;
  const { forMs: _, ...notice } = pause;
  return isAsPlanned ? notice : { ...notice, untilUnixMs: endUnixMs };
}

/** The record of the preferred master if it was replaced and waits for an operator; otherwise null. */
export function currentFailure({ config, record: { groupState } }: State): Failure | null {
  if (config.rejoin !== 'manual' || groupState?.failed === undefined || !isRuleOn(config, 'failed-stays-out'))
    return null;
  return [groupState.master, groupState.target].includes(groupState.failed.server) ? null : groupState.failed;
}

export function failedServer(state: State): ServerId | null {
  return currentFailure(state)?.server ?? null;
}

/** Whether the monitor has reported that its host is drained. */
export function isDrained(state: State, monitor: MonitorId): boolean {
  return monitor === state.config.self ? state.isDrained : state.peers.get(monitor)?.heartbeat?.isDrained === true;
}
