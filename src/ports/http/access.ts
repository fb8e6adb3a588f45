// Authorizes admin requests. With a cluster secret, each request is signed together with a single-use nonce; without one,
// only local clients are accepted.

import { createHmac, randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import type { Request } from 'express';
import type { NonceDocument } from '../../api/change.js';
import { digestOf, isSigned, readClaim, type Claim } from '../../api/signature.js';
import { USER_HEADER } from '../../api/signed-request.js';
import { connectedTo, isLocalClient } from '../../net/client-limits/sender.js';
import { AppError } from '../../platform/errors.js';
import { constantTimeEqual } from '../../platform/secrets.js';
import type { Timers } from '../../platform/timers.js';

export interface AccessOptions {
  /** The cluster secrets. If there are none, only local clients can make changes. */
  readonly secrets: () => readonly string[];
  readonly timers: Timers;
}

/** The sender of a request, for the audit log. */
interface Operator {
  /** The name that the client claims, if any. */
  readonly user: string | null;
  readonly isSigned: boolean;
}

export class Access {
  readonly #secrets: () => readonly string[];
  readonly #nonces: Nonces;
  readonly #claims = new WeakMap<IncomingMessage, Claim>();

  constructor({ secrets, timers }: AccessOptions) {
    this.#secrets = secrets;
    this.#nonces = new Nonces(timers);
  }

  issueNonce(): NonceDocument {
    return { nonce: this.#nonces.issue(), expires_in_seconds: NONCE_TTL_MS / 1000 };
  }

  /** Throws AppError E_UNAUTHORIZED. The body has not been read yet, and is checked by `verifyBody`. */
  authorize(request: Request): void {
    const secrets = this.#secrets();
    if (secrets.length === 0) return requireLocalClient(request);
    const claim = readClaim(request.get('authorization') ?? '');
    if (claim === null) throw unauthorized('this request must be signed with the cluster secret', SIGN_HINT);
    const { method, originalUrl: path, socket } = request;
    const monitor = connectedTo(socket);
    if (!isSigned({ ...claim, method, path, monitor }, claim, secrets))
      throw unauthorized(`the signature does not match the secret of ${monitor}`, SECRET_HINT);
    if (!this.#nonces.spend(claim.nonce))
      throw unauthorized('the nonce is unknown, expired or already used', NONCE_HINT);
    this.#claims.set(request, claim);
  }

  /** Throws AppError E_UNAUTHORIZED if a different body was signed. */
  verifyBody(request: IncomingMessage, body: Buffer): void {
    const claim = this.#claims.get(request);
    if (claim !== undefined && claim.digest !== digestOf(body))
      throw unauthorized('the body does not match the signed digest', SIGN_HINT);
  }

  operatorOf(request: IncomingMessage): Operator {
    const claim = this.#claims.get(request);
    if (claim !== undefined) return { user: decodeUser(claim.user), isSigned: true };
    const name = request.headers[USER_HEADER.toLowerCase()];
    return { user: typeof name === 'string' && USER_NAME.test(name) ? decodeUser(name) : null, isSigned: false };
  }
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
  'Run ts as a user who can read the secret_file named in quorate.yaml. ts request can sign any request.';
const SECRET_HINT =
  "Compare secret_file on both hosts, and connect to the monitor's own address, not through a tunnel or proxy.";
const NONCE_HINT = 'Get a new nonce from GET /api/v1/nonce for each request, and use it immediately.';
const LOCAL_HINT =
  "Set secret_file in quorate.yaml on every host, or run the command on the monitor's host and use its IP address.";

function requireLocalClient({ socket, headers }: Request): void {
  if (isLocalClient(socket) && isNumericHost(headers.host ?? '')) return;
  throw unauthorized('without a cluster secret, this request is accepted only from the local host', LOCAL_HINT);
}

/** Prevents DNS rebinding: a web page whose name resolves to this host must not make changes through a local browser. */
function isNumericHost(header: string): boolean {
  const host = header.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  return host === 'localhost' || isIP(host) !== 0;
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
