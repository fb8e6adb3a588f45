// How many replicas the master must require for writes. Replicas that are not members do not count. Members that
// resynchronize may be waived, because that takes minutes with large data, and Redis does not count them meanwhile.

import type { ServerId } from '../model/ids.js';
import { isLinkedTo, type ServerReport } from '../model/report.js';
import { isLocalServer, ownRemoval, serversOf } from '../kernel/index.js';
import type { ServerHealth } from '../state/health.js';
import { healthOf, type State } from '../state/state.js';
import { minReplicas } from '../members/members.js';
import { viewsOf } from '../detection/verdict.js';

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

/**
 * How many of its required replicas the local master can do without, because they are in a full sync from it, wait
 * for one, or are being saved before one. The host applies this only while the watchdog can stop every client. A
 * minimum that the operator has set is never waived.
 */
export function waivedReplicas(state: State): number {
  const { config, record } = state;
  const master = record.groupState?.master;
  if (config.resyncsByItself !== true || config.minHealthyReplicas !== null) return 0;
  if (master === undefined || !isLocalServer(state, master)) return 0;
  if (healthOf(state, master).report?.watchdog !== undefined) return 0;
  let [missing, syncing] = [minReplicas(state), 0];
  for (const server of serversOf(state)) {
    const health = healthOf(state, server);
    if (health.isDown) continue;
    if (isReplicating(health, master)) missing -= 1;
    else if (state.now - health.resyncingAtMs < GAP_MS || isResyncing(state, server, master)) syncing += 1;
  }
  return Math.max(0, Math.min(missing, syncing));
}

/** Bridges the gaps between the stages of a resynchronization, and between two attempts. */
const GAP_MS = 3000;

/** Call in every step in which the local master is in service. */
export function noteResyncs(state: State, master: ServerId): void {
  if (state.config.resyncsByItself !== true) return;
  for (const health of state.serverHealth.values()) {
    if (health.server !== master && !isReplicating(health, master) && isResyncing(state, health.server, master))
      health.resyncingAtMs = state.now;
  }
}

/** A dropped replica that has reconnected for a full sync is listed again while its last report still shows the old link. */
function isReplicating({ report, reportedAtMs, isDropped, resyncingAtMs }: ServerHealth, master: ServerId): boolean {
  return isLinkedTo(report, master) && !isDropped && (reportedAtMs ?? 0) > resyncingAtMs;
}

/** Only the master knows of a replica that waits for its snapshot, as it must until a background save has ended. */
function isResyncing(state: State, server: ServerId, master: ServerId): boolean {
  const { isDropped, evidence, report } = healthOf(state, server);
  if (viewsOf(state, server).some(({ view }) => view.divergence?.kind === 'underway')) return true;
  if (report?.upstream?.master !== master) return false;
  const { replicas = [], countedReplicas = [] } = healthOf(state, master).report ?? {};
  const isWaiting = replicas.includes(server) && !countedReplicas.includes(server);
  return report.upstream.isSyncing || (evidence === null && (isWaiting || isDropped));
}
