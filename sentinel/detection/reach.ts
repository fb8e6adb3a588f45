// Decides when to abandon a master that its local monitor may still be able to reach.

import { localMonitorOf, serversOf } from '../kernel/index.js';
import { isNeverPromoted } from '../model/config.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import { canLead, hasNewLink, needed } from '../members/members.js';
import { isUnusable, healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';
import { activityOf } from './activity.js';
import { isSpared } from './busy-master.js';
import { autoSwitchover } from './successor.js';
import { countViews, isReachableByMajority, viewsOf } from './verdict.js';

/**
 * Whether enough voters to win an election cannot reach the master, so that clients probably cannot either. The master
 * is retained if they cannot reach a possible successor. If its process does not respond at all, its local monitor
 * decides alone (`busy-master.ts`).
 */
export function isAbandoned(state: State, master: ServerId): boolean {
  // Fast path: this runs several times per step, and the master is nearly always reachable.
  if (!mayBeMissed(state, master) || countViews(state, master, isUnusable) < needed(state)) return false;
  if (activityOf(state, master) !== null) return false;
  return serversOf(state).some(
    (server) => server !== master && mayReplace(state, server) && isReachableByMajority(state, server),
  );
}

/** A cheap check with false positives: also true if a peer cannot reach some other server. */
function mayBeMissed(state: State, master: ServerId): boolean {
  let isDown = healthOf(state, master).isDown;
  state.peers.forEach(({ heartbeat }) => void (isDown ||= heartbeat?.views.some(isUnusable) === true));
  return isDown;
}

/**
 * The local monitor of an abandoned master, if it still reaches it. Null just after a link change, when the others may
 * be about to reach the master again.
 */
export function soleObserver(state: State): MonitorId | null {
  const master = state.record.groupState?.master;
  if (master === undefined || !isAbandoned(state, master) || hasNewLink(state)) return null;
  const localMonitor = localMonitorOf(state, master);
  const seen = viewsOf(state, master).find(({ monitor }) => monitor === localMonitor);
  return seen === undefined || isUnusable(seen.view) ? null : localMonitor;
}

/**
 * Any present monitor's view is enough: the local monitor of a master that is partitioned may not reach the other
 * servers.
 */
function mayReplace(state: State, server: ServerId): boolean {
  if (isNeverPromoted(state.config, server)) return false;
  if (healthOf(state, server).report?.isUnpromotable === true) return false;
  return viewsOf(state, server).some(({ view }) => view.role === 'replica' && !view.isSyncing && view.priority !== 0);
}

/**
 * Whether the local monitor should let its master be replaced: it is down or abandoned, or needs an automatic
 * switchover that this monitor cannot lead.
 */
export function shouldAbandon(state: State, master: ServerId): boolean {
  if (isSpared(state, master)) return false;
  if (isUnusable(healthOf(state, master)) || isAbandoned(state, master)) return true;
  return autoSwitchover(state) !== null && !canLead(state);
}
