// The monitor's TLS certificate, shared by its ports and replaceable at run time.

import { constants } from 'node:crypto';
import { createSecureContext, type SecureContext } from 'node:tls';

/** The certificate and key are PEM-encoded. */
export interface TlsSettings {
  readonly cert: string;
  readonly key: string;
  /** Presented on the RESP port instead. */
  readonly resp?: Pick<TlsSettings, 'cert' | 'key'>;
  /** Also accept plaintext connections, for a rolling migration to TLS. */
  readonly acceptsPlain: boolean;
}

export class MonitorTls {
  #settings: TlsSettings | null = null;
  #context: SecureContext | null = null;
  #respContext: SecureContext | null = null;

  /** Null settings disable TLS. */
  constructor(settings: TlsSettings | null) {
    this.replace(settings);
  }

  readonly settings = (): TlsSettings | null => this.#settings;
  readonly context = (port?: 'resp'): SecureContext | null => (port && this.#respContext) ?? this.#context;

  /** Affects new connections only. Throws on invalid PEM, leaving the previous settings in force. */
  replace(settings: TlsSettings | null): void {
    [this.#context, this.#respContext] = [contextOf(settings), contextOf(settings?.resp ?? null)];
    this.#settings = settings;
  }
}

/** Renegotiation is disabled because it would bypass the handshake limits. */
function contextOf(settings: Pick<TlsSettings, 'cert' | 'key'> | null): SecureContext | null {
  if (settings === null) return null;
  const { cert, key } = settings;
  return createSecureContext({ cert, key, secureOptions: constants.SSL_OP_NO_RENEGOTIATION });
}
