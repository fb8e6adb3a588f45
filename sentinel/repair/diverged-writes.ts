// Saves a server's diverged writes before it is made to follow the master. That requires a local monitor.

import type { ActionResult } from '../model/action.js';
import type { ServerId } from '../model/ids.js';
import { forkOf } from '../model/position.js';
import type { ServerReport } from '../model/report.js';
import { isLocalServer } from '../kernel/index.js';
import { emit, emitEvent, healthOf, isDiscardable, positionOf, type Divergence, type State } from '../state/state.js';
import { hasFreshReport } from '../detection/verdict.js';
import { canBeHeldBack } from '../successor/successor.js';
import { hasOwnWrites, withholdsFullSyncs } from '../data/full-sync.js';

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
  if (report === null || !canBeHeldBack(state, server) || isDiscardable(state, healthOf(state, server))) return true;
  const [known, { instance }] = [state.divergences.get(server), report];
  const hasFailed =
    known?.state === 'failed' && known.instance === instance && state.now - known.sinceMs < SAVE_RETRY_MS;
  if (known?.state === 'underway' || hasFailed || !isComparable(state, server, master)) return false;
  if (isProvenPrefix(state, server, report, master)) return true;
  if (isLocalMonitorAwaited(state, server, report)) return false;
  setDivergence(state, server, { instance, state: 'underway', reason: known?.reason ?? '' });
  emit(state, { kind: 'saveDivergedWrites', server, master, reference: positionOf(state, master) });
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

export function onSaveResult(state: State, server: ServerId, result: ActionResult): void {
  const known = state.divergences.get(server);
  if (known?.state !== 'underway') return;
  const [reason, text] = result.isDone ? ['', result.text] : [result.reason, result.reason];
  setDivergence(state, server, { ...known, state: result.isDone ? 'saved' : 'failed', reason });
  if (text === undefined || (!result.isDone && text === known.reason)) return;
  emitEvent(state, { kind: result.isDone ? 'divergedWritesSaved' : 'divergedWritesNotSaved', server, text });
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
  setDivergence(state, server, { ...known, state: 'discarded' });
  emitEvent(state, { kind: 'divergedWritesDiscarded', server, text: known.reason });
}

/** An operator who rebuilds a replica gives up its data, as does a restore. */
export function onReinitializing(state: State, server: ServerId): void {
  const { report } = healthOf(state, server);
  if (report === null || !withholdsFullSyncs(state) || state.divergences.get(server)?.state === 'underway') return;
  setDivergence(state, server, { instance: report.instance, state: 'discarded', reason: '' });
}

function setDivergence(state: State, server: ServerId, divergence: Omit<Divergence, 'sinceMs' | 'percent'>): void {
  state.divergences.set(server, { ...divergence, sinceMs: state.now, percent: null });
  state.isHeartbeatDue = true;
}

/** Called once the server matches the group state. */
export function forgetDivergence(state: State, server: ServerId): void {
  if (state.divergences.get(server)?.state === 'underway') return;
  if (state.divergences.delete(server)) state.isHeartbeatDue = true;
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
