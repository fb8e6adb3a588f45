// Signs and verifies requests: HMAC-SHA256 with the cluster secrets, Ed25519 with an access key.

import {
  createHash,
  createHmac,
  createPrivateKey,
  createPublicKey,
  randomBytes,
  sign,
  verify,
  type KeyObject,
} from 'node:crypto';
import { constantTimeEqual } from '../platform/secrets.js';
import { authorization, pkcs8Of, signedText, type PrivateKey, type SignedRequest } from './signed-request.js';

/** The parsed `Authorization` header. The other signed values come from the request itself. */
export type Claim = Pick<SignedRequest, 'nonce' | 'user' | 'digest' | 'key'> & {
  /** One for each of the sender's secrets. */
  readonly signatures: readonly string[];
};

/** Returns the value of the `Authorization` header. */
export function signRequest(request: SignedRequest, secrets: readonly string[]): string {
  return authorization(
    request,
    secrets.map((secret) => signatureOf(request, secret)),
  );
}

/** Returns the value of the `Authorization` header. */
export function signWithKey(request: SignedRequest, key: PrivateKey): string {
  const named = { ...request, key: key.name };
  return authorization(named, [sign(null, Buffer.from(signedText(named)), importKey(key)).toString('hex')]);
}

/** Null if the header is malformed. */
export function readClaim(header: string): Claim | null {
  const [, key, nonce, user, digest, signatures] = HEADER.exec(header) ?? [];
  if (nonce === undefined || user === undefined || digest === undefined || signatures === undefined) return null;
  return { key, nonce, user, digest, signatures: signatures.split(' ') };
}

const HEADER =
  /^Quorate (?:key="([\w.-]{1,64})", )?nonce="([\w.]{1,128})", user="([!#-~]{1,128})", digest="([0-9a-f]{64})", signature="([0-9a-f ]{64,2048})"$/;

/** Whether any signature matches any secret. Compares in constant time. */
export function isSigned(request: SignedRequest, { signatures }: Claim, secrets: readonly string[]): boolean {
  const expected = secrets.map((secret) => signatureOf(request, secret));
  return expected.some((local) => signatures.some((given) => constantTimeEqual(given, local)));
}

/** `publicKey` is in hex. */
export function isSignedByKey(
  request: SignedRequest,
  { signatures: [signature = ''] }: Claim,
  publicKey: string,
): boolean {
  const key = { kty: 'OKP', crv: 'Ed25519', x: Buffer.from(publicKey, 'hex').toString('base64url') };
  return verify(null, Buffer.from(signedText(request)), { key, format: 'jwk' }, Buffer.from(signature, 'hex'));
}

export function generateKey(name: string): PrivateKey {
  return { name, seed: randomBytes(32).toString('hex') };
}

/** In hex. */
export function publicKeyOf(key: PrivateKey): string {
  const { x = '' } = createPublicKey(importKey(key)).export({ format: 'jwk' });
  return Buffer.from(x, 'base64url').toString('hex');
}

export function digestOf(body: string | Buffer): string {
  return createHash('sha256').update(body).digest('hex');
}

function signatureOf(request: SignedRequest, secret: string): string {
  return createHmac('sha256', secret).update(signedText(request)).digest('hex');
}

function importKey(key: PrivateKey): KeyObject {
  return createPrivateKey({ key: Buffer.from(pkcs8Of(key), 'hex'), format: 'der', type: 'pkcs8' });
}
