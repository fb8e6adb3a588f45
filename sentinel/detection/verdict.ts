// Combines the monitors' views of a server into the quorum's verdict (odown).

import { healthOf, viewOf } from '../state/servers.js';
import { isEnough, localMonitorOf, votersOf, soleVoterOf } from '../kernel/index.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import { isLive, isNewlyLinked, quorumOf, isMasterFixed, heartbeatOf } from '../members/members.js';
import type { Evidence, View } from '../model/message.js';
import { currentPause } from '../maintenance/pause.js';
import { emitEvent, type State } from '../state/state.js';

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
  return (
    views.filter((each) => each.view.isDown && isSuspected(each) && hasSay(state, each.monitor)).length >=
    quorumOf(state)
  );
}

/** How many monitors that are present consider the server down. */
export function countAgreeing(state: State, server: ServerId): number {
  return countViews(state, server, (view) => view.isDown);
}

/** How many voters that are present have a view of the server for which `isSo` is true. */
export function countViews(state: State, server: ServerId, isSo: (view: View) => boolean): number {
  const voters = votersOf(state);
  return viewsOf(state, server).filter(
    ({ monitor, view }) => isSo(view) && voters.includes(monitor) && hasSay(state, monitor),
  ).length;
}

/** Beside a sole voter, the other monitor's views are shown, but decide nothing. */
function hasSay(state: State, monitor: MonitorId): boolean {
  return (soleVoterOf(state) ?? monitor) === monitor;
}

/** Whether enough voters to elect a leader reach the server now. */
export function isReachableByMajority(state: State, server: ServerId): boolean {
  const reaching = reachingMonitors(state, server);
  return isEnough(state, (voter) => reaching.has(voter));
}

/**
 * Whether enough voters reach the server, or soon may. Just after a partition a voter is still waiting for lost
 * responses, so its view is not evidence against the server. Nor is the lack of a view of a server that has just joined.
 */
export function mayBeReachableByMajority(state: State, server: ServerId): boolean {
  const reaching = reachingMonitors(state, server);
  return isEnough(
    state,
    (voter) => reaching.has(voter) || isNewlyLinked(state, voter) || isYetToProbe(state, voter, server),
  );
}

/** Whether the peer is present, and has had neither a response from the server nor a reason to suspect it. */
function isYetToProbe(state: State, peer: MonitorId, server: ServerId): boolean {
  const views = heartbeatOf(state, peer)?.views;
  const view = views?.find((each) => each.server === server);
  return views !== undefined && (view === undefined || (view.role === null && view.evidence === null));
}

/**
 * Whether the server is unresponsive from here, but reachable by its local monitor, which has only just reconnected.
 */
export function isAboutToAnswer(state: State, server: ServerId): boolean {
  const localMonitor = localMonitorOf(state, server);
  if (localMonitor === null || !isNewlyLinked(state, localMonitor)) return false;
  return healthOf(state, server).unansweredSinceMs !== null && reachingMonitors(state, server).has(localMonitor);
}

/** The monitors that are present and get responses from the server. */
export function reachingMonitors(state: State, server: ServerId): ReadonlySet<MonitorId> {
  const reaching = viewsOf(state, server).filter(({ view }) => isReached(view));
  return new Set(reaching.map(({ monitor }) => monitor));
}

function isReached({ evidence, role }: View): boolean {
  return role !== null && (evidence === null || evidence === 'fenced');
}

export function isServerOdown(state: State, server: ServerId): boolean {
  return healthOf(state, server).isDown && countAgreeing(state, server) >= quorumOf(state);
}

/** Updates the master's odown verdict and reports changes. */
export function evaluateMaster(state: State): void {
  const master = state.record.groupState?.master ?? null;
  if (master === null) return;
  state.isOdown = isServerOdown(state, master);
  if (state.isOdown === state.isOdownReported) return;
  const { downReportedAtMs, answeredAtMs } = healthOf(state, master);
  // Losing the quorum, or a suspension of this monitor, does not mean that the master has recovered.
  if (!state.isOdown && downReportedAtMs !== null) return;
  state.isOdownReported = state.isOdown;
  if (!state.isOdown) return emitEvent(state, { kind: 'masterUp', server: master });
  state.odownReportedAtMs = state.now;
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
