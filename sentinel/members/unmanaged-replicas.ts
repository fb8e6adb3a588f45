// Accounts for replicas that follow the master but are not members, so that they cannot satisfy its replica minimum.

import { ownRemoval, serversOf } from '../kernel/index.js';
import type { ServerId } from '../model/ids.js';
import { isLinkedTo, type ServerReport } from '../model/report.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';
import { minReplicas } from './members.js';

/**
 * Non-members that the master counts as healthy replicas. A member that announces a different address looks the same,
 * so one unknown address is omitted for each connected member that the master does not list.
 */
export function unmanagedReplicasOf(state: State): readonly ServerId[] {
  const master = state.record.groupState?.master;
  if (master === undefined) return [];
  const servers = serversOf(state);
  const { countedReplicas = [], replicas = [] } = healthOf(state, master).report ?? {};
  const unknown = countedReplicas.filter((replica) => !servers.includes(replica));
  if (unknown.length === 0) return unknown;
  const unnamed = servers.filter((server) => {
    const { isDown, report } = healthOf(state, server);
    return !isDown && isLinkedTo(report, master) && !replicas.includes(server);
  });
  return unknown.toSorted().slice(unnamed.length);
}

/** How many healthy replicas the master must require, so that `minReplicas` of them are members. */
export function requiredReplicas(state: State): number {
  const min = minReplicas(state);
  return min === 0 ? 0 : min + unmanagedReplicasOf(state).length;
}

/** Whether this host was removed, but its server still replicates from a member. */
export function followsFormerGroup(state: State, server: ServerId, { upstream }: ServerReport): boolean {
  if (upstream === null || ownRemoval(state)?.server !== server) return false;
  return serversOf(state).includes(upstream.master);
}
