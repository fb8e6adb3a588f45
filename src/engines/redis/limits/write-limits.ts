// The settings `min-replicas-to-write` and `min-replicas-max-lag`. Redis is fenced by limits that it cannot meet.

import { parseWhole } from '../connection/info.js';
import { isForbidding, type RedisReply } from '../connection/reply.js';
import type { Command } from '../connection/transaction.js';
import type { RedisLink } from '../connection/link.js';

/**
 * Named as in `limits.json`. A master accepts writes only while this many replicas have responded within this
 * many seconds. 0 disables the check.
 */
export type WriteLimits = Readonly<Record<'min_replicas_to_write' | 'min_replicas_max_lag', number>>;

/** More replicas than any server can have, so a master that requires them refuses all writes. */
export const FENCE_REPLICAS = 1_000_000;

/** Uses a pattern, because CONFIG GET in Redis 6.2 accepts only one argument. */
export const READ_LIMITS: Command = ['CONFIG', 'GET', 'min-replicas-*'];

/** Parses the reply to READ_LIMITS; null if it does not contain both limits. */
export function limitsIn(reply: RedisReply): WriteLimits | null {
  if (reply.kind !== 'value' || !Array.isArray(reply.value)) return null;
  const values: readonly unknown[] = reply.value;
  const numberOf = (name: string): number | null => {
    const value = values[values.indexOf(name) + 1];
    return values.includes(name) && typeof value === 'string' ? parseWhole(value) : null;
  };
  const min_replicas_to_write = numberOf('min-replicas-to-write');
  const min_replicas_max_lag = numberOf('min-replicas-max-lag');
  return min_replicas_to_write === null || min_replicas_max_lag === null
    ? null
    : { min_replicas_to_write, min_replicas_max_lag };
}

/** The lag matters because 0 disables the replica check. */
export function isFence({ min_replicas_to_write, min_replicas_max_lag }: WriteLimits): boolean {
  return min_replicas_to_write >= FENCE_REPLICAS && min_replicas_max_lag > 0;
}

/** Redis' own default for the lag. */
export const LAG_SECONDS = 10;

/** Returns fencing limits that preserve the operator's lag. */
export function fenceOver(limits: WriteLimits | null): WriteLimits {
  return { min_replicas_to_write: FENCE_REPLICAS, min_replicas_max_lag: limits?.min_replicas_max_lag || LAG_SECONDS };
}

/** Two commands, because Redis 6.2 sets one parameter at a time. */
export function commandsToSet({ min_replicas_to_write, min_replicas_max_lag }: WriteLimits): readonly Command[] {
  return [
    ['CONFIG', 'SET', 'min-replicas-max-lag', String(min_replicas_max_lag)],
    ['CONFIG', 'SET', 'min-replicas-to-write', String(min_replicas_to_write)],
  ];
}

/** Combines the operator's limits, if any, with the group's. */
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
 * Reads a master's write limits without a second round trip, by prefetching them if the server was last a master. If
 * CONFIG is forbidden, it is not retried on this connection.
 */
export class LimitsReader {
  readonly #link: RedisLink;
  #role: 'master' | 'replica' = 'master';
  #isForbidden = false;

  constructor(link: RedisLink) {
    this.#link = link;
  }

  /** Call before a change of the role. */
  expect(role: 'master' | 'replica'): void {
    this.#role = role;
  }

  /** Must be called together with INFO, so that both go in one packet. */
  async prefetch(): Promise<WriteLimits | null> {
    return this.#role === 'master' ? this.#read() : null;
  }

  /** The limits for the role that INFO reported; null for a replica, or if they are unreadable. */
  async settle(role: 'master' | 'replica', prefetched: WriteLimits | null): Promise<WriteLimits | null> {
    const expected = this.#role;
    this.#role = role;
    if (role === 'replica') return null;
    return expected === 'master' ? prefetched : this.#read();
  }

  async #read(): Promise<WriteLimits | null> {
    if (this.#isForbidden) return null;
    const reply = await this.#link.call(...READ_LIMITS);
    this.#isForbidden = isForbidding(reply);
    return limitsIn(reply);
  }
}
