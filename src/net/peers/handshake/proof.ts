// Proofs of the shared secret, and derivation of the link keys.

import { createHmac, hkdfSync } from 'node:crypto';
import { constantTimeEqual } from '../../../platform/secrets.js';
import type { Greeting, Opening } from './greeting.js';

/** Proofs and keys are specific to one end, which prevents reflection attacks. */
export type LinkEnd = 'dialler' | 'acceptor';

/** Both greetings of one handshake, and the connection over which they came. */
export interface Greetings {
  readonly dialler: Greeting;
  readonly acceptor: Greeting;
  /** Makes a proof useless to a man in the middle, who has a separate TLS connection to each end. Empty without TLS. */
  readonly binding: string;
}

/** Keys of the two directions of one link, as one of its ends uses them. */
export interface LinkKeys {
  readonly outgoing: Buffer;
  readonly incoming: Buffer;
}

const KEY_BYTES = 32;

/**
 * HMAC-SHA256 of the dialler's greeting, in hex. It requires the secret, but can be replayed, so it grants no access.
 */
export function proofOfOpening(secret: string, greeting: Greeting): string {
  return hmac(secret, ['opening', ...fieldsOf(greeting)]);
}

/** The first secret of the dialler that this end also knows, and its index in the dialler's list; null without one. */
export function findCommonSecret(
  secrets: readonly string[],
  opening: Opening,
): { readonly secret: string; readonly index: number } | null {
  const own = secrets.map((secret) => ({ secret, proof: proofOfOpening(secret, opening) }));
  for (const [index, given] of opening.proofs.entries()) {
    const found = own.find(({ proof }) => constantTimeEqual(given, proof));
    if (found !== undefined) return { secret: found.secret, index };
  }
  return null;
}

/** HMAC-SHA256 over the end and both greetings: 64 hex digits. */
export function proofOf(end: LinkEnd, secret: string, greetings: Greetings): string {
  return hmac(secret, [`proof of ${end}`, ...fieldsOfBoth(greetings)]);
}

/** Compares in constant time. */
export function isProofOf(end: LinkEnd, secret: string, claim: { greetings: Greetings; proof: string }): boolean {
  return constantTimeEqual(claim.proof, proofOf(end, secret, claim.greetings));
}

/** HKDF-SHA256 (RFC 5869) of the secret, bound to both greetings; one key per direction. */
export function keysOf(end: LinkEnd, secret: string, greetings: Greetings): LinkKeys {
  // HKDF takes at most 1024 bytes of context; the greetings may be longer.
  const derive = (sender: LinkEnd): Buffer => {
    const context = hmac('', [`frames of ${sender}`, ...fieldsOfBoth(greetings)]);
    return Buffer.from(hkdfSync('sha256', secret, '', context, KEY_BYTES));
  };
  const other = end === 'dialler' ? 'acceptor' : 'dialler';
  return { outgoing: derive(end), incoming: derive(other) };
}

function fieldsOfBoth({ dialler, acceptor, binding }: Greetings): readonly string[] {
  return [...fieldsOf(dialler), ...fieldsOf(acceptor), binding];
}

function fieldsOf({ monitor, peer, runId, instance, nonce, name, version, protocols }: Greeting): readonly string[] {
  const { oldest, newest, level } = protocols;
  return [monitor, peer, runId, instance, nonce, name, version, `${oldest} ${newest} ${level}`];
}

/** JSON makes the encoding of the fields unambiguous. */
function hmac(key: string, fields: readonly string[]): string {
  return createHmac('sha256', key)
    .update(JSON.stringify(['quorate link', ...fields]))
    .digest('hex');
}
