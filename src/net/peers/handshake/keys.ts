// Derives the pre-shared keys of TLS, and the names of secrets, with HKDF-SHA256 (RFC 5869).

import { hkdfSync } from 'node:crypto';
import type { Opening } from './greeting.js';

/** Stands for the secret of a monitor that has none. Its links are encrypted, but not authenticated. */
export const NO_SECRET = '';

/** Authenticates removal notices, and nothing else. It can be kept after the secret, which it does not reveal. */
export function noticeKeyOf(secret: string): string {
  return derive(secret, 'notice key', []).toString('hex');
}

/** Names a secret between two monitors. The name is sent in the clear, and grants no access. */
export function keyIdOf(noticeKey: string, { from, to }: Pick<Opening, 'from' | 'to'>): string {
  return derive(noticeKey, 'key id', [from, to]).toString('hex');
}

/**
 * `source` is a secret for a link, or a notice key for a notice. The result depends on the whole opening, so a
 * connection that is reflected, or relayed to another monitor, or whose opening was altered, fails in TLS.
 */
export function pskOf(source: string, { from, to, keyIds }: Opening): Buffer {
  return derive(source, 'psk', [from, to, ...keyIds]);
}

function derive(source: string, purpose: string, context: readonly string[]): Buffer {
  return Buffer.from(hkdfSync('sha256', `quorate ${source}`, JSON.stringify(context), `quorate link ${purpose}`, 32));
}
