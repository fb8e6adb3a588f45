// Checks that acknowledged writes survive: those that all servers once had (`acknowledged-writes`), and every
// synchronous commit (`lost-commit`).

import type { GroupState, ServerId } from '../../../sentinel/index.js';
import { holds, type Mark } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { configsOf } from '../model/timeouts.js';
import { Violation } from '../model/violation.js';
import { isNewer, newestGroupState, masterIn } from '../model/voters.js';

type Group = Pick<Cluster, 'servers' | 'excuse'>;

/** Records every write that a server has acknowledged to a client. */
export class Ledger {
  readonly observer: Observer = { onWrite: (server) => this.record(server) };
  readonly #cluster: Group;
  readonly #writes: Mark[] = [];
  /** The latest write that all servers have had at the same time. */
  #replicated: (Mark & { readonly origin: string }) | null = null;
  /** The origins of the servers that restarted empty. */
  readonly #emptyOrigins = new Set<string>();

  constructor(cluster: Group) {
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

  /** Call it after each write that the server has acknowledged. */
  record(server: ModelServer): void {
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
 * A server must have every promised commit whenever it acknowledges another one, or accepts a write as the master of
 * the newest group state. This rule has no excuses.
 *
 * While the newest group state guarantees replicas, every acknowledged commit is promised, however many the master
 * really waited for. A group state that guarantees none ends all promises, if an operator has ever asked for none. The
 * next one that guarantees some promises everything that its master has acknowledged so far. A master that was replaced
 * without a guarantee promises nothing.
 */
export function watchCommits(cluster: Cluster): Observer {
  const promised = new Map<string, Mark>();
  const acknowledged = new Map<ServerId, Mark>();
  const replaced = new Set<ServerId>();
  let newest: GroupState | null = null;
  const isGuaranteed = (groupState: GroupState | null): boolean =>
    groupState !== null && ((groupState.acknowledgements?.guaranteed ?? 0) > 0 || !wasAsynchronous(cluster));
  const check = (server: ModelServer): void => {
    for (const mark of promised.values()) {
      if (isHeldBy(server, mark)) continue;
      const text = `${server.id} is missing acknowledged commits: ${mark.lineage} up to ${mark.offset}`;
      throw new Violation('lost-commit', text);
    }
  };
  const onWritten = (groupState: GroupState | null): void => {
    if (groupState === null || (newest !== null && !isNewer(groupState, newest))) return;
    const [master, { phase }] = [masterIn(groupState), groupState];
    if (newest !== null && master !== newest.master) acknowledged.delete(master);
    const mark = isGuaranteed(newest) ? undefined : acknowledged.get(master);
    newest = groupState;
    if (phase === 'stable') replaced.delete(master);
    if (phase === 'promoting' && !isGuaranteed(groupState)) replaced.add(master);
    if (!isGuaranteed(groupState)) promised.clear();
    else if (mark !== undefined) promised.set(mark.lineage, mark);
  };
  return {
    onStored: (_host, { groupState }) => onWritten(groupState),
    onEffect: (_host, effect) => {
      if (effect.kind === 'send' && effect.message.kind === 'write') onWritten(effect.message.groupState);
    },
    onCommit: (server, mark) => {
      acknowledged.set(server.id, mark);
      if (!isGuaranteed(newest) || replaced.has(server.id)) return;
      if (mark.offset <= (promised.get(mark.lineage)?.offset ?? 0)) return;
      promised.set(mark.lineage, mark);
      check(server);
    },
    onWrite: (server) => {
      const groupState = promised.size === 0 ? null : newestGroupState(cluster);
      if (groupState?.phase === 'stable' && groupState.master === server.id) check(server);
    },
  };
}

function wasAsynchronous(cluster: Cluster): boolean {
  return [...cluster.hosts.values()].some((host) =>
    configsOf(cluster, host).some(({ acknowledgements = 0 }) => acknowledgements === 0),
  );
}

function isHeldBy(server: ModelServer, mark: Mark): boolean {
  return holds(server.lineages, server.position.offset, mark);
}

/** The first lineage of the server's stream, which changes only when the server loses its data. */
function originOf({ lineages }: ModelServer): string {
  return lineages[0]?.lineage ?? '';
}
