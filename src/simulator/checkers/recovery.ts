// Defines when a group has recovered from its faults, and how long that may take (`recovery`).

import { SAVE_RETRY_MS, type GroupSnapshot } from '../../../sentinel/index.js';
import { isHealthy, snapshotsOf } from '../model/group-health.js';
import type { ModelServer } from '../model/model-server.js';
import type { Cluster } from '../model/cluster.js';

/** The only writable server, once all monitors agree on it and report no problems; null until then. */
export function recoveredMaster(cluster: Cluster): ModelServer | null {
  return isHealthy(cluster) ? ([...cluster.servers.values()].find((server) => server.isWritable) ?? null) : null;
}

/**
 * How long the group may take to recover after all faults end. The timeout is extended if a server lost its data,
 * because the monitors wait for it to return, and if diverged writes could not be saved, because the retry is delayed.
 */
export function recoveryTimeoutMs(cluster: Cluster, hasLostData: boolean): number {
  const [host] = cluster.hosts.values();
  if (host === undefined) return 0;
  const { rebootAfterMs } = cluster.configOf(host.monitor);
  const snapshots = snapshotsOf(cluster);
  return (
    (hasLostData || masterLooksEmpty(cluster, snapshots) ? rebootAfterMs : 0) +
    (hasUnsavedWrites(snapshots) ? SAVE_RETRY_MS : 0) +
    baseTimeoutMs(cluster)
  );
}

/** Records an excuse if the recovery needed an extended timeout. */
export function excuseSlowRecovery(cluster: Cluster, tookMs: number): void {
  if (tookMs >= baseTimeoutMs(cluster)) cluster.excuse('recovery/extended-timeout');
}

function baseTimeoutMs(cluster: Cluster): number {
  const [host] = cluster.hosts.values();
  if (host === undefined) return 0;
  const { downAfterMs, lease } = cluster.configOf(host.monitor);
  return 6000 + 2 * downAfterMs + 2 * (lease?.lengthMs ?? 0) + (lease?.unfenceableMs ?? 0);
}

/** Whether the master is responding, but cannot prove after a restart that it has its data, and has no successor. */
function masterLooksEmpty(cluster: Cluster, snapshots: readonly GroupSnapshot[]): boolean {
  return snapshots.some(({ master, notes, servers }) => {
    const server = master === null ? undefined : cluster.servers.get(master);
    if (server === undefined || server.reportsAncestor || !notes.some(({ kind }) => kind === 'noSuccessor'))
      return false;
    const seen = servers.find(({ instance }) => instance === server.instance);
    return seen?.views.some(({ view }) => view.evidence === 'refused') === true;
  });
}

function hasUnsavedWrites(snapshots: readonly GroupSnapshot[]): boolean {
  const views = snapshots.flatMap(({ servers }) => servers.flatMap((server) => server.views));
  return views.some(({ view }) => view.divergence?.kind === 'failed');
}
