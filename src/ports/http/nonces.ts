import { createHmac, randomBytes } from 'node:crypto';
import { constantTimeEqual } from '../../platform/secrets.js';
import type { Timers } from '../../platform/timers.js';

/** Nonces for one request each, so that nobody can repeat an intercepted request. */
export interface Nonces {
  issue(): string;
  /** False when it was not issued here, is too old, or was spent before. */
  spend(nonce: string): boolean;
}

/** Enough for slow hosts and networks. Normally a request follows its nonce at once. */
export const NONCE_LIFE_MS = 60_000;

/**
 * Issued nonces are not stored: each carries its time and a proof that this process made it, so strangers can ask for
 * any number. Only spent nonces are stored, until they expire, and only a signed request can spend one.
 */
export function createNonces(timers: Timers): Nonces {
  const key = randomBytes(32);
  /** Spent nonces with their expiry times, the earliest first. */
  const spent = new Map<string, number>();
  const nonceOf = (atMs: string, salt: string): string => {
    const proof = createHmac('sha256', key).update(`${atMs}.${salt}`).digest('hex');
    return `${atMs}.${salt}.${proof.slice(0, 32)}`;
  };
  const endOf = (nonce: string): number | null => {
    const [atMs = '', salt = ''] = nonce.split('.');
    return constantTimeEqual(nonce, nonceOf(atMs, salt)) ? Number(atMs) + NONCE_LIFE_MS : null;
  };

  return {
    issue: () => nonceOf(String(Math.floor(timers.nowMs())), randomBytes(16).toString('hex')),
    spend: (nonce) => {
      const nowMs = timers.nowMs();
      for (const [old, endMs] of spent) {
        if (endMs > nowMs) break;
        spent.delete(old);
      }
      const endMs = endOf(nonce);
      if (endMs === null || endMs <= nowMs || spent.has(nonce)) return false;
      spent.set(nonce, endMs);
      return true;
    },
  };
}
