// Checks `one-writer`: at most one server accepts writes at any time.

import type { ModelServer } from '../model/model-server.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { Violation } from '../model/violation.js';
import { trackAssumptions } from './assumptions.js';

/** Worlds whose clients bypass the watchdog have power fencing, so only an operator can cause a second writer. */
export function watchWriters(cluster: Cluster): Observer {
  const assumptions = trackAssumptions(cluster);
  return {
    ...assumptions.observer,
    afterEvent: () => {
      assumptions.observer.afterEvent?.();
      let count = 0;
      for (const server of cluster.servers.values()) if (server.isWritable) count += 1;
      if (count <= 1) return;
      requireOneWriter(
        [...cluster.servers.values()].filter((each) => assumptions.brokenFor(each) !== 'forced-takeover'),
      );
      cluster.excuse('one-writer/forced-takeover');
    },
  };
}

/** The rule without excuses, for servers of one group. */
export function requireOneWriter(servers: readonly ModelServer[]): void {
  const writers = servers.filter(({ isWritable }) => isWritable);
  if (writers.length > 1)
    throw new Violation('one-writer', `${writers.map(({ id }) => id).join(' and ')} accept writes at the same time`);
}
