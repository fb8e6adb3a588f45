// Checks `one-writer`: at most one server accepts writes at any time.

import type { ServerId } from '../../../sentinel/index.js';
import type { Excuse } from '../model/excuses.js';
import { isAwake } from '../model/host.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { Violation } from '../model/violation.js';
import { UnfenceableMasters, trackWatchdog } from './unfenceable.js';

/**
 * A master that was cut off while it was unfenceable may accept writes until its replica rule stops it (see "Why two
 * masters never accept writes" in sentinel/README.md). That excuse does not apply to a server that a monitor unfences
 * while another one is writable, nor with a watchdog or power fencing.
 */
export function watchWriters(cluster: Cluster): Observer {
  const unfenceable = new UnfenceableMasters(cluster);
  const unfenced = new Set<ServerId>();
  const unfencedAsSecond = new Set<ServerId>();
  const armed = trackWatchdog(cluster);
  const hasPowerFence = [...cluster.hosts.keys()].some((monitor) => cluster.configOf(monitor).hasPowerFence === true);
  const excuseOf = (server: ModelServer): Excuse | null => {
    const excuse = unfencedAsSecond.has(server.id) ? null : unfenceable.excuseOf(server);
    return excuse === 'one-writer/host-removed' || !(hasPowerFence || armed.isArmed(server)) ? excuse : null;
  };
  return {
    onStateLost: armed.onStateLost,
    onAction: (server, action, by) => {
      armed.onAction(server, action, by);
      // A command sent before the whole host was paused runs when the server resumes.
      if (!isAwake(by) || unfenced.has(server.id) || !server.isWritable) return;
      if ([...cluster.servers.values()].some((other) => other !== server && other.isWritable))
        unfencedAsSecond.add(server.id);
    },
    afterEvent: () => {
      unfenceable.update();
      let writers = 0;
      for (const server of cluster.servers.values()) {
        if (server.role === 'master' && !server.isFenced) unfenced.add(server.id);
        else if (unfenced.delete(server.id)) unfencedAsSecond.delete(server.id);
        if (server.isWritable) writers += 1;
      }
      if (writers > 1) check(cluster, excuseOf);
      else if (unfencedAsSecond.size > 0) unfencedAsSecond.clear();
    },
  };
}

/** Without leases a second master is allowed, so it is only counted. */
export function countWriters(cluster: Cluster): Observer {
  return {
    onWrite: (server) => {
      for (const other of cluster.servers.values())
        if (other !== server && other.isWritable) cluster.excuse('one-writer/leases-off');
    },
  };
}

/** The rule without excuses, for servers of one group. */
export function requireOneWriter(servers: readonly ModelServer[]): void {
  const writers = servers.filter(({ isWritable }) => isWritable);
  if (writers.length > 1)
    throw new Violation('one-writer', `${writers.map(({ id }) => id).join(' and ')} accept writes at the same time`);
}

function check(cluster: Cluster, excuseOf: (server: ModelServer) => Excuse | null): void {
  const writers = [...cluster.servers.values()].filter((server) => server.isWritable);
  const excuses = writers.flatMap((server) => excuseOf(server) ?? []);
  if (writers.length - excuses.length > 1) requireOneWriter(writers);
  for (const excuse of excuses.slice(0, writers.length - 1)) cluster.excuse(excuse);
}
