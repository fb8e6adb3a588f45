// Determines whether the master accepts writes.

import { localMonitorOf, serversOf } from '../kernel/index.js';
import { isPresent, minReplicas } from '../members/members.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import { isLinkedTo } from '../model/report.js';
import { compareGroupStates, type GroupState } from '../model/group-state.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';

/** Whether clients can write to the recorded master, as far as this monitor knows. */
export function isMasterWritable(state: State): boolean {
  const { groupState } = state.record;
  if (groupState === null) return true;
  const localMonitor = localMonitorOf(state, groupState.master);
  if (localMonitor === null || !isPresent(state, localMonitor)) {
    const { report } = healthOf(state, groupState.master);
    return report?.role === 'master' && report.isFenced !== true;
  }
  return isUnfencedBy(state, localMonitor, groupState) && hasReplicas(state, groupState);
}

/** Whether the master's local monitor is present but has not unfenced it yet. */
export function isLocalMonitorUnfencing(state: State): boolean {
  const { groupState } = state.record;
  const localMonitor = groupState === null ? null : localMonitorOf(state, groupState.master);
  return (
    groupState !== null &&
    localMonitor !== null &&
    isPresent(state, localMonitor) &&
    !isUnfencedBy(state, localMonitor, groupState)
  );
}

/** Maximum delay before a new master is announced, even if it does not accept writes yet. */
export const ANNOUNCE_TIMEOUT_MS = 1000;

function isUnfencedBy(state: State, localMonitor: MonitorId, groupState: GroupState): boolean {
  if (localMonitor === state.config.self) return state.fence.state === 'unfenced';
  const beat = state.peers.get(localMonitor)?.heartbeat;
  return (
    beat !== undefined && beat !== null && beat.heldMs !== null && compareGroupStates(beat.version, groupState) === 0
  );
}

/**
 * Whether the master has the replicas that it requires, or all responsive ones. A promotion disconnects the successor's
 * replicas, so only later reports count.
 */
function hasReplicas(state: State, groupState: GroupState): boolean {
  const sinceMs = state.unreportedSwitch?.sinceMs ?? Number.NEGATIVE_INFINITY;
  const reachable = serversOf(state).filter(
    (server) => server !== groupState.master && !healthOf(state, server).isDown,
  );
  return countLinked(state, groupState.master, sinceMs) >= Math.min(minReplicas(state), reachable.length);
}

/** How many servers respond, and have reported since `sinceMs` that they are linked to the master. */
export function countLinked(state: State, master: ServerId, sinceMs: number): number {
  return serversOf(state).filter((server) => {
    const { isDown, report, reportedAtMs } = healthOf(state, server);
    return !isDown && reportedAtMs !== null && reportedAtMs >= sinceMs && isLinkedTo(report, master);
  }).length;
}
