// Authorizes requests. Each is signed together with a single-use nonce: with an access key, which has a role, or with the
// cluster secret, which may do everything. Without a cluster secret, so may local clients. Reading needs no credentials
// unless the cluster denies anonymous reads.

import { createHmac, randomBytes } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { isIP } from 'node:net';
import type { NonceDocument } from '../../api/change.js';
import { digestOf, isSigned, isSignedByKey, publicKeyOf, readClaim, type Claim } from '../../api/signature.js';
import { AUTHORIZATION_QUERY, parseKey, USER_HEADER, type PrivateKey } from '../../api/signed-request.js';
import { isExpired, ROLES, type AccessKey, type AccessPolicy, type Role } from '../../config/cluster/access.js';
import { connectedTo, isLocalClient } from '../../net/client-limits/sender.js';
import { AppError } from '../../platform/errors.js';
import { constantTimeEqual } from '../../platform/secrets.js';
import type { Timers } from '../../platform/timers.js';
import { isoTime } from '../../platform/values/times.js';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import type { Resolving } from '../../platform/endpoint/resolver.js';

export interface AccessOptions extends Resolving {
  /** The cluster secrets. If there are none, only local clients can make changes. */
  readonly secrets: () => readonly string[];
  readonly policy: () => AccessPolicy;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
}

/** The sender of a request, for the audit log. */
interface Operator {
  /** The name that the client claims, if any. */
  readonly user: string | null;
  /** The name of the access key that it has proven to hold. */
  readonly key: string | null;
  readonly isSigned: boolean;
}

/** What a client has proven. Both are null for a local client of a monitor without a secret. */
interface Proof {
  readonly claim: Claim | null;
  readonly key: AccessKey | null;
}

/** How long an event stream can outlast its permission. */
const RECHECK_MS = 1000;

export class Access {
  readonly #options: AccessOptions;
  readonly #nonces: Nonces;
  readonly #proofs = new WeakMap<IncomingMessage, Proof>();

  constructor(options: AccessOptions) {
    this.#options = options;
    this.#nonces = new Nonces(options.timers);
  }

  issueNonce(): NonceDocument {
    return { nonce: this.#nonces.issue(), expires_in_seconds: NONCE_TTL_MS / 1000 };
  }

  /** Throws AppError E_UNAUTHORIZED. The body has not been read yet, and is checked by `verifyBody`. */
  authorize(request: IncomingMessage, role: Role): void {
    if (role === 'read' && this.#options.policy().anonymous === 'allow') return;
    this.#proofs.set(request, this.#authenticate(request, role));
    this.requireRole(request, role);
  }

  /** For an authorized request whose body asks for more than its route needs. Throws AppError E_UNAUTHORIZED. */
  requireRole(request: IncomingMessage, role: Role): void {
    const key = this.#proofs.get(request)?.key ?? null;
    if (key === null) return;
    if (isExpired(key, this.#options.nowUnixMs()))
      throw unauthorized(`the access key "${key.name}" expired at ${isoTime(key.expiresUnixMs ?? 0)}`, KEY_HINT);
    if (ROLES.indexOf(key.role) < ROLES.indexOf(role))
      throw unauthorized(
        `this request needs the role ${role}, but the access key "${key.name}" has ${key.role}`,
        ROLE_HINT,
      );
  }

  /** Ends an event stream when its key expires or is revoked, or when it has none and anonymous reads are denied. */
  guardStream(request: IncomingMessage, response: ServerResponse): void {
    const check = (): void => {
      if (this.#mayStillRead(request)) cancel = this.#options.timers.after(RECHECK_MS, check);
      else response.destroy();
    };
    let cancel = this.#options.timers.after(RECHECK_MS, check);
    response.once('close', () => cancel());
  }

  /** Throws AppError E_UNAUTHORIZED if a different body was signed. */
  verifyBody(request: IncomingMessage, body: Buffer): void {
    const claim = this.#proofs.get(request)?.claim ?? null;
    if (claim !== null && claim.digest !== digestOf(body))
      throw unauthorized('the body does not match the signed digest', SIGN_HINT);
  }

  operatorOf(request: IncomingMessage): Operator {
    const { claim = null, key = null } = this.#proofs.get(request) ?? {};
    const name = claim?.user ?? request.headers[USER_HEADER.toLowerCase()];
    const user = typeof name === 'string' && USER_NAME.test(name) ? decodeUser(name) : null;
    return { user, key: key?.name ?? null, isSigned: claim !== null };
  }

  #authenticate(request: IncomingMessage, role: Role): Proof {
    const { header, path } = credentialsOf(request);
    const bearer = parseKey(/^Bearer (.*)$/i.exec(header)?.[1] ?? '');
    if (bearer !== null) return { claim: null, key: this.#verifyBearer(bearer) };
    const claim = readClaim(header);
    const secrets = this.#options.secrets();
    if (secrets.length === 0 && claim?.key === undefined) {
      requireLocalClient(request, this.#options.resolver?.self.address);
      return { claim: null, key: null };
    }
    if (claim === null && role === 'read')
      throw unauthorized('this cluster denies reading without an access key', READ_HINT);
    if (claim === null)
      throw unauthorized('this request must be signed with the cluster secret or an access key', SIGN_HINT);
    const monitor = connectedTo(request.socket);
    // A client signs the address that it connected to, which NAT may have translated.
    const { resolver } = this.#options;
    const announced = (resolver?.addressesOf(resolver.self.address) ?? []).map((address) =>
      joinAddress(address, request.socket.localPort ?? 0),
    );
    const variants = [...new Set([monitor, ...announced])].map((each) => ({
      ...claim,
      method: request.method ?? '',
      path,
      monitor: each,
    }));
    const key = claim.key === undefined ? null : this.#keyNamed(claim.key);
    if (key === null && !variants.some((signed) => isSigned(signed, claim, secrets)))
      throw unauthorized(`the signature does not match the secret of ${monitor}`, SECRET_HINT);
    if (key !== null && !variants.some((signed) => isSignedByKey(signed, claim, key.publicKey)))
      throw unauthorized(`the signature does not match the access key "${key.name}" on ${monitor}`, MISMATCH_HINT);
    if (!this.#nonces.spend(claim.nonce))
      throw unauthorized('the nonce is unknown, expired or already used', NONCE_HINT);
    return { claim, key };
  }

  /** An eavesdropper can reuse a bearer token, so a key that can change anything never works as one. */
  #verifyBearer(bearer: PrivateKey): AccessKey {
    const key = this.#keyNamed(bearer.name);
    if (publicKeyOf(bearer) !== key.publicKey)
      throw unauthorized(`the bearer token does not match the access key "${key.name}"`, KEY_HINT);
    if (key.role === 'read') return key;
    throw unauthorized(
      'only a key with the role read can be a bearer token',
      `Use ts request, which signs. Unless this request used TLS, it has exposed the key; run: ts key revoke ${key.name}`,
    );
  }

  #keyNamed(name: string): AccessKey {
    const key = this.#options.policy().keys.find((each) => each.name === name);
    if (key === undefined) throw unauthorized(`the access key "${name}" is unknown or has been revoked`, KEY_HINT);
    return key;
  }

  #mayStillRead(request: IncomingMessage): boolean {
    const { anonymous, keys } = this.#options.policy();
    const key = this.#proofs.get(request)?.key;
    if (anonymous === 'allow' || key === null) return true;
    const now = this.#options.nowUnixMs();
    return keys.some((each) => each.name === key?.name && each.publicKey === key.publicKey && !isExpired(each, now));
  }
}

/** `path` is what was signed, which cannot include the signature. */
function credentialsOf({ url = '', headers }: IncomingMessage): { readonly header: string; readonly path: string } {
  const [path = url, query] = url.split('?', 2);
  const inQuery = new URLSearchParams(query).get(AUTHORIZATION_QUERY);
  if (inQuery?.startsWith('Quorate ') === true) return { header: inQuery, path };
  return { header: headers.authorization ?? '', path: url };
}

/** Generous, to allow for slow hosts and networks. A request normally follows its nonce immediately. */
export const NONCE_TTL_MS = 60_000;

/**
 * Single-use nonces, which prevent the replay of an intercepted request. Issued nonces are not stored: each carries its
 * timestamp and a MAC, so unauthenticated clients can request any number. Spent nonces are stored until they expire, and
 * only a signed request can spend one.
 */
export class Nonces {
  readonly #timers: Timers;
  readonly #key = randomBytes(32);
  /** The expiry time of each spent nonce, in the order of spending. */
  readonly #spent = new Map<string, number>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  issue(): string {
    return this.#sign(String(Math.floor(this.#timers.nowMs())), randomBytes(16).toString('hex'));
  }

  /** False if the nonce was not issued by this process, has expired, or was already spent. */
  spend(nonce: string): boolean {
    const nowMs = this.#timers.nowMs();
    for (const [old, expiresAtMs] of this.#spent) {
      if (expiresAtMs > nowMs) break;
      this.#spent.delete(old);
    }
    const [issuedAtMs = '', salt = ''] = nonce.split('.');
    if (!constantTimeEqual(nonce, this.#sign(issuedAtMs, salt))) return false;
    const expiresAtMs = Number(issuedAtMs) + NONCE_TTL_MS;
    if (expiresAtMs <= nowMs || this.#spent.has(nonce)) return false;
    this.#spent.set(nonce, expiresAtMs);
    return true;
  }

  #sign(issuedAtMs: string, salt: string): string {
    const mac = createHmac('sha256', this.#key).update(`${issuedAtMs}.${salt}`).digest('hex');
    return `${issuedAtMs}.${salt}.${mac.slice(0, 32)}`;
  }
}

const SIGN_HINT =
  'Give ts an access key with --key-file or QUORATE_KEY, or run it as a user who can read the secret_file named in quorate.yaml. ts request can sign any request.';
const READ_HINT =
  'Give ts an access key with --key-file or QUORATE_KEY, or run it as root on a host. Other programs can send a key with the role read as a bearer token.';
const KEY_HINT = 'Ask an administrator for a new key; see ts key create --help.';
const ROLE_HINT = 'Use a key with that role, or run ts as root on a host, without a key.';
const MISMATCH_HINT =
  "The key may have been replaced by another of the same name. Connect to the monitor's own address, not through a tunnel or proxy.";
const SECRET_HINT =
  "Compare secret_file on both hosts; after a rotation, root updates it with ts rotate save. Connect to the monitor's own address, not through a tunnel or proxy.";
const NONCE_HINT = 'Get a new nonce from GET /api/v1/nonce for each request, and use it immediately.';
const LOCAL_HINT =
  "Set secret_file in quorate.yaml on every host, or run the command on the monitor's host and use its IP address.";

function requireLocalClient({ socket, headers }: IncomingMessage, ownName: string | undefined): void {
  if (isLocalClient(socket) && isOwnHostHeader(headers.host ?? '', ownName)) return;
  throw unauthorized('without a cluster secret, this request is accepted only from the local host', LOCAL_HINT);
}

/** Prevents DNS rebinding: a web page whose name resolves to this host must not make changes through a local browser. */
function isOwnHostHeader(header: string, ownName: string | undefined): boolean {
  const host = header.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  return host === 'localhost' || isIP(host) !== 0 || host === ownName;
}

function unauthorized(message: string, hint: string): AppError {
  return new AppError('E_UNAUTHORIZED', message, { hint });
}

/** The same syntax as in a signed request. */
const USER_NAME = /^[!#-~]{1,128}$/;

/** Headers are ASCII, so clients percent-encode other characters. */
function decodeUser(name: string): string {
  try {
    const decoded = decodeURIComponent(name);
    return /\p{C}/u.test(decoded) ? name : decoded;
  } catch {
    return name;
  }
}
