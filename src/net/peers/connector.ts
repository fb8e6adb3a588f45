import { connect, type Socket } from 'node:net';
import type { Address } from '../../platform/endpoint/host-port.js';
import type { MonitorTls } from '../tls/monitor-tls.js';

export interface ConnectorOptions {
  /** This monitor's address, from which peers expect it. */
  readonly localAddress: string;
  /** Null: links are not encrypted. */
  readonly tls: Pick<MonitorTls, 'call' | 'settings'> | null;
}

/** Opens connections to other monitors. */
export interface Connector {
  /** Begins a connection. */
  open(address: Address): Socket;
  /** Starts TLS. While TLS is being introduced, peers that do not speak it are called without it. */
  secure(socket: Socket, isPlain: boolean): Socket;
  /** Whether the link is not encrypted, but should be. */
  needsTls(isEncrypted: boolean): boolean;
}

/** Opens no connection by itself. */
export function createConnector({ localAddress, tls }: ConnectorOptions): Connector {
  return {
    open: ({ host, port }) => {
      // Peers keep places for the address that they know. Without this the system could choose another address of this
      // host.
      const isSameFamily = localAddress.includes(':') === host.includes(':');
      return connect({ host, port, ...(isSameFamily ? { localAddress } : {}) });
    },
    secure: (socket, isPlain) => {
      const settings = tls?.settings() ?? null;
      return tls?.call(socket, settings !== null && !(settings.acceptsPlain && isPlain)) ?? socket;
    },
    needsTls: (isEncrypted) => !isEncrypted && (tls?.settings() ?? null) !== null,
  };
}
