// Voters and majorities, computed independently of the core so that the checkers do not share its bugs.

import type { DurableRecord, MonitorId, GroupState, ServerId } from '../../../sentinel/index.js';
import { isAwake, type Host } from './host.js';
import type { ModelServer } from './model-server.js';
import type { Cluster } from './cluster.js';

/**
 * The sets of voters that must each give a majority, according to a record: the configured voters before the first
 * group state, both the old and the new ones during a membership change, and the sole voter of a fixed master.
 */
export function electoratesOf(
  cluster: Cluster,
  record: Pick<DurableRecord, 'groupState'> | null,
): readonly (readonly MonitorId[])[] {
  const groupState = record?.groupState ?? null;
  const host = cluster.hosts.keys().next().value;
  if (host === undefined) return [[]];
  if (groupState === null) return [cluster.configOf(host).voters];
  const deciding = groupState.soleVoter === undefined ? groupState.voters : [groupState.soleVoter];
  return groupState.next === null ? [deciding] : [deciding, groupState.next.voters];
}

/** The newest group state on any disk. */
export function newestGroupState(cluster: Cluster): GroupState | null {
  let newest: GroupState | null = null;
  for (const { disk } of cluster.hosts.values()) {
    const groupState = disk?.groupState ?? null;
    if (groupState !== null && (newest === null || isNewer(groupState, newest))) newest = groupState;
  }
  return newest;
}

export function isNewer(a: GroupState, b: GroupState): boolean {
  return a.epoch > b.epoch || (a.epoch === b.epoch && a.version > b.version);
}

/** Ignores the order. */
export function isSameVoters(a: readonly MonitorId[], b: readonly MonitorId[]): boolean {
  return a.length === b.length && a.every((voter) => b.includes(voter));
}

export function isMajorityOf(voters: readonly MonitorId[], among: ReadonlySet<MonitorId>): boolean {
  return holdsForMajority(voters, (voter) => among.has(voter));
}

export function holdsForMajority(voters: readonly MonitorId[], holds: (voter: MonitorId) => boolean): boolean {
  let missing = Math.floor(voters.length / 2) + 1;
  for (const voter of voters) {
    if (holds(voter)) missing -= 1;
    if (missing === 0) return true;
  }
  return false;
}

export function localMonitorOf(cluster: Cluster, server: ModelServer): Host | null {
  for (const host of cluster.hosts.values()) if (host.n === server.n) return host;
  return null;
}

/**
 * Whether a majority of the voters is running and can reach the server. The local monitor's disk defines the voters.
 */
export function isSeenByMajority(cluster: Cluster, server: ModelServer): boolean {
  const sees = (voter: MonitorId): boolean => {
    const host = cluster.hosts.get(voter);
    return host !== undefined && isAwake(host) && cluster.network.reaches(host.n, server.n);
  };
  const disk = localMonitorOf(cluster, server)?.disk ?? null;
  return electoratesOf(cluster, disk).every((voters) => holdsForMajority(voters, sees));
}

/** Whether the server is a member, or about to become one. Before the first group state, all are. */
export function isListed(groupState: GroupState | null, { id }: ModelServer): boolean {
  return groupState === null || groupState.order.includes(id) || groupState.next?.order.includes(id) === true;
}

/** The master in a group state of a world that has servers. */
export function masterIn({ master }: GroupState): ServerId {
  if (master === undefined) throw new Error('the group state names no master');
  return master;
}
