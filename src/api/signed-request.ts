// The format of a signed request. It has no Node imports, so that the live page can use it too.

export interface SignedRequest {
  readonly method: string;
  /** Exactly as sent. */
  readonly path: string;
  /** The recipient's address and port, so that the request cannot be replayed to another monitor. */
  readonly monitor: string;
  /** Issued by that monitor, for one request. */
  readonly nonce: string;
  /** For the audit log. Contains no spaces or quotes. */
  readonly user: string;
  /** SHA-256 of the body, in hex. */
  readonly digest: string;
}

/** Carries the user name if the monitors have no secret and requests are unsigned. */
export const USER_HEADER = 'Quorate-User';

/** The input to HMAC-SHA256: seven lines, without a trailing newline. */
export function signedText({ method, path, monitor, nonce, user, digest }: SignedRequest): string {
  return ['quorate request', method, path, monitor, nonce, user, digest].join('\n');
}

/** Formats the `Authorization` header. `signatures` are in hex, one for each of the sender's secrets. */
export function authorization({ nonce, user, digest }: SignedRequest, signatures: readonly string[]): string {
  return `Quorate nonce="${nonce}", user="${user}", digest="${digest}", signature="${signatures.join(' ')}"`;
}
