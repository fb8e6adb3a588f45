// Checks `diverged-writes`: an old master follows a new one only after the writes that it alone has are saved. If it is
// told to follow a replica, nothing is lost until that replica is promoted.

import type { ServerId } from '../../../sentinel/index.js';
import { commonOffset, type Stream } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { Violation } from '../model/violation.js';

export function watchDivergedWrites(cluster: Cluster): Observer {
  const masters = new Set<ServerId>();
  /** An old master may have copied its extra writes from another one, so a saved copy from any server counts. */
  const saved: Stream[] = [];
  /** Old masters that have been told to follow but have not copied anything yet. */
  const demoted = new Set<ModelServer>();
  const check = (server: ModelServer): void => {
    const master = server.master === null ? undefined : cluster.servers.get(server.master);
    if (master?.role === 'replica') return;
    demoted.delete(server);
    if (master === undefined) return;
    const own = writesOf(server);
    // Any other old master is checked when it is demoted in turn.
    const others = [...cluster.servers.values()].filter(({ role }) => role === 'master').map(writesOf);
    const safe = Math.max(...[...others, ...saved].map((copy) => commonOffset(own, copy)));
    if (safe >= own.offset) return;
    const text = `${server.id} is told to follow ${master.id} and loses ${own.offset - safe} bytes that were not saved`;
    throw new Violation('diverged-writes', text);
  };
  return {
    afterEvent: () => {
      for (const { id, role } of cluster.servers.values()) {
        if (role === 'master') masters.add(id);
        else masters.delete(id);
      }
    },
    onAction: (server, action) => {
      if (action.kind === 'saveDivergedWrites') saved.push(writesOf(server));
      if (action.kind === 'follow' && masters.has(server.id) && hasLocalMonitor(cluster, server)) demoted.add(server);
      demoted.forEach(check);
    },
  };
}

function writesOf({ lineages, position }: ModelServer): Stream {
  return { lineages, offset: position.offset };
}

function hasLocalMonitor(cluster: Cluster, { n }: ModelServer): boolean {
  return [...cluster.hosts.values()].some((host) => host.n === n);
}
