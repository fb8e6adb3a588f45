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

export class MonitorTls {
  #settings: TlsSettings | null = null;
  #context: SecureContext | null = null;

  /** Null settings disable TLS. */
  constructor(settings: TlsSettings | null) {
    this.replace(settings);
  }

  readonly settings = (): TlsSettings | null => this.#settings;
  readonly context = (): SecureContext | null => this.#context;

  /** Affects new connections only. Throws on invalid PEM, leaving the previous settings in force. */
  replace(settings: TlsSettings | null): void {
    this.#context = contextOf(settings);
    this.#settings = settings;
  }

  /** Wraps an outgoing link. The certificate is not verified: monitors authenticate with a channel-bound proof. */
  call(socket: Socket, isTls: boolean): Socket {
    return isTls ? connect({ socket, rejectUnauthorized: false }) : socket;
  }
}

/** A client may not repeat the handshake inside its connection, because nothing limits that. */
function contextOf(settings: TlsSettings | null): SecureContext | null {
  if (settings === null) return null;
  const { cert, key } = settings;
  return createSecureContext({ cert, key, secureOptions: constants.SSL_OP_NO_RENEGOTIATION });
}
