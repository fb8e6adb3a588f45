// Defines when a group has recovered from its faults, and how long that may take (`recovery`).

import type { GroupSnapshot } from '../../../sentinel/index.js';
import { isHealthy, snapshotsOf } from '../model/group-health.js';
import type { ModelServer } from '../model/model-server.js';
import type { Cluster } from '../model/cluster.js';
import { recordedLeaseMsOf } from '../model/timeouts.js';
import { newestGroupState } from '../model/voters.js';

/** The only writable server, once all monitors agree on it and report no problems; null until then. */
export function recoveredMaster(cluster: Cluster): ModelServer | null {
  const master = isHealthy(cluster) ? [...cluster.servers.values()].find((server) => server.isWritable) : undefined;
  return master !== undefined && hasConfiguredAcknowledgements(cluster, master) ? master : null;
}

/** Whether a change of `acknowledgements` is complete, or cannot complete because the group has too few servers. */
function hasConfiguredAcknowledgements(cluster: Cluster, master: ModelServer): boolean {
  const [monitor] = cluster.hosts.keys();
  const wanted = monitor === undefined ? undefined : cluster.configOf(monitor).acknowledgements;
  const { acknowledgements, order = [] } = newestGroupState(cluster) ?? {};
  if (wanted === undefined || wanted >= order.length) return true;
  return [acknowledgements?.required, acknowledgements?.guaranteed, master.waitsFor].every((each) => each === wanted);
}

/** How long a monitor may wait before it tries again to save diverged writes. */
const SAVE_RETRY_MS = 10_000;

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

/** The timeout without any extension. */
export function baseTimeoutMs(cluster: Cluster): number {
  const [host] = cluster.hosts.values();
  if (host === undefined) return 0;
  const { downAfterMs, lease } = cluster.configOf(host.monitor);
  const leaseMs = Math.max(lease.lengthMs, recordedLeaseMsOf(cluster));
  return 6000 + 2 * downAfterMs + 2 * leaseMs;
}

/**
 * How much longer than its configured lease a restarted voter must still abstain. A lease grows on slow links, and the
 * voter may have promised the length that its disk records.
 */
export function extraAbstentionMs(cluster: Cluster): number {
  const extras = [...cluster.hosts.values()].map(({ monitor, startedAtMs, disk, clock }) => {
    const grownMs = (disk?.longestLeaseMs ?? 0) / clock.rate - cluster.configOf(monitor).lease.lengthMs;
    return startedAtMs + grownMs - cluster.scheduler.now;
  });
  return Math.max(0, ...extras);
}

/** Whether the master is responding, but cannot prove after a restart that it has its data, and has no successor. */
function masterLooksEmpty(cluster: Cluster, snapshots: readonly GroupSnapshot[]): boolean {
  return snapshots.some(({ master, notes, servers }) => {
    const server = master === null ? undefined : cluster.servers.get(master);
    if (server === undefined || server.reportsAncestor || !notes.some(({ kind }) => kind === 'noSuccessor'))
      return false;
    // While its port is closed, only its local monitor knows the new process.
    const seen = server.isRunning ? servers.find((each) => each.server === master) : undefined;
    return seen?.views.some(({ view }) => view.evidence === 'refused') === true;
  });
}

function hasUnsavedWrites(snapshots: readonly GroupSnapshot[]): boolean {
  const views = snapshots.flatMap(({ servers }) => servers.flatMap((server) => server.views));
  return views.some(({ view }) => view.divergence?.kind === 'failed');
}
