// Signs and verifies change requests with the cluster secrets.

import { createHash, createHmac } from 'node:crypto';
import { constantTimeEqual } from '../platform/secrets.js';
import { authorization, signedText, type SignedRequest } from './signed-request.js';

/** The parsed `Authorization` header. The other signed values come from the request itself. */
export type Claim = Pick<SignedRequest, 'nonce' | 'user' | 'digest'> & {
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

/** Null if the header is malformed. */
export function readClaim(header: string): Claim | null {
  const [, nonce, user, digest, signatures] = HEADER.exec(header) ?? [];
  if (nonce === undefined || user === undefined || digest === undefined || signatures === undefined) return null;
  return { nonce, user, digest, signatures: signatures.split(' ') };
}

const HEADER =
  /^Quorate nonce="([\w.]{1,128})", user="([!#-~]{1,128})", digest="([0-9a-f]{64})", signature="([0-9a-f ]{64,2048})"$/;

/** Whether any signature matches any secret. Compares in constant time. */
export function isSigned(request: SignedRequest, { signatures }: Claim, secrets: readonly string[]): boolean {
  const expected = secrets.map((secret) => signatureOf(request, secret));
  return expected.some((local) => signatures.some((given) => constantTimeEqual(given, local)));
}

export function digestOf(body: string | Buffer): string {
  return createHash('sha256').update(body).digest('hex');
}

function signatureOf(request: SignedRequest, secret: string): string {
  return createHmac('sha256', secret).update(signedText(request)).digest('hex');
}
