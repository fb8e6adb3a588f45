// Opens TCP or TLS sockets to Redis servers.

import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls, createSecureContext, type SecureContext } from 'node:tls';
import { targetOf, type Endpoint } from '../../../platform/endpoint/resolver.js';
import type { Tls } from '../../contract/engine-kind.js';

/** `ca`, `cert` and `key` are PEM strings. */
export interface RedisTls {
  readonly ca: string | null;
  readonly cert: string | null;
  readonly key: string | null;
  readonly rejectUnauthorized: boolean;
  /** The name to verify, if the certificates do not list the servers' addresses. */
  readonly servername?: string;
}

/** Shared by all connections, and parsed again only if `ca` has changed. */
export interface PreparedTls {
  readonly secureContext: SecureContext;
  readonly rejectUnauthorized: boolean;
  readonly servername?: string;
}

/** Throws on invalid PEM. */
export function prepareTls(tls: RedisTls): PreparedTls {
  const { cert, key, rejectUnauthorized, servername } = tls;
  const parse = (ca: string | null) => ({
    ca,
    context: createSecureContext({ ca: ca ?? undefined, cert: cert ?? undefined, key: key ?? undefined }),
  });
  let parsed = parse(tls.ca);
  return {
    get secureContext() {
      const { ca } = tls;
      if (ca !== parsed.ca) parsed = parse(ca);
      return parsed.context;
    },
    rejectUnauthorized,
    ...(servername !== undefined && { servername }),
  };
}

/** Follows the changes of a group's `ca`. */
export function redisTlsOf(tls: Tls): RedisTls {
  return {
    get ca() {
      return tls.ca;
    },
    cert: tls.cert,
    key: tls.key,
    rejectUnauthorized: tls.isVerified,
  };
}

/** A socket that is connecting. `connected` resolves with null when it is open, or with the error. */
export interface OpeningSocket {
  readonly socket: Socket;
  readonly connected: Promise<Error | null>;
}

/** Never throws. The caller enforces the timeout and destroys the socket. */
export function openSocket(address: Endpoint, tls: PreparedTls | null): OpeningSocket {
  const target = targetOf(address);
  const socket = tls === null ? connectTcp(target) : connectTls({ ...target, ...tls });
  const connected = new Promise<Error | null>((resolve) => {
    socket.once(tls === null ? 'connect' : 'secureConnect', () => resolve(null));
    socket.once('error', resolve);
    socket.once('close', () => resolve(Object.assign(new Error('closed by the peer'), { code: 'ECONNRESET' })));
  });
  return { socket, connected };
}
