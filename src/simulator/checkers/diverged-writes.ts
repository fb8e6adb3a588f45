import type { ServerId } from '../../../sentinel/index.js';
import { common, type Stream } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Site } from '../model/site.js';
import { Violation } from '../model/violation.js';

/**
 * Checks that an old master follows a new one only after the writes that only the old master has were kept. If it is told
 * to follow a replica, nothing is lost until that replica is promoted.
 */
export function watchHistories(site: Site): Observer {
  const masters = new Set<ServerId>();
  /** A server may have copied its extra writes from another old master, so the copy of any server counts. */
  const kept: Stream[] = [];
  /** Old masters that were told to follow, and have not copied anything yet. */
  const demoted = new Set<ModelServer>();
  const judge = (server: ModelServer): void => {
    const master = server.master === null ? undefined : site.servers.get(server.master);
    if (master?.role === 'replica') return;
    demoted.delete(server);
    if (master === undefined) return;
    const own = writesOf(server);
    // Another old master is judged when it follows, too.
    const others = [...site.servers.values()].filter(({ role }) => role === 'master').map(writesOf);
    const safe = Math.max(...[...others, ...kept].map((copy) => common(own, copy)));
    if (safe >= own.offset) return;
    const text = `${server.id} is to follow ${master.id} and loses ${own.offset - safe} bytes that nobody kept`;
    throw new Violation('kept-history', text);
  };
  return {
    onMoment: () => {
      for (const { id, role } of site.servers.values()) {
        if (role === 'master') masters.add(id);
        else masters.delete(id);
      }
    },
    onAction: (server, action) => {
      if (action.kind === 'saveDivergedWrites') kept.push(writesOf(server));
      if (action.kind === 'follow' && masters.has(server.id) && hasLocalMonitor(site, server)) demoted.add(server);
      demoted.forEach(judge);
    },
  };
}

function writesOf({ lineages, position }: ModelServer): Stream {
  return { lineages, offset: position.offset };
}

function hasLocalMonitor(site: Site, { n }: ModelServer): boolean {
  return [...site.hosts.values()].some((host) => host.n === n);
}
