import { isNeverPromoted } from '../model/config.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import { isOutOfUse } from '../lease/lease.js';
import { canLead, isNewlyLinked, localMonitorOf, needed, serversOf } from '../members/members.js';
import type { View } from '../model/message.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';
import { autoSwitchover } from './successor.js';
import { countViews, isWellReached, viewsOf } from './verdict.js';

/**
 * Whether the master is given up: enough voters for an election cannot reach it, so clients probably cannot reach it
 * either. Its local monitor may still reach it. If these voters reach no possible successor, another master would be no
 * better, and this one stays.
 */
export function isAbandoned(state: State, master: ServerId): boolean {
  // This is asked several times in every step, and nearly always nobody misses the master.
  if (!mayBeMissed(state, master) || countViews(state, master, isOutOfReach) < needed(state)) return false;
  return serversOf(state).some(
    (server) => server !== master && mayReplace(state, server) && isWellReached(state, server),
  );
}

/** A quick test that errs on one side: it is also true if a peer misses another server. */
function mayBeMissed(state: State, master: ServerId): boolean {
  let isDown = healthOf(state, master).isDown;
  state.peers.forEach(({ heartbeat }) => void (isDown ||= heartbeat?.views.some(isOutOfReach) === true));
  return isDown;
}

/**
 * The local monitor of a master that is given up, if the local monitor still reaches it; else null. Also null shortly after a link
 * has changed: the others may be about to find the master again.
 */
export function soleObserver(state: State, master: ServerId): MonitorId | null {
  if (!isAbandoned(state, master) || hasNewLink(state)) return null;
  const localMonitor = localMonitorOf(state, master);
  const seen = viewsOf(state, master).find(({ monitor }) => monitor === localMonitor);
  return seen === undefined || isOutOfReach(seen.view) ? null : localMonitor;
}

function hasNewLink(state: State): boolean {
  return [...state.peers.values()].some((peer) => isNewlyLinked(state, peer));
}

/** Any present monitor's view is enough: the local monitor of a master that is cut off may not reach the other servers. */
function mayReplace(state: State, server: ServerId): boolean {
  if (isNeverPromoted(state.config, server)) return false;
  if (healthOf(state, server).report?.isUnpromotable === true) return false;
  return viewsOf(state, server).some(({ view }) => view.role === 'replica' && !view.isSyncing && view.priority !== 0);
}

/**
 * Whether the local monitor gives up its master, so that another server can take its place: the master is down or given up, or
 * it should be relieved and this monitor cannot lead the move.
 */
export function shouldAbandon(state: State, master: ServerId): boolean {
  if (isOutOfUse(healthOf(state, master)) || isAbandoned(state, master)) return true;
  return autoSwitchover(state) !== null && !canLead(state);
}

/** A server that only refuses writes counts as reached: it lacks a lease. */
function isOutOfReach({ isDown, evidence }: View): boolean {
  return isDown && evidence !== 'fenced';
}
