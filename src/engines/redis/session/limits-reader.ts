import type { RedisLink } from '../connection/link.js';
import { isForbidding } from '../connection/reply.js';
import { limitsIn, READ_LIMITS, type RedisLimits } from './write-limits.js';

/**
 * Reads the write limits of a master without a second round trip. If the last answer came from a master, limits and
 * role are asked for together.
 */
export interface LimitsReader {
  /** Must be called together with INFO, so that both go in one packet. */
  foresee(): Promise<RedisLimits | null>;
  /** The limits for the role in the INFO reply; null for a replica, or when the server does not tell. */
  settle(role: 'master' | 'replica', foreseen: RedisLimits | null): Promise<RedisLimits | null>;
}

/** If the server forbids CONFIG, it is not asked again on this connection. */
export function createLimitsReader(link: RedisLink): LimitsReader {
  let role: 'master' | 'replica' = 'master';
  let isForbidden = false;
  const read = async (): Promise<RedisLimits | null> => {
    if (isForbidden) return null;
    const reply = await link.call(...READ_LIMITS);
    isForbidden = isForbidding(reply);
    return limitsIn(reply);
  };
  return {
    foresee: async () => (role === 'master' ? read() : null),
    settle: async (told, foreseen) => {
      const expected = role;
      role = told;
      if (told === 'replica') return null;
      return expected === 'master' ? foreseen : read();
    },
  };
}
