import { holds, type Mark } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Site } from '../model/site.js';
import { Violation } from '../model/violation.js';

/** Every write that a server has acknowledged to a client. */
export interface Ledger {
  readonly observer: Observer;
  /** How many writes were acknowledged, and how many of them the master lacks. */
  readonly count: (master: ModelServer) => { readonly acknowledged: number; readonly lost: number };
  /** Call this when a server came back without its data. Servers that copy from it may then lack older writes. */
  readonly forgive: (server: ModelServer) => void;
  /** Whether `forgive` was ever called. */
  readonly isForgiven: () => boolean;
  /** Throws if the master lacks a write that all servers had at one time. */
  readonly settle: (master: ModelServer) => void;
}

/** Remembers all acknowledged writes. A write that all servers had at one time must never be lost. */
export function keepLedger(site: Site): Ledger {
  const writes: Mark[] = [];
  let latest: Mark | null = null;
  let safe: (Mark & { readonly origin: string }) | null = null;
  const emptied = new Set<string>();
  const settle = (server: ModelServer): void => {
    if (safe === null || isHeldBy(server, safe)) return;
    const origin = originOf(server);
    if (origin !== safe.origin && emptied.has(origin)) return site.excuse('acknowledged-writes/came-back-empty');
    const text = `${server.id} lacks what all servers held: ${safe.lineage} up to ${safe.offset}`;
    throw new Violation('acknowledged-writes', text);
  };
  return {
    observer: {
      onWrite: (server) => {
        const { lineage, offset } = server.position;
        const mark = latest;
        if (mark !== null && [...site.servers.values()].every((each) => isHeldBy(each, mark))) {
          settle(server);
          safe = { ...mark, origin: originOf(server) };
        }
        latest = { lineage, offset };
        writes.push(latest);
      },
    },
    count: (master) => ({
      acknowledged: writes.length,
      lost: writes.filter((mark) => !isHeldBy(master, mark)).length,
    }),
    isForgiven: () => emptied.size > 0,
    forgive: (server) => void emptied.add(originOf(server)),
    settle,
  };
}

function isHeldBy(server: ModelServer, mark: Mark): boolean {
  return holds(server.lineages, server.position.offset, mark);
}

/** The first lineage of the server's stream. A server that lost its data begins with another one. */
function originOf({ lineages }: ModelServer): string {
  return lineages[0]?.lineage ?? '';
}
