import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import type { Request, RequestHandler } from 'express';
import { connectedTo, isOwnHost } from '../../net/client-limits/sender.js';
import { AppError } from '../../platform/errors.js';
import type { Timers } from '../../platform/timers.js';
import { createNonces, NONCE_LIFE_MS } from './nonces.js';
import type { NonceDocument } from '../../api/change.js';
import { USER_HEADER } from '../../api/signed-request.js';
import { digestOf, isSigned, readClaim, type Claim } from '../../api/signature.js';

export interface AccessOptions {
  /** The monitors' common secrets; without any, changes come from this host only. */
  readonly secrets: () => readonly string[];
  readonly timers: Timers;
}

/** Checks which clients may make changes over HTTP. */
export interface Access {
  readonly issueNonce: () => NonceDocument;
  /**
   * Lets a request through if it is signed with a common secret: a change, or a question that needs the same right.
   * Otherwise the error is AppError E_UNAUTHORIZED.
   */
  readonly require: RequestHandler;
  /** For the parser of the body: throws AppError E_UNAUTHORIZED when another body was signed. */
  readonly verifyBody: (request: IncomingMessage, response: unknown, body: Buffer) => void;
  readonly operatorOf: (request: IncomingMessage) => Operator;
}

/** Who sends a request. */
export interface Operator {
  /** The name that the client gave, for the log; null without one. */
  readonly user: string | null;
  readonly isSigned: boolean;
}

/** Remembers which nonces were spent. */
export function createAccess({ secrets, timers }: AccessOptions): Access {
  const nonces = createNonces(timers);
  const claims = new WeakMap<IncomingMessage, Claim>();

  const refusalOf = (request: Request): AppError | null => {
    const known = secrets();
    if (known.length === 0) return localRefusal(request);
    const claim = readClaim(request.get('authorization') ?? '');
    if (claim === null)
      return unauthorized('accepts such requests only when they are signed with its secret', SIGN_HINT);
    const { method, originalUrl: path, socket } = request;
    const monitor = connectedTo(socket);
    if (!isSigned({ ...claim, method, path, monitor }, claim, known)) {
      return unauthorized(`is ${monitor} and has another secret than the signer of this request`, SECRET_HINT);
    }
    if (!nonces.spend(claim.nonce))
      return unauthorized('did not issue this nonce, or issued it too long ago', NONCE_HINT);
    claims.set(request, claim);
    return null;
  };

  return {
    issueNonce: () => ({ nonce: nonces.issue(), expires_in_seconds: NONCE_LIFE_MS / 1000 }),
    require: (request, _response, next) => next(refusalOf(request) ?? undefined),
    verifyBody: (request, _response, body) => {
      const claim = claims.get(request);
      if (claim !== undefined && claim.digest !== digestOf(body)) {
        throw unauthorized('was sent another body than the one that was signed', SIGN_HINT);
      }
    },
    operatorOf: (request) => {
      const claim = claims.get(request);
      if (claim !== undefined) return { user: readable(claim.user), isSigned: true };
      const name = request.headers[USER_HEADER.toLowerCase()];
      return { user: typeof name === 'string' && USER_NAME.test(name) ? readable(name) : null, isSigned: false };
    },
  };
}

/** A header has no letters such as "ü", so clients may write them as in a URL. */
function readable(name: string): string {
  try {
    const decoded = decodeURIComponent(name);
    return /\p{C}/u.test(decoded) ? name : decoded;
  } catch {
    return name;
  }
}

/** As in a signed request. */
const USER_NAME = /^[!#-~]{1,128}$/;

const SIGN_HINT =
  'Use ts on a host whose quorate.yaml names the same secret_file, as a user who may read it; ts request sends any request.';
const SECRET_HINT =
  'Compare secret_file on both hosts, and name the monitor by its own address, not by that of a tunnel or a proxy.';
const NONCE_HINT = 'Ask for one with GET /api/v1/nonce for each request, and use it at once.';

function unauthorized(why: string, hint: string): AppError {
  return new AppError('E_UNAUTHORIZED', `this monitor ${why}`, { hint });
}

function localRefusal({ socket, headers }: Request): AppError | null {
  if (isOwnHost(socket) && isNumericHost(headers.host ?? '')) return null;
  return new AppError(
    'E_UNAUTHORIZED',
    'without a common secret this monitor accepts such requests from its own host only',
    {
      hint: 'Set secret_file in quorate.yaml on every host, or run the command on the host of the monitor by its address.',
    },
  );
}

/** Stops DNS rebinding: a web page with a name for this host must not send changes through a browser that runs here. */
function isNumericHost(header: string): boolean {
  const host = header.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  return host === 'localhost' || isIP(host) !== 0;
}
