// TLS 1.3 with an external pre-shared key and an ephemeral key exchange (RFC 8446, 2.2), for the links between monitors.

import type { Socket } from 'node:net';
import { connect, createServer, type SecureContextOptions } from 'node:tls';

export interface PskOptions {
  readonly key: Buffer;
  readonly isServer: boolean;
  /** The other end has the key. Must attach its listeners synchronously. */
  readonly onSecure: (secured: Socket) => void;
  /** The caller must destroy the socket. One that the other end merely closes may emit only `close`. */
  readonly onError: (error: Error) => void;
}

/** Starts TLS on a connected socket. Destroying that socket also ends TLS, and vice versa. */
export type StartTls = (socket: Socket, options: PskOptions) => void;

/** The key has been selected before TLS starts. */
const IDENTITY = 'quorate';

const CONTEXT: SecureContextOptions = {
  minVersion: 'TLSv1.3',
  // Node's keys work only with SHA-256. ChaCha20 is first because a link lasts for months, and AES-GCM limits the
  // number of records per key.
  ciphers: 'TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256',
  // A server could ignore the key and present a certificate. Without authorities, none is accepted.
  ca: [],
};

export const startNodeTls: StartTls = (socket, { key, isServer, onSecure, onError }) => {
  if (isServer) {
    // A server of its own has no certificate and no earlier session, so only this key can complete the handshake.
    const server = createServer({ ...CONTEXT, pskCallback: () => key }, onSecure);
    return void server.on('tlsClientError', onError).emit('connection', socket);
  }
  const pskCallback = () => ({ psk: key, identity: IDENTITY });
  const secured = connect(
    { ...CONTEXT, socket, pskCallback, rejectUnauthorized: true, checkServerIdentity: () => undefined },
    () => onSecure(secured.off('error', onError)),
  );
  secured.on('error', onError);
};
