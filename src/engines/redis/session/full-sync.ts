// Prevents a server that may have restarted with stale data from overwriting its replicas by a full sync
// (docs/internals/adr/0056-no-copy-before-acceptance.md). A server in service withholds them only from members that
// may have writes which it lacks.

import type { FullSyncRule, ServerId, ServerReport } from '../../../../sentinel/index.js';
import type { Timers } from '../../../platform/timers.js';
import { parseInfo, parsePairs, parseWhole, type InfoFields } from '../connection/info.js';
import type { RedisLink } from '../connection/link.js';
import { settingOf, textOf } from '../connection/reply.js';
import type { Command } from '../connection/transaction.js';
import { serverOf } from './report.js';
import { isFence, limitsIn, READ_LIMITS } from '../limits/write-limits.js';

export const DELAY = 'repl-diskless-sync-delay';
/** The maximum that Redis accepts, in seconds. */
export const FOR_EVER = 2_147_483_647;

/** Replicas that request a full sync wait and retain their data. Partial resynchronisation is unaffected. */
export const WITHHOLD_FULL_SYNC: Command = ['CONFIG', 'SET', DELAY, String(FOR_EVER)];
export const ALLOW_FULL_SYNC: Command = ['CONFIG', 'SET', DELAY, '0'];
export const FULL_SYNC: Command = ['PSYNC', '?', '-1'];

/** A client without an address is a backup. */
export type WaitingClients = readonly (ServerId | null)[];

/** Starts a full sync for exactly the clients that `mayServe` accepts. */
export type Barrier = (mayServe: (waiting: WaitingClients) => boolean) => Promise<void>;

/** The barrier holds up all clients for a moment, so it is not used again for this long, whether it has succeeded or not. */
const BARRIER_INTERVAL_MS = 1500;

/** Tracks one server across reconnects and restarts. */
export class FullSyncGuard {
  #process = { instance: '', isFirstUnfenceDue: false };
  #reconciled = '';
  #rule: FullSyncRule | null = null;
  #lineage: string | undefined;
  /** The waiting clients, and since when each has been seen. */
  #waiting = new Map<ServerId | null, number>();
  #barrierDueAtMs = Number.NEGATIVE_INFINITY;
  readonly #timers: Timers;
  readonly #barrier: Barrier;

  constructor(timers: Timers, barrier: Barrier) {
    this.#timers = timers;
    this.#barrier = barrier;
  }

  get hasRule(): boolean {
    return this.#rule !== null;
  }

  limit(rule: FullSyncRule | null): void {
    this.#rule = rule;
  }

  /** Call whenever INFO replication is read. */
  note(lineage: string | undefined, waiting: WaitingClients): void {
    this.#lineage = lineage;
    this.#waiting = new Map(waiting.map((client) => [client, this.#waiting.get(client) ?? this.#timers.nowMs()]));
    if (waiting.length > 0) this.invalidate();
  }

  /** Call with every probe report. Sends commands only when the server's state has changed. */
  async reconcile(link: RedisLink, { instance, role, isFenced, upstream }: ServerReport): Promise<void> {
    const isFencedMaster = role === 'master' && isFenced === true;
    if (this.#process.instance !== instance) this.#process = { instance, isFirstUnfenceDue: isFencedMaster };
    const mayAllow = this.mayAllow();
    const state = [instance, isFenced, upstream?.master, upstream?.isLinked, mayAllow].join();
    if (state === this.#reconciled) return;
    const isInService = isFenced === false || upstream?.isLinked === true;
    if (isFencedMaster) await withhold(link);
    else if (isInService && mayAllow !== null && (await isWithholding(link)) === mayAllow) {
      await link.call(...(mayAllow ? ALLOW_FULL_SYNC : WITHHOLD_FULL_SYNC));
    }
    this.#reconciled = state;
    if (isInService && mayAllow === false && this.#mayServe([...this.#waiting.keys()])) await this.#maybeUseBarrier();
  }

  /**
   * Whether the server may run without a delay; null if the rule was made for another lineage. Redis cannot withhold a
   * full sync from a single client. So while a member may be ahead, the delay is lifted only as long as others wait, and
   * not at all if that member could join them.
   */
  mayAllow(): boolean | null {
    if (this.#rule === null) return true;
    const { lineage, withheldFrom, needsBarrier } = this.#rule;
    if (lineage !== this.#lineage) return null;
    return withheldFrom.length === 0 || (!needsBarrier && this.#mayServe([...this.#waiting.keys()]));
  }

  #mayServe(waiting: WaitingClients): boolean {
    if (this.#rule === null || waiting.length === 0) return false;
    const { withheldFrom, servedTo, unknownWaitMs } = this.#rule;
    const nowMs = this.#timers.nowMs();
    const hasWaited = (client: ServerId): boolean => nowMs - (this.#waiting.get(client) ?? nowMs) >= unknownWaitMs;
    return waiting.every(
      (client) => client === null || servedTo.includes(client) || (!withheldFrom.includes(client) && hasWaited(client)),
    );
  }

  async #maybeUseBarrier(): Promise<void> {
    if (this.#timers.nowMs() < this.#barrierDueAtMs) return;
    this.#barrierDueAtMs = Number.POSITIVE_INFINITY;
    await this.#barrier((waiting) => this.#mayServe(waiting));
    this.#barrierDueAtMs = this.#timers.nowMs() + BARRIER_INTERVAL_MS;
  }

  /** Makes the next probe read the delay. A server can leave a state and return to it between two probes. */
  invalidate(): void {
    this.#reconciled = '';
  }

  /** True once for a process first seen as a fenced master, whose redis.conf may not withhold full syncs yet. */
  takeFirstUnfence(): boolean {
    const { isFirstUnfenceDue } = this.#process;
    this.#process = { ...this.#process, isFirstUnfenceDue: false };
    return isFirstUnfenceDue;
  }
}

/** The clients that wait for a snapshot, according to INFO replication. */
export function waitingClientsOf(fields: InfoFields): WaitingClients {
  const waiting: (ServerId | null)[] = [];
  for (let n = 0; fields.has(`slave${n}`); n++) {
    const text = fields.get(`slave${n}`) ?? '';
    if (!text.includes('state=wait_bgsave')) continue;
    const pairs = parsePairs(text);
    waiting.push(serverOf(pairs.get('ip'), pairs.get('port')));
  }
  return waiting;
}

/** Redis has one child process at a time, and starts no full sync until that has ended. */
export async function isForking(link: RedisLink): Promise<boolean> {
  const fields = parseInfo(textOf(await link.call('INFO', 'persistence')));
  return ['rdb_bgsave', 'aof_rewrite', 'module_fork'].some((child) => fields.get(`${child}_in_progress`) === '1');
}

export async function isWithholding(link: RedisLink): Promise<boolean> {
  return (await readDelay(link)) === FOR_EVER;
}

/**
 * A promoted or unfenced process has a delay of 0. The first monitor to see any other delay makes it infinite, and
 * reverts that if the local monitor has unfenced the server in the meantime.
 */
async function withhold(link: RedisLink): Promise<void> {
  const delay = await readDelay(link);
  if (delay === null || delay === 0 || delay === FOR_EVER) return;
  const [, limitsReply] = await Promise.all([link.call(...WITHHOLD_FULL_SYNC), link.call(...READ_LIMITS)]);
  const limits = limitsIn(limitsReply);
  if (limits !== null && !isFence(limits)) await link.call(...ALLOW_FULL_SYNC);
}

export async function readDelay(link: RedisLink): Promise<number | null> {
  return parseWhole(settingOf(await link.call('CONFIG', 'GET', DELAY)) ?? undefined);
}
