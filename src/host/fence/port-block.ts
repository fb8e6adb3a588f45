// Blocks all access to local servers, except by this monitor, through `quorate-block`.

import { serverId, type ServerId } from '../../../sentinel/index.js';
import { listenerOf, type ThisHost } from '../../platform/endpoint/resolver.js';
import { createMutex } from '../../platform/mutex.js';
import type { LineCoprocess } from '../../platform/processes/coprocess.js';
import { BatchQueue, MAX_BATCH } from './batch-queue.js';
import { outcomeOf, outcomesOf, done, failed, type FenceOutcome } from './method.js';

export interface PortBlock {
  /** Drops all packets, including replies in flight. */
  block(server: ServerId, timeoutMs: number): Promise<FenceOutcome>;
  /** Reapplies an existing block, which another program may have flushed, and resolves an uncertain one. */
  renew(server: ServerId, timeoutMs: number): Promise<FenceOutcome>;
  /** Succeeds immediately if the server is not blocked. */
  unblock(server: ServerId, timeoutMs: number): Promise<FenceOutcome>;
  /** Like `unblock`, but also finds a block that a previous run has left. */
  clear(server: ServerId, timeoutMs: number): Promise<FenceOutcome>;
  isBlocked(server: ServerId): boolean;
  /** Also true if a request timed out and left the state unknown. */
  mayBeBlocked(server: ServerId): boolean;
  /** Called at startup. Of the blocks left by a previous run, retains those of `servers` and removes the rest. */
  retain(servers: readonly ServerId[], timeoutMs: number): Promise<FenceOutcome>;
}

interface BlockRequest {
  readonly kind: 'block' | 'renew' | 'unblock' | 'clear';
  readonly server: ServerId;
  readonly timeoutMs: number;
}

/** The requests for one server take effect in order. Concurrent requests for many servers share one run of nft. */
export function createPortBlock(open: () => LineCoprocess, self?: ThisHost): PortBlock {
  const blocks = new ListenerBlocks(open);
  const inOrder = createMutex();
  const queue = new BatchQueue<BlockRequest>('block', (kind, requests) => {
    const servers = requests.map(({ server }) => server);
    return inOrder(() => blocks[kind](servers, Math.max(...requests.map(({ timeoutMs }) => timeoutMs))));
  });
  const listener = (server: ServerId): ServerId => listenerOf(server, self);
  const request = (kind: BlockRequest['kind']) => (server: ServerId, timeoutMs: number) =>
    queue.add({ kind, server: listener(server), timeoutMs });
  return {
    block: request('block'),
    renew: request('renew'),
    unblock: request('unblock'),
    clear: request('clear'),
    isBlocked: (server) => blocks.isBlocked(listener(server)),
    mayBeBlocked: (server) => blocks.mayBeBlocked(listener(server)),
    retain: (servers, timeoutMs) => inOrder(() => blocks.retain(servers.map(listener), timeoutMs)),
  };
}

/** A stalled program may apply a block long after its timeout. Listings are at least a second apart. */
const LISTINGS_AFTER_TIMEOUT = 120;

/** Takes the servers as `quorate-block` knows them, and returns an outcome for each. Calls must not overlap. */
class ListenerBlocks {
  readonly #open: () => LineCoprocess;
  readonly #blocked = new Set<ServerId>();
  /** Servers whose block may be in place, or may still take effect, with the number of listings that are still due. */
  readonly #uncertain = new Map<ServerId, number>();

  constructor(open: () => LineCoprocess) {
    this.#open = open;
  }

  isBlocked(server: ServerId): boolean {
    return this.#blocked.has(server);
  }

  mayBeBlocked(server: ServerId): boolean {
    return this.#blocked.has(server) || this.#uncertain.has(server);
  }

  async block(servers: readonly ServerId[], timeoutMs: number): Promise<readonly FenceOutcome[]> {
    const outcomes = await this.#ask('block', servers, timeoutMs);
    for (const [server, { result }] of outcomes) {
      if (result === 'done') this.#blocked.add(server);
      if (result === 'failed') this.#uncertain.set(server, LISTINGS_AFTER_TIMEOUT);
    }
    return servers.flatMap((server) => outcomes.get(server) ?? []);
  }

  async renew(servers: readonly ServerId[], timeoutMs: number): Promise<readonly FenceOutcome[]> {
    const uncertain = servers.filter((server) => this.#uncertain.has(server));
    if (uncertain.length > 0) await this.#list(uncertain, timeoutMs);
    const blocked = servers.filter((server) => this.isBlocked(server));
    const outcomes = await this.block(blocked, timeoutMs);
    return servers.map((server) => outcomes[blocked.indexOf(server)] ?? done('is not known to be blocked'));
  }

  async unblock(servers: readonly ServerId[], timeoutMs: number): Promise<readonly FenceOutcome[]> {
    const suspects = servers.filter((server) => this.mayBeBlocked(server));
    const outcomes = await this.#ask('unblock', suspects, timeoutMs);
    return servers.map((server) => {
      const outcome = outcomes.get(server) ?? done('was not blocked');
      if (outcome.result === 'done') this.#blocked.delete(server);
      // The program may never have worked, in which case nothing is blocked. That must not prevent unfencing.
      else if (!this.isBlocked(server)) return done(`may still be blocked: ${outcome.detail}`);
      return outcome;
    });
  }

  async clear(servers: readonly ServerId[], timeoutMs: number): Promise<readonly FenceOutcome[]> {
    const listed = await this.#list(servers, timeoutMs);
    return listed.result === 'done' ? this.unblock(servers, timeoutMs) : servers.map(() => listed);
  }

  async retain(servers: readonly ServerId[], timeoutMs: number): Promise<FenceOutcome> {
    const listed = await this.#list(servers, timeoutMs);
    if (listed.result !== 'done') return listed;
    const kept = new Set(servers);
    const others = [...this.#blocked].filter((server) => !kept.has(server));
    const outcomes = await this.unblock(others, timeoutMs);
    const index = outcomes.findIndex(({ result }) => result !== 'done');
    if (index >= 0) return failed(`${others[index]}: ${outcomes[index]?.detail}`);
    return done(this.#blocked.size === 0 ? 'no server is blocked' : `still blocked: ${[...this.#blocked].join(', ')}`);
  }

  async #ask(verb: 'block' | 'unblock', servers: readonly ServerId[], timeoutMs: number) {
    const outcomes = new Map<ServerId, FenceOutcome>();
    for (let start = 0; start < servers.length; start += MAX_BATCH) {
      const batch = servers.slice(start, start + MAX_BATCH);
      const results = outcomesOf(await this.#open().ask(`${verb} ${batch.join(' ')}`, timeoutMs), batch.length);
      for (const [index, server] of batch.entries()) outcomes.set(server, results[index] ?? failed('no result'));
    }
    return outcomes;
  }

  /** Reads the blocked servers. On failure, the state of `servers` becomes uncertain. */
  async #list(servers: readonly ServerId[], timeoutMs: number): Promise<FenceOutcome> {
    const outcome = outcomeOf(await this.#open().ask('list', timeoutMs));
    const listed = outcome.result === 'done' ? outcome.detail.split(' ').filter((each) => each !== '') : [];
    for (const server of listed) this.#blocked.add(serverId(server));
    for (const server of servers) {
      const due = (this.#uncertain.get(server) ?? 1) - Number(outcome.result !== 'failed');
      if (due > 0) this.#uncertain.set(server, due);
      else this.#uncertain.delete(server);
    }
    return outcome;
  }
}
