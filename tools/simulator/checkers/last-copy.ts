// Checks `last-copy`: no monitor destroys the last copy of an acknowledged write, by allowing the full sync that
// overwrites it, or by killing the server that has yet to save it. Applies to servers that can withhold full syncs.

import type { Observer, Cluster } from '../model/cluster.js';
import { commonOffset, type Stream } from '../model/lineage.js';
import { Violation } from '../model/violation.js';

export function watchLastCopies(cluster: Cluster): Observer {
  const saved: Stream[] = [];
  for (const server of cluster.servers.values()) {
    server.onDestroy = (by) => {
      if (server.servesFullSync === null) return;
      const own = server.data;
      const kept = by === 'a kill' ? (server.snapshotOffset ?? own.offset) : 0;
      const others = [...cluster.servers.values()].filter((each) => each !== server).map(({ data }) => data);
      const bytes = own.offset - Math.max(kept, ...[...others, ...saved].map((copy) => commonOffset(own, copy)));
      if (bytes > 0) throw new Violation('last-copy', `${by} destroys ${bytes} bytes that only ${server.id} has`);
    };
  }
  return {
    onAction: (server, action) => {
      if (action.kind === 'saveDivergedWrites') saved.push(server.data);
    },
  };
}
