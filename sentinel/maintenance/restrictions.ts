// Operator controls that restrict failover: pauses, manual rejoin, drained hosts and restores (ADR 0102).

import { isRuleOn } from '../model/config.js';
import type { Failure, GroupState, Pause, PauseNotice, Restore } from '../model/group-state.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import type { Change, Outcome } from '../model/request.js';
import { kernel } from '../kernel/index.js';
import type { State } from '../state/state.js';
import { startTimer } from '../state/timers.js';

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

export function currentRestore({ record }: State): Restore | null {
  return record.groupState?.restore ?? null;
}

/** Whether the master's data is about to be replaced, so that any write would be lost. */
export function isDataReplaced(state: State): boolean {
  return (currentRestore(state)?.step ?? 'rebuilding') !== 'rebuilding';
}

/** Why the request must not start; null if it may. Steps only advance, so a late request cannot repeat one. */
export function restoreConflict(state: State, change: Change): Outcome | null {
  const restore = currentRestore(state);
  const fits =
    change.kind === 'restore'
      ? change.restore === null || canFollow(restore, change.restore)
      : restore === null || change.kind === 'force' || change.kind === 'reset';
  return fits ? null : { kind: 'restoreConflict', restore };
}

function canFollow(current: Restore | null, next: Restore): boolean {
  if (current === null) return next.step === 'saving';
  const isSame = current.server === next.server && current.backup === next.backup;
  return isSame && (current.step === next.step || NEXT_STEPS[current.step] === next.step);
}

/** Only a promotion begins the last step. */
const NEXT_STEPS = { saving: 'loading', loading: 'loaded', loaded: null, rebuilding: null };

/** Any other forced promotion abandons the restore. That is the way out if its own server is lost. */
export function restoreAfterPromotion(restore: Restore | undefined, master: ServerId): Restore | undefined {
  return restore?.server === master && restore.step === 'loaded' ? { ...restore, step: 'rebuilding' } : undefined;
}
