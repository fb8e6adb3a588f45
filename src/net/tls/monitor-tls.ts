import { constants } from 'node:crypto';
import type { Socket } from 'node:net';
import { connect, createSecureContext, type SecureContext } from 'node:tls';

/** The certificate and the key of a monitor, as PEM texts. */
export interface TlsSettings {
  readonly cert: string;
  readonly key: string;
  /** For the time when TLS is introduced: clients without TLS are served, too. */
  readonly acceptsPlain: boolean;
}

/** The certificate of a monitor, for its ports and for its links to other monitors. It can change at any time. */
export interface MonitorTls {
  /**
   * Wraps a connection to another monitor. The certificate is not checked: the monitors authenticate each other inside
   * the connection, with a proof that is valid for this connection only.
   */
  call(socket: Socket, isTls: boolean): Socket;
  /** Null: no TLS. Existing connections stay as they are. */
  readonly settings: () => TlsSettings | null;
  /** The certificate for new clients; null: no TLS. */
  readonly context: () => SecureContext | null;
  /** Throws when a PEM text cannot be read. */
  replace(settings: TlsSettings | null): void;
}

/** Throws when a PEM text cannot be read. */
export function createMonitorTls(first: TlsSettings | null): MonitorTls {
  let settings = first;
  let context = contextOf(settings);
  return {
    call: (socket, isTls) => (isTls ? connect({ socket, rejectUnauthorized: false }) : socket),
    settings: () => settings,
    context: () => context,
    replace: (others) => {
      context = contextOf(others);
      settings = others;
    },
  };
}

/** A client may not repeat the handshake inside its connection, because nothing limits that. */
function contextOf(settings: TlsSettings | null): SecureContext | null {
  if (settings === null) return null;
  const { cert, key } = settings;
  return createSecureContext({ cert, key, secureOptions: constants.SSL_OP_NO_RENEGOTIATION });
}
