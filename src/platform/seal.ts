// Encrypts a password or secret for one process: X25519, HKDF-SHA256 and AES-256-GCM. The key also depends on the
// cluster secret. Opening thus takes both: an eavesdropper with a leaked secret lacks the private key, and an impostor
// who has substituted a public key lacks the secret.

import {
  createCipheriv,
  createDecipheriv,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  hkdfSync,
  randomBytes,
  type KeyObject,
} from 'node:crypto';

export interface SealKey {
  /** In base64url. */
  readonly publicKey: string;
  readonly privateKey: KeyObject;
}

/** Each key encrypts one message. */
const NONCE = Buffer.alloc(12);
const TAG_BYTES = 16;
/** Precedes the 32 bytes of an X25519 private key in PKCS #8 (RFC 8410). */
const PKCS8_PREFIX = Buffer.from('302e020100300506032b656e04220420', 'hex');

/** A key that exists only in memory. */
export function createSealKey(): SealKey {
  return readSealKey(createSealKeyText());
}

/** A private key that can be stored. */
export function createSealKeyText(): string {
  return `${randomBytes(32).toString('hex')}\n`;
}

/** Throws unless the text is from `createSealKeyText`. */
export function readSealKey(text: string): SealKey {
  // Not generateKeyPairSync: Node holds a key's mutex while it exports a JWK, and takes it again when the garbage
  // collector frees the job that generated the key. A collection during the export blocks the process for ever.
  const key = Buffer.concat([PKCS8_PREFIX, Buffer.from(text.trim(), 'hex')]);
  const privateKey = createPrivateKey({ key, format: 'der', type: 'pkcs8' });
  return { publicKey: privateKey.export({ format: 'jwk' }).x ?? '', privateKey };
}

/** The recipient needs one of the secrets, or none if there are none. Throws if `publicKey` is malformed. */
export function seal(text: string, publicKey: string, secrets: readonly string[]): string {
  const own = createSealKey();
  const boxes = keysOf(own, publicKey, secrets).map((key) => encrypt(text, key));
  return [own.publicKey, ...boxes].join('.');
}

/** Null if the text is malformed, or was sealed for another key or with other secrets. */
export function unseal(sealed: string, own: SealKey, secrets: readonly string[]): string | null {
  const [sender = '', ...boxes] = sealed.split('.');
  const keys = orNull(() => keysOf(own, sender, secrets)) ?? [];
  return keys.flatMap((key) => boxes.flatMap((box) => decrypt(box, key) ?? []))[0] ?? null;
}

/** Returns base64url. The key has 32 bytes, and must encrypt nothing else. */
export function encrypt(text: string, key: Buffer): string {
  const cipher = createCipheriv('aes-256-gcm', key, NONCE);
  return Buffer.concat([cipher.update(text), cipher.final(), cipher.getAuthTag()]).toString('base64url');
}

/** Null if the box is malformed, or was encrypted with another key. */
export function decrypt(box: string, key: Buffer): string | null {
  return orNull(() => open(box, key));
}

function keysOf({ privateKey }: SealKey, other: string, secrets: readonly string[]): readonly Buffer[] {
  const publicKey = createPublicKey({ key: { kty: 'OKP', crv: 'X25519', x: other }, format: 'jwk' });
  const shared = diffieHellman({ privateKey, publicKey });
  return (secrets.length === 0 ? [''] : secrets).map((secret) =>
    Buffer.from(hkdfSync('sha256', Buffer.concat([shared, Buffer.from(secret)]), '', 'quorate seal', 32)),
  );
}

function open(box: string, key: Buffer): string {
  const bytes = Buffer.from(box, 'base64url');
  const decipher = createDecipheriv('aes-256-gcm', key, NONCE, { authTagLength: TAG_BYTES });
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  return Buffer.concat([decipher.update(bytes.subarray(0, -TAG_BYTES)), decipher.final()]).toString();
}

function orNull<T>(attempt: () => T): T | null {
  try {
    return attempt();
  } catch {
    return null;
  }
}
