// Checks that acknowledged writes survive: those that all servers once had (`acknowledged-writes`), and every
// synchronous commit (`lost-commit`).

import { holds, type Mark } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { Violation } from '../model/violation.js';
import { newestGroupState } from '../model/voters.js';

/** Records every write that a server has acknowledged to a client. */
export class Ledger {
  readonly observer: Observer = { onWrite: (server) => this.#record(server) };
  readonly #cluster: Cluster;
  readonly #writes: Mark[] = [];
  /** The latest write that all servers have had at the same time. */
  #replicated: (Mark & { readonly origin: string }) | null = null;
  /** The origins of the servers that restarted empty. */
  readonly #emptyOrigins = new Set<string>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  get hasEmptyRestart(): boolean {
    return this.#emptyOrigins.size > 0;
  }

  /** Servers that copy from this one are excused for missing older writes. */
  noteEmptyRestart(server: ModelServer): void {
    this.#emptyOrigins.add(originOf(server));
  }

  /** How many writes were acknowledged, and how many of them the master is missing. */
  count(master: ModelServer): { readonly acknowledged: number; readonly lost: number } {
    return { acknowledged: this.#writes.length, lost: this.#writes.filter((mark) => !isHeldBy(master, mark)).length };
  }

  /** Throws if the master is missing a write that all servers once had. */
  check(master: ModelServer): void {
    const replicated = this.#replicated;
    if (replicated === null || isHeldBy(master, replicated)) return;
    const origin = originOf(master);
    if (origin !== replicated.origin && this.#emptyOrigins.has(origin))
      return this.#cluster.excuse('acknowledged-writes/restarted-empty');
    const text = `${master.id} is missing writes that all servers had: ${replicated.lineage} up to ${replicated.offset}`;
    throw new Violation('acknowledged-writes', text);
  }

  #record(server: ModelServer): void {
    const previous = this.#writes.at(-1);
    if (previous !== undefined && [...this.#cluster.servers.values()].every((each) => isHeldBy(each, previous))) {
      this.check(server);
      this.#replicated = { ...previous, origin: originOf(server) };
    }
    const { lineage, offset } = server.position;
    this.#writes.push({ lineage, offset });
  }
}

/**
 * With synchronous replication, a server must have every acknowledged commit whenever it acknowledges another one, or
 * accepts a write as the master of the newest group state. This rule has no excuses.
 */
export function watchCommits(cluster: Cluster): Observer {
  const latest = new Map<string, Mark>();
  const check = ({ id, lineages, position }: ModelServer): void => {
    for (const mark of latest.values()) {
      if (holds(lineages, position.offset, mark)) continue;
      throw new Violation('lost-commit', `${id} is missing acknowledged commits: ${mark.lineage} up to ${mark.offset}`);
    }
  };
  return {
    onCommit: (server, mark) => {
      if (mark.offset <= (latest.get(mark.lineage)?.offset ?? 0)) return;
      latest.set(mark.lineage, mark);
      check(server);
    },
    onWrite: (server) => {
      const groupState = latest.size === 0 ? null : newestGroupState(cluster);
      if (groupState?.phase === 'stable' && groupState.master === server.id) check(server);
    },
  };
}

function isHeldBy(server: ModelServer, mark: Mark): boolean {
  return holds(server.lineages, server.position.offset, mark);
}

/** The first lineage of the server's stream, which changes only when the server loses its data. */
function originOf({ lineages }: ModelServer): string {
  return lineages[0]?.lineage ?? '';
}
