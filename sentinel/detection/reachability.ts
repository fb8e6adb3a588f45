// Which monitors reach a server, allowing for those whose view is still out of date after a partition.

import type { MonitorId, ServerId } from '../model/ids.js';
import type { View } from '../model/message.js';
import { isEnough, localMonitorOf } from '../kernel/index.js';
import { healthOf, type State } from '../state/state.js';
import { heartbeatOf, isNewlyLinked } from '../members/presence.js';
import { viewsOf } from './verdict.js';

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
  const mayReach = (voter: MonitorId): boolean => isNewlyLinked(state, voter) || isYetToProbe(state, voter, server);
  return isEnough(state, (voter) => reaching.has(voter) || mayReach(voter));
}

/** Whether the peer is present, and has had neither a response from the server nor a reason to suspect it. */
function isYetToProbe(state: State, peer: MonitorId, server: ServerId): boolean {
  const views = heartbeatOf(state, peer)?.views;
  const view = views?.find((each) => each.server === server);
  return views !== undefined && (view === undefined || (view.role === null && view.evidence === null));
}

/** Whether the server is unresponsive from here, but reachable by its local monitor, which has just reconnected. */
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
