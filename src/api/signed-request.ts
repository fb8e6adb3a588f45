// The format of a signed request and of an access key. It has no Node imports, so that the live page can use it too.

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
  /** The name of the access key that signs; absent for the cluster secret. */
  readonly key?: string | undefined;
}

/** Carries the user name if the monitors have no secret and requests are unsigned. */
export const USER_HEADER = 'Quorate-User';

/** Carries the `Authorization` header of an event stream, for which a browser cannot set headers. */
export const AUTHORIZATION_QUERY = 'authorization';

/** What is signed: seven lines, and an eighth for an access key, without a trailing newline. */
export function signedText({ method, path, monitor, nonce, user, digest, key }: SignedRequest): string {
  return ['quorate request', method, path, monitor, nonce, user, digest, ...(key === undefined ? [] : [key])].join(
    '\n',
  );
}

/** Formats the `Authorization` header. `signatures` are in hex: one for each of the sender's secrets, or the key's. */
export function authorization({ nonce, user, digest, key }: SignedRequest, signatures: readonly string[]): string {
  const named = key === undefined ? '' : `key="${key}", `;
  return `Quorate ${named}nonce="${nonce}", user="${user}", digest="${digest}", signature="${signatures.join(' ')}"`;
}

/** The half of an access key that only its holder has. */
export interface PrivateKey {
  readonly name: string;
  /** An Ed25519 private key: 32 random bytes, in hex. */
  readonly seed: string;
}

export const KEY_NAME = /^[A-Za-z0-9][\w.-]{0,63}$/;

export function keyText({ name, seed }: PrivateKey): string {
  return `quorate_${name}_${seed}`;
}

/** Null if the text is not an access key. */
export function parseKey(text: string): PrivateKey | null {
  const [, name = '', seed] = /^quorate_(.+)_([0-9a-f]{64})$/.exec(text) ?? [];
  return seed !== undefined && KEY_NAME.test(name) ? { name, seed } : null;
}

/** The key as PKCS #8 (RFC 8410), in hex, which both Node and browsers import. */
export function pkcs8Of({ seed }: PrivateKey): string {
  return `302e020100300506032b657004220420${seed}`;
}
