// Opens TCP connections to other monitors.

import type { Socket } from 'node:net';
import type { Address } from '../../platform/endpoint/host-port.js';
import { addressesOf, targetOf, type Resolving } from '../../platform/endpoint/resolver.js';
import type { Tcp } from '../../platform/endpoint/tcp.js';

export interface ConnectorOptions extends Resolving {
  /** The source address that peers expect. Null: the kernel chooses. */
  readonly localAddress: string | null;
  readonly tcp: Tcp;
}

export function connectToPeer({ localAddress, resolver, tcp }: ConnectorOptions, address: Address): Socket {
  // Peers reserve handshake slots by address, so the kernel must not choose another source address.
  const isSameFamily =
    localAddress !== null && localAddress.includes(':') === addressesOf(address.host, resolver)[0]?.includes(':');
  return tcp.connect(targetOf({ ...address, resolver, ...(isSameFamily ? { localAddress } : {}) }));
}
