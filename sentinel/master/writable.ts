// Determines whether the master accepts writes.

import { compareGroupStates } from '../model/group-state.js';
import type { ServerId } from '../model/ids.js';
import { isLinkedTo } from '../model/report.js';
import { serversOf } from '../kernel/index.js';
import { healthOf, masterHealth, reportSince, type State } from '../state/state.js';
import { isAttended, masterMonitor, minReplicas } from '../members/members.js';
import { heartbeatOf } from '../members/presence.js';

/** Whether clients can write to the recorded master, as far as this monitor knows. */
export function isMasterWritable(state: State): boolean {
  const master = masterHealth(state);
  if (master === null) return true;
  if (isAttended(state, master.server)) return isUnfenced(state) && hasReplicas(state, master.server);
  return master.report?.role === 'master' && master.report.isFenced !== true;
}

/** Maximum delay before a new master is announced, even if it does not accept writes yet. */
export const ANNOUNCE_TIMEOUT_MS = 1000;

/** By the word of the master's local monitor. */
export function isUnfenced(state: State): boolean {
  const localMonitor = masterMonitor(state);
  if (localMonitor === state.config.self) return state.fence.state === 'unfenced';
  const beat = heartbeatOf(state, localMonitor);
  return beat !== null && beat.heldMs !== null && compareGroupStates(beat.version, state.record.groupState) === 0;
}

/**
 * Whether the master has the replicas that it requires, or all responsive ones. A promotion disconnects the successor's
 * replicas, so only later reports count.
 */
function hasReplicas(state: State, master: ServerId): boolean {
  const sinceMs = state.unreportedSwitch?.sinceMs ?? Number.NEGATIVE_INFINITY;
  const reachable = serversOf(state).filter((server) => server !== master && !healthOf(state, server).isDown);
  return countLinked(state, master, sinceMs) >= Math.min(minReplicas(state), reachable.length);
}

/** How many servers respond, and have reported since `sinceMs` that they are linked to the master. */
export function countLinked(state: State, master: ServerId, sinceMs: number): number {
  const reachable = serversOf(state).filter((server) => !healthOf(state, server).isDown);
  return reachable.filter((server) => isLinkedTo(reportSince(state, server, sinceMs), master)).length;
}
