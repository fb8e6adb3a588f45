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

/** The key for the proofs of an opening: 64 hex digits. It can be kept after the secret, which it does not reveal. */
export function openingKeyOf(secret: string): string {
  return hmac(secret, ['opening key']);
}

/** HMAC-SHA256 of the dialler's greeting, in hex. It can be replayed, so it grants no access. */
export function proofOfOpening(openingKey: string, greeting: Greeting): string {
  return hmac(openingKey, ['opening', ...fieldsOf(greeting)]);
}

/** The dialler's first secret whose opening key is in `keys`: its index in each list. Null without one. */
export function findCommonKey(
  keys: readonly string[],
  opening: Opening,
): { readonly ours: number; readonly theirs: number } | null {
  const expected = keys.map((key) => proofOfOpening(key, opening));
  for (const [theirs, given] of opening.proofs.entries()) {
    const ours = expected.findIndex((proof) => constantTimeEqual(given, proof));
    if (ours >= 0) return { ours, theirs };
  }
  return null;
}

/** Proves to the sender of this opening, and only for its nonce, that the acceptor regards it as removed. */
export function proofOfRemoval(openingKey: string, opening: Greeting): string {
  return hmac(openingKey, ['removed', ...fieldsOf(opening)]);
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
