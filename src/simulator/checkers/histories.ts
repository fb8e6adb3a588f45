import type { ServerId } from '../../../sentinel/index.js';
import { common } from '../model/lineage.js';
import type { Stream } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Site } from '../model/site.js';
import { Violation } from '../model/violation.js';

/** Checks that an old master follows a new one only after the writes that only the old master has were kept. */
export function watchHistories(site: Site): Observer {
  const masters = new Set<ServerId>();
  /** A server may have copied its extra writes from another old master, so the copy of any server counts. */
  const kept: Stream[] = [];
  return {
    onMoment: () => {
      for (const { id, role } of site.servers.values()) {
        if (role === 'master') masters.add(id);
        else masters.delete(id);
      }
    },
    onAction: (server, action) => {
      const { id } = server;
      const own = writesOf(server);
      if (action.kind === 'keepHistory') kept.push(own);
      if (action.kind !== 'follow' || !masters.has(id) || !hasKeeper(site, server)) return;
      const master = site.servers.get(action.master);
      if (master === undefined) return;
      const safe = Math.max(...[writesOf(master), ...kept].map((copy) => common(own, copy)));
      if (safe >= own.offset) return;
      const text = `${id} is to follow ${master.id} and loses ${own.offset - safe} bytes that nobody kept`;
      throw new Violation('kept-history', text);
    },
  };
}

function writesOf({ lineage, position }: ModelServer): Stream {
  return { lineage, offset: position.offset };
}

function hasKeeper(site: Site, { n }: ModelServer): boolean {
  return [...site.hosts.values()].some((host) => host.n === n);
}
