// Tells a busy server from a dead one. Only its local monitor can, by looking at the process, and it tells the others.

import type { ServerId } from '../model/ids.js';
import { sharedLineage } from '../model/position.js';
import type { Activity, ProcessReport } from '../model/report.js';
import { isLocalServer } from '../kernel/index.js';
import type { ServerHealth } from '../state/health.js';
import { emit, type State } from '../state/state.js';
import { missingMs } from './detector.js';
import { localView, viewsOf } from './verdict.js';

/** Why the server does not respond, according to its local monitor; null if that monitor is absent or sees no delay. */
export function activityOf(state: State, server: ServerId): Activity | null {
  return localView(state, server)?.activity ?? null;
}

/** Whether the server is saving or loading its data, which must not be interrupted. */
export function usesFiles(activity: Activity | null): boolean {
  return activity === 'saving' || activity === 'shutting-down' || activity === 'loading';
}

/** Whether the server is known to be at work, and will respond when it has finished. */
export function isAtWork(activity: Activity | null): boolean {
  return usesFiles(activity) || activity === 'slow-command';
}

/** The slow command of a master does not count: that is what a failover is for. */
export function noteWork(state: State, health: ServerHealth): void {
  const activity = missingMs(health, state.now) > 0 ? activityOf(state, health.server) : null;
  const isBusy = health.server === state.record.groupState?.master ? usesFiles(activity) : isAtWork(activity);
  // The port of a server that starts is closed to the other hosts, so only its local monitor may see it load.
  const isLoading = activity !== null && viewsOf(state, health.server).some(({ view }) => view.evidence === 'loading');
  if (isBusy || isLoading || health.loadingSinceMs !== null) health.atWorkAtMs = state.now;
}

/**
 * Whether the server will probably return soon, with data that is not known yet: it is at work, is between a save and a
 * load, or has only just exited, and its service manager may restart it.
 */
export function isReturning({ now, config }: State, health: ServerHealth): boolean {
  const exitedAtMs = health.evidence === 'refused' ? health.downSinceMs : null;
  const sinceMs = Math.max(health.atWorkAtMs, exitedAtMs ?? Number.NEGATIVE_INFINITY);
  return now - sinceMs <= config.downAfterMs && (health.reportedAtMs ?? Number.NEGATIVE_INFINITY) < sinceMs;
}

/**
 * Whether the server has restarted from its log, and has not been lost again since. Its data cannot be compared then, but
 * are probably complete.
 */
export function isReplayed({ record: { highWaterMark }, config, now }: State, health: ServerHealth): boolean {
  const { report } = health;
  if (report?.hasLog !== true || report.hasData !== true || missingMs(health, now) > config.downAfterMs) return false;
  return highWaterMark !== null && report.position !== null && sharedLineage(highWaterMark, report.position) === null;
}

const INSPECTION_INTERVAL_MS = 500;

/**
 * Inspects the local server while a report is overdue. The result outlasts the silence by one probe interval, in which
 * the other monitors still consider the server down.
 */
export function maybeInspect(state: State, health: ServerHealth): void {
  const { config, now, liveness } = state;
  const overdueMs = Math.max(missingMs(health, now), now - (health.loadingSinceMs ?? now));
  if (health.refusals > 0 || overdueMs <= config.downAfterMs / 2 + liveness.load.backlogMs) {
    if (health.process !== null && isOutdated(state, health)) noteProcess(state, health, null);
    return;
  }
  const isDue = now - health.inspectedAtMs >= INSPECTION_INTERVAL_MS;
  if (!isDue || !isLocalServer(state, health.server)) return;
  health.inspectedAtMs = now;
  health.isInspecting = true;
  emit(state, { kind: 'inspect', server: health.server });
}

export function onInspected(state: State, server: ServerId, process: ProcessReport | null): void {
  const health = state.serverHealth.get(server);
  if (health === undefined) return;
  health.isInspecting = false;
  // An earlier run of this monitor, or the guard process while this monitor hung, may have suspended the server. Nothing
  // else would continue it.
  if (process?.isStopped === true && !process.isBlockable && (health.answeredAtMs === null || health.isForgotten))
    state.guard.process ??= 'suspended';
  // An inspection is one sample. It also finds no work just after the end of the work, and while a command waits for a
  // page of memory.
  const hasAnswered = (health.answeredAtMs ?? 0) >= health.inspectedAtMs;
  const isInconclusive =
    process?.activity === 'unknown' && (hasAnswered || health.process?.activity === 'slow-command');
  if (!isInconclusive) noteProcess(state, health, process);
}

/**
 * Whether the result of an inspection is about to arrive. It normally precedes the verdict that the server is down, but
 * both fall due in the same step if the host has stalled.
 */
export function awaitsInspection({ now }: State, { isInspecting, inspectedAtMs }: ServerHealth): boolean {
  return isInspecting && now - inspectedAtMs < INSPECTION_INTERVAL_MS / 2;
}

/** The table goes on showing a kill until the server is back. */
function isOutdated({ guard, now, periods }: State, { refusals, answeredAtMs, inspectedAtMs }: ServerHealth): boolean {
  if (refusals > 0) return guard.process !== 'killed';
  return (answeredAtMs ?? 0) >= inspectedAtMs && now - inspectedAtMs > INSPECTION_INTERVAL_MS + periods.probeMs;
}

function noteProcess(state: State, health: ServerHealth, process: ProcessReport | null): void {
  state.isHeartbeatDue ||= process?.activity !== health.process?.activity;
  health.process = process;
}
