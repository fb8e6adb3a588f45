// Opens TCP and TLS connections to other monitors.

import type { Socket } from 'node:net';
import type { Address } from '../../platform/endpoint/host-port.js';
import { addressesOf, targetOf, type Resolving } from '../../platform/endpoint/resolver.js';
import type { Tcp } from '../../platform/endpoint/tcp.js';
import type { MonitorTls } from '../tls/monitor-tls.js';

export interface ConnectorOptions extends Resolving {
  /** The source address that peers expect. Null: the kernel chooses. */
  readonly localAddress: string | null;
  /** Null: links are not encrypted. */
  readonly tls: Pick<MonitorTls, 'call' | 'settings'> | null;
  readonly tcp: Tcp;
}

export interface Connector {
  open(address: Address): Socket;
  /** Starts TLS, except with a plaintext peer during a TLS rollout. */
  secure(socket: Socket, isPlain: boolean): Socket;
  /** Whether the link is not encrypted, but should be. */
  needsTls(isEncrypted: boolean): boolean;
}

export function createConnector({ localAddress, tls, resolver, tcp }: ConnectorOptions): Connector {
  return {
    open: (address) => {
      // Peers reserve handshake slots by address, so the kernel must not choose another source address.
      const isSameFamily =
        localAddress !== null && localAddress.includes(':') === addressesOf(address.host, resolver)[0]?.includes(':');
      return tcp.connect(targetOf({ ...address, resolver, ...(isSameFamily ? { localAddress } : {}) }));
    },
    secure: (socket, isPlain) => {
      const settings = tls?.settings() ?? null;
      return tls?.call(socket, settings !== null && !(settings.acceptsPlain && isPlain)) ?? socket;
    },
    needsTls: (isEncrypted) => !isEncrypted && (tls?.settings() ?? null) !== null,
  };
}
