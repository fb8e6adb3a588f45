import type { ServerId } from '../../../sentinel/index.js';
import { common, type Stream } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Site } from '../model/site.js';
import { Violation } from '../model/violation.js';

export function watchHistories(site: Site): Observer {
  const masters = new Set<ServerId>();
  /** An old master may have copied its extra writes from another one, so a saved copy from any server counts. */
  const kept: Stream[] = [];
  /** Old masters that have been told to follow but have not copied anything yet. */
  const demoted = new Set<ModelServer>();
  const judge = (server: ModelServer): void => {
    const master = server.master === null ? undefined : site.servers.get(server.master);
    if (master?.role === 'replica') return;
    demoted.delete(server);
    if (master === undefined) return;
    const own = writesOf(server);
    // Any other old master is checked when it is demoted in turn.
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
