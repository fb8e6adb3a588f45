// Checks `fixed-master`: only an operator moves a fixed master, unless it has restarted, and no fault outside its own
// host fences it. Its successor accepts no write while it could still decide alone.

import type { MonitorId, ServerId } from '../../../sentinel/index.js';
import type { Cluster, Observer } from '../model/cluster.js';
import { isAwake, type Host } from '../model/host.js';
import { downAfterMsOf } from '../model/timeouts.js';
import { Violation } from '../model/violation.js';
import { isRequested, watchDecisions } from './decisions.js';
import { masterIn } from '../model/voters.js';

/** A fault of the master's own host may still fence it this long afterwards, on top of `downAfterMs`. */
const SETTLED_MS = 2000;

/** On a slower disk an election may outlast the lease, as it would on a single host. */
const SLOW_DISK_MS = 50;

export function watchFixedMaster(cluster: Cluster): Observer {
  const troubledAtMs = new Map<MonitorId, number>();
  const writers = new Map<ServerId, string>();
  const decisions = watchDecisions(cluster, ({ host, groupState, before }) => {
    // The next leader completes a change that an operator has begun.
    const isNew = before?.phase === 'stable' && before.version === groupState.version - 1;
    const hasRestarted = cluster.servers.get(masterIn(groupState))?.instance !== writers.get(masterIn(groupState));
    if (isNew && !hasRestarted && groupState.phase !== 'stable' && !isRequested(host))
      throw new Violation('fixed-master', `${host.monitor} replaces ${groupState.master} without a request`);
  });
  return {
    ...decisions,
    onWrite: (server) => {
      writers.set(server.id, server.instance);
      for (const { n, monitor, disk } of cluster.hosts.values()) {
        if (n !== server.n && disk?.groupState?.soleVoter === monitor)
          throw new Violation(
            'fixed-master',
            `${server.id} accepts a write while ${monitor} has the sole vote on disk`,
          );
      }
    },
    onEffect: (host, effect) => {
      decisions.onEffect?.(host, effect);
      if (effect.kind !== 'fence' || !isServingAlone(cluster, host)) return;
      const lastedMs = cluster.scheduler.now - (troubledAtMs.get(host.monitor) ?? 0);
      if (lastedMs > downAfterMsOf(cluster) + SETTLED_MS)
        throw new Violation(
          'fixed-master',
          `${host.monitor} fences ${effect.server}, healthy for ${Math.round(lastedMs)} ms`,
        );
    },
    afterEvent: () => {
      for (const host of cluster.hosts.values())
        if (!isServingAlone(cluster, host)) troubledAtMs.set(host.monitor, cluster.scheduler.now);
    },
  };
}

/** Whether the host has the sole vote and a writable master, and no fault of its own. */
function isServingAlone(cluster: Cluster, host: Host): boolean {
  const groupState = host.state?.record.groupState;
  if (groupState?.soleVoter !== host.monitor || groupState.phase !== 'stable') return false;
  const master = cluster.servers.get(masterIn(groupState));
  const isFast = host.busyMs === 0 && host.diskMs <= SLOW_DISK_MS && master?.slowMs === 0;
  return isAwake(host) && isFast && master.isWritable;
}
