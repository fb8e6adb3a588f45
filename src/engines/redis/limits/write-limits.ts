// The settings `min-replicas-to-write` and `min-replicas-max-lag`. Redis is fenced by limits that it cannot meet.

import { parseWhole } from '../connection/info.js';
import { isForbidding, type RedisReply } from '../connection/reply.js';
import type { Words } from '../connection/transaction.js';
import type { RedisLink } from '../connection/link.js';

/**
 * The write limits of Redis, named as in `limits-GROUP.json`. A master takes writes only while so many replicas have
 * answered within so many seconds. 0 switches this off.
 */
export type WriteLimits = Readonly<Record<'min_replicas_to_write' | 'min_replicas_max_lag', number>>;

/** More replicas than any server can have: a master that demands so many takes no write. */
const FENCE_REPLICAS = 1_000_000;

/** Reads both limits at once; a pattern, because Redis 6.2 takes only one name. */
export const READ_LIMITS: Words = ['CONFIG', 'GET', 'min-replicas-*'];

/** The limits in the reply to READ_LIMITS; null when the server did not tell. */
export function limitsIn(reply: RedisReply): WriteLimits | null {
  if (reply.kind !== 'value' || !Array.isArray(reply.value)) return null;
  const words: readonly unknown[] = reply.value;
  const numberOf = (name: string): number | null => {
    const value = words[words.indexOf(name) + 1];
    return words.includes(name) && typeof value === 'string' ? parseWhole(value) : null;
  };
  const min_replicas_to_write = numberOf('min-replicas-to-write');
  const min_replicas_max_lag = numberOf('min-replicas-max-lag');
  return min_replicas_to_write === null || min_replicas_max_lag === null
    ? null
    : { min_replicas_to_write, min_replicas_max_lag };
}

/** Whether these are the limits of a fence. With a lag of 0 Redis does not count replicas at all. */
export function isFence({ min_replicas_to_write, min_replicas_max_lag }: WriteLimits): boolean {
  return min_replicas_to_write >= FENCE_REPLICAS && min_replicas_max_lag > 0;
}

/** Redis' own default for the lag. */
const LAG_SECONDS = 10;

/** The fence for a server with these limits: a lag that the operator set stays. */
export function fenceOver(limits: WriteLimits | null): WriteLimits {
  return { min_replicas_to_write: FENCE_REPLICAS, min_replicas_max_lag: limits?.min_replicas_max_lag || LAG_SECONDS };
}

/** The commands that set limits; two, because Redis 6.2 sets one at a time. */
export function wordsToSet({ min_replicas_to_write, min_replicas_max_lag }: WriteLimits): readonly Words[] {
  return [
    ['CONFIG', 'SET', 'min-replicas-max-lag', String(min_replicas_max_lag)],
    ['CONFIG', 'SET', 'min-replicas-to-write', String(min_replicas_to_write)],
  ];
}

/** The stricter of the operator's own limits, if there are some, and those that the group asks for. */
export function stricter(own: WriteLimits | null, configured: WriteLimits): WriteLimits {
  if (own === null) return configured;
  if (configured.min_replicas_to_write === 0) return own;
  if (own.min_replicas_to_write === 0 || own.min_replicas_max_lag === 0) return configured;
  return {
    min_replicas_to_write: Math.max(own.min_replicas_to_write, configured.min_replicas_to_write),
    min_replicas_max_lag: Math.min(own.min_replicas_max_lag, configured.min_replicas_max_lag),
  };
}

/**
 * Reads the write limits of a master without a second round trip. If the last answer came from a master, limits and
 * role are asked for together. If the server forbids CONFIG, it is not asked again on this connection.
 */
export class LimitsReader {
  readonly #link: RedisLink;
  #role: 'master' | 'replica' = 'master';
  #isForbidden = false;

  constructor(link: RedisLink) {
    this.#link = link;
  }

  /** Must be called together with INFO, so that both go in one packet. */
  async foresee(): Promise<WriteLimits | null> {
    return this.#role === 'master' ? this.#read() : null;
  }

  /** The limits for the role in the INFO reply; null for a replica, or when the server does not tell. */
  async settle(told: 'master' | 'replica', foreseen: WriteLimits | null): Promise<WriteLimits | null> {
    const expected = this.#role;
    this.#role = told;
    if (told === 'replica') return null;
    return expected === 'master' ? foreseen : this.#read();
  }

  async #read(): Promise<WriteLimits | null> {
    if (this.#isForbidden) return null;
    const reply = await this.#link.call(...READ_LIMITS);
    this.#isForbidden = isForbidding(reply);
    return limitsIn(reply);
  }
}
