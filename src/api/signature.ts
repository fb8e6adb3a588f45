import { createHash, createHmac } from 'node:crypto';
import { constantTimeEqual } from '../platform/secrets.js';
import { authorization, signedText, type SignedRequest } from './signed-request.js';

/** The content of the header `Authorization`; the other signed parts are in the request itself. */
export type Claim = Pick<SignedRequest, 'nonce' | 'user' | 'digest'> & {
  /** One for each secret that the sender knows. */
  readonly signatures: readonly string[];
};

/** The value of the header `Authorization` for this request. */
export function signRequest(request: SignedRequest, secrets: readonly string[]): string {
  return authorization(
    request,
    secrets.map((secret) => signatureOf(request, secret)),
  );
}

/** Null for a header of another form. */
export function readClaim(header: string): Claim | null {
  const [, nonce, user, digest, signatures] = HEADER.exec(header) ?? [];
  if (nonce === undefined || user === undefined || digest === undefined || signatures === undefined) return null;
  return { nonce, user, digest, signatures: signatures.split(' ') };
}

const HEADER =
  /^Quorate nonce="([\w.]{1,128})", user="([!#-~]{1,128})", digest="([0-9a-f]{64})", signature="([0-9a-f ]{64,2048})"$/;

/** Whether one of the signatures was made with one of the secrets. Compares in constant time. */
export function isSigned(request: SignedRequest, { signatures }: Claim, secrets: readonly string[]): boolean {
  const expected = secrets.map((secret) => signatureOf(request, secret));
  return expected.some((local) => signatures.some((given) => constantTimeEqual(given, local)));
}

/** SHA-256 of a body, in hex. */
export function digestOf(body: string | Buffer): string {
  return createHash('sha256').update(body).digest('hex');
}

function signatureOf(request: SignedRequest, secret: string): string {
  return createHmac('sha256', secret).update(signedText(request)).digest('hex');
}
