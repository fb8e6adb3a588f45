// Combines the monitors' views of a server into the quorum's verdict (odown).

import type { MonitorId, ServerId } from '../model/ids.js';
import type { Evidence, View } from '../model/message.js';
import type { Position } from '../model/position.js';
import { isMember, localMonitorOf, serversOf, soleVoterOf } from '../kernel/index.js';
import { emitEvent, healthOf, viewOf, type State } from '../state/state.js';
import { isDue } from '../state/timers.js';
import { currentPause } from '../maintenance/restrictions.js';
import { isMasterFixed, quorumOf } from '../members/members.js';
import { heartbeatOf, isLive } from '../members/presence.js';
import { backPressureMs, positionWaitMs, probePeriodMs, usualMs } from '../links/pace.js';
import { missingMs } from './detector.js';

export interface SeenView {
  readonly monitor: MonitorId;
  readonly view: View;
}

/** How each monitor that is present sees the server; this monitor's own view comes first. */
export function viewsOf(state: State, server: ServerId): readonly SeenView[] {
  const views = [{ monitor: state.config.self, view: viewOf(state, healthOf(state, server)) }];
  for (const [monitor, peer] of state.peers) {
    const view = isLive(state, peer) ? peer.heartbeat?.views.find((each) => each.server === server) : undefined;
    if (view !== undefined) views.push({ monitor, view });
  }
  return views;
}

/** How the server's local monitor sees it; null if that monitor is absent. */
export function localView(state: State, server: ServerId): View | null {
  const localMonitor = localMonitorOf(state, server);
  if (localMonitor === state.config.self) return viewOf(state, healthOf(state, server));
  return heartbeatOf(state, localMonitor)?.views.find((view) => view.server === server) ?? null;
}

/** The views in an order that is the same on all monitors. */
export function sortedViews(state: State, server: ServerId): readonly SeenView[] {
  return viewsOf(state, server).toSorted((a, b) => (a.monitor < b.monitor ? -1 : 1));
}

/** Evidence of a server that responds but accepts no writes. `writeStop` says why it accepts none. */
const CLOSED: ReadonlySet<Evidence> = new Set<Evidence>(['fenced', 'unfence-failed']);

/** Whether a monitor has evidence that the server is unavailable, and not merely fenced. */
export function isSuspected({ view: { evidence } }: { readonly view: View }): boolean {
  return evidence !== null && !CLOSED.has(evidence);
}

/** Whether a quorum considers the server unavailable, and not merely fenced. */
export function isLost(state: State, views: readonly SeenView[]): boolean {
  const agreeing = views.filter((each) => each.view.isDown && isSuspected(each) && hasSay(state, each.monitor));
  return agreeing.length >= quorumOf(state);
}

/** How many monitors that are present consider the server down. */
export function countAgreeing(state: State, server: ServerId): number {
  return countViews(state, server, (view) => view.isDown);
}

/** How many voters that are present have a view of the server for which `isSo` is true. */
export function countViews(state: State, server: ServerId, isSo: (view: View) => boolean): number {
  const counted = viewsOf(state, server).filter(({ monitor }) => isMember(state, monitor) && hasSay(state, monitor));
  return counted.filter(({ view }) => isSo(view)).length;
}

/** Beside a sole voter, the other monitor's views are shown, but decide nothing. */
function hasSay(state: State, monitor: MonitorId): boolean {
  return (soleVoterOf(state) ?? monitor) === monitor;
}

export function isServerOdown(state: State, server: ServerId): boolean {
  return healthOf(state, server).isDown && countAgreeing(state, server) >= quorumOf(state);
}

/** Updates the master's odown verdict and reports changes. */
export function evaluateMaster(state: State): void {
  const master = state.record.groupState?.master ?? null;
  if (master === null) return;
  state.isOdown = isServerOdown(state, master);
  if (state.isOdown === (state.odownReportedAtMs !== null)) return;
  const { downReportedAtMs, answeredAtMs } = healthOf(state, master);
  // Losing the quorum, or a suspension of this monitor, does not mean that the master has recovered.
  if (!state.isOdown && downReportedAtMs !== null) return;
  state.odownReportedAtMs = state.isOdown ? state.now : null;
  if (!state.isOdown) return emitEvent(state, { kind: 'masterUp', server: master });
  const { confirmDelayMs = 0 } = state.config;
  emitEvent(state, {
    kind: 'masterDown',
    server: master,
    agreeing: countAgreeing(state, master),
    quorum: quorumOf(state),
    ...(answeredAtMs === null ? {} : { silentMs: Math.round(state.now - answeredAtMs) }),
    isPaused: currentPause(state) !== null,
    ...(confirmDelayMs === 0 || isMasterFixed(state) ? {} : { confirmMs: confirmDelayMs }),
  });
}

/** Whether the server responds now, as far as this monitor can see. */
export function isReachable(state: State, server: ServerId): boolean {
  return !healthOf(state, server).isDown && isAnswering(state, server);
}

/** Whether the server responds, even if it counts as down because of its role or its data. */
export function isAnswering(state: State, server: ServerId): boolean {
  const health = healthOf(state, server);
  if (health.unansweredSinceMs !== null || health.fault !== null || health.loadingSinceMs !== null) return false;
  if (health.report === null || health.answeredAtMs === null) return false;
  // A sleeping group leaves some servers to their local monitors, and a backlog puts probes off.
  const delayMs = backPressureMs(state) + state.liveness.load.postponedMs;
  const sinceMs = Math.max(health.answeredAtMs, state.sleep.roundAtMs) + delayMs;
  return state.now - sinceMs <= 5 * probePeriodMs(state, server) + 2 * usualMs(state, server);
}

/** A report may be stale once a probe has gone unanswered. */
export function hasFreshReport(state: State, server: ServerId): boolean {
  return isReachable(state, server) && missingMs(healthOf(state, server), state.now) < positionWaitMs(state);
}

/**
 * Whether every responsive server has reported since `sinceMs`, or the wait for it has timed out. The wait for a server
 * that has joined since then begins when it joins.
 */
export function isSeenSince(state: State, sinceMs: number): boolean {
  const master = state.record.groupState?.master;
  return serversOf(state).every((server) => {
    const { isDown, reportedAtMs, watchedSinceMs } = healthOf(state, server);
    if (server === master || isDown || (reportedAtMs ?? -1) >= sinceMs) return true;
    return isDue(state, 'election', Math.max(sinceMs, watchedSinceMs) + positionWaitMs(state));
  });
}

/** The high-water marks of the present peers that have the same master, and consider it down. */
export function peerHighWaterMarks(state: State): readonly Position[] {
  const beats = [...state.peers.keys()].map((monitor) => heartbeatOf(state, monitor));
  return beats.flatMap((beat) => (beat?.master === state.record.groupState?.master ? (beat?.highWaterMark ?? []) : []));
}
