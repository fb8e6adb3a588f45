// Saves a server's diverged writes before it is made to follow the master. That requires a local monitor.

import { healthOf, isDiscardable, positionOf } from '../state/servers.js';
import { isLocalServer } from '../kernel/index.js';
import { forkOf } from '../model/position.js';
import { hasOwnWrites, withholdsFullSyncs } from '../data/full-sync.js';
import { canBeHeldBack, hasFreshReport } from '../successor/successor.js';
import type { ServerId } from '../model/ids.js';
import type { ActionResult } from '../model/action.js';
import type { ServerReport } from '../model/report.js';
import { emit, emitEvent, type Divergence, type State } from '../state/state.js';

const SAVE_RETRY_MS = 10_000;

/** After a partition, a monitor may reconnect this much later than its server. */
const LOCAL_MONITOR_WAIT_MS = 3000;

/**
 * Whether the server may have diverged writes. A master is assumed to until proven otherwise, a replica only if
 * `hasOwnWrites`.
 */
export function mayHoldMore(state: State, server: ServerId, master: ServerId): boolean {
  if (!canBeHeldBack(state, server)) return false;
  const { report } = healthOf(state, server);
  return report !== null && (report.role === 'master' || hasOwnWrites(state, server, master));
}

/** Whether the server has no diverged writes, or they have been saved or discarded. Otherwise starts saving them. */
export function mayFollow(state: State, server: ServerId, master: ServerId): boolean {
  const { report } = healthOf(state, server);
  if (report === null || !canBeHeldBack(state, server)) return true;
  if (mayDiscard(state, server)) return true;
  const known = divergenceOf(state, server, report);
  if (known?.state === 'underway') return false;
  if (known?.state === 'failed' && state.now - known.sinceMs < SAVE_RETRY_MS) return false;
  if (!isComparable(state, server, master)) return false;
  if (isProvenPrefix(state, server, report, master)) return true;
  if (!isLocalMonitorAwaited(state, server, report)) begin(state, server, report, master);
  return false;
}

/**
 * Two monitors that cannot reach each other would both save the writes. The local monitor is therefore given time to
 * return, unless the server still accepts writes.
 */
function isLocalMonitorAwaited(state: State, server: ServerId, { isFenced }: ServerReport): boolean {
  const sinceMs = state.corrections.get(server)?.sinceMs ?? state.now;
  return isFenced !== false && !isLocalServer(state, server) && state.now - sinceMs < LOCAL_MONITOR_WAIT_MS;
}

/** Whether the server's diverged writes have been saved, or discarded by an operator. */
export function mayDiscard(state: State, server: ServerId): boolean {
  return isDiscardable(state, healthOf(state, server));
}

export function onSaveResult(state: State, server: ServerId, result: ActionResult): void {
  const known = state.divergences.get(server);
  if (known?.state !== 'underway') return;
  state.isHeartbeatDue = true;
  if (result.isDone) {
    state.divergences.set(server, { ...known, state: 'saved', sinceMs: state.now, percent: null, reason: '' });
    if (result.text !== undefined) emitEvent(state, { kind: 'divergedWritesSaved', server, text: result.text });
    return;
  }
  const isNews = known.reason !== result.reason;
  const { reason } = result;
  state.divergences.set(server, { ...known, state: 'failed', sinceMs: state.now, percent: null, reason });
  if (isNews) emitEvent(state, { kind: 'divergedWritesNotSaved', server, text: reason });
}

export function onSaveProgress(state: State, server: ServerId, percent: number | null): void {
  const known = state.divergences.get(server);
  if (known?.state !== 'underway' || known.percent === percent) return;
  state.divergences.set(server, { ...known, percent });
  state.isHeartbeatDue = true;
}

/** The operator accepts the loss of diverged writes that could not be saved. */
export function onDivergedWritesDiscarded(state: State, server: ServerId): void {
  const known = state.divergences.get(server);
  if (known?.state !== 'failed') return;
  state.divergences.set(server, { ...known, state: 'discarded', sinceMs: state.now });
  emitEvent(state, { kind: 'divergedWritesDiscarded', server, text: known.reason });
}

/** An operator who rebuilds a replica gives up its data, as does a restore. */
export function onReinitializing(state: State, server: ServerId): void {
  const { report } = healthOf(state, server);
  if (report === null || !withholdsFullSyncs(state) || state.divergences.get(server)?.state === 'underway') return;
  const { instance } = report;
  state.divergences.set(server, { instance, state: 'discarded', sinceMs: state.now, percent: null, reason: '' });
  state.isHeartbeatDue = true;
}

/** Called once the server matches the group state. */
export function forgetDivergence(state: State, server: ServerId): void {
  if (state.divergences.get(server)?.state === 'underway') return;
  if (state.divergences.delete(server)) state.isHeartbeatDue = true;
}

function divergenceOf(state: State, server: ServerId, { instance }: ServerReport): Divergence | null {
  const known = state.divergences.get(server);
  return known === undefined || (known.instance !== instance && known.state !== 'underway') ? null : known;
}

/**
 * Whether the new master reports its role, and an old master on this host was fenced before its last report. A fenced
 * server also waits until the new master responds: that one may have lost its data since it was last heard.
 */
function isComparable(state: State, server: ServerId, master: ServerId): boolean {
  const { report, reportedAtMs } = healthOf(state, server);
  if (healthOf(state, master).report?.role !== 'master') return false;
  if (report?.role !== 'master' || !isLocalServer(state, server)) return true;
  return state.fence.state === 'fenced' && (reportedAtMs ?? 0) > state.fence.sinceMs && hasFreshReport(state, master);
}

/**
 * Whether the server certainly has no diverged writes. An unfenced remote master may have accepted one since its last
 * report.
 */
function isProvenPrefix(state: State, server: ServerId, report: ServerReport, master: ServerId): boolean {
  if (report.role === 'replica') return !hasOwnWrites(state, server, master);
  const reference = positionOf(state, master);
  if (report.position === null || reference === null) return false;
  if (!isLocalServer(state, server) && report.isFenced !== true) return false;
  return forkOf(reference, report.position)?.bytes === 0;
}

function begin(state: State, server: ServerId, { instance }: ServerReport, master: ServerId): void {
  const reason = state.divergences.get(server)?.reason ?? '';
  state.divergences.set(server, { instance, state: 'underway', sinceMs: state.now, percent: null, reason });
  state.isHeartbeatDue = true;
  const reference = positionOf(state, master);
  emit(state, { kind: 'saveDivergedWrites', server, master, reference });
}
