// Identifies clients by their socket addresses.

import { isLoopback, joinAddress } from '../../platform/endpoint/host-port.js';

interface Ends {
  readonly remoteAddress?: string | undefined;
  readonly localAddress?: string | undefined;
}

/** The unit to which limits apply: an IPv4 address, or an IPv6 /64, since one host can use the whole prefix. */
export function senderOf({ remoteAddress }: Ends): string {
  const address = plainAddress(remoteAddress);
  return address.includes(':') ? `${networkOf(address)}::/64` : address;
}

export function isLocalClient({ remoteAddress, localAddress }: Ends): boolean {
  const remote = plainAddress(remoteAddress);
  return isLoopback(remote) || (remote !== '' && remote === plainAddress(localAddress));
}

/** The local address and port, which request signatures cover. */
export function connectedTo({ localAddress, localPort }: Ends & { readonly localPort?: number | undefined }): string {
  return joinAddress(plainAddress(localAddress), localPort ?? 0);
}

/** Unwraps the IPv4-mapped addresses that dual-stack sockets report. */
export function plainAddress(address: string | undefined): string {
  return (address ?? '').replace(/^::ffff:(?=\d+\.)/i, '');
}

function networkOf(address: string): string {
  const [before = [], after = []] = address.split('::').map((part) => part.split(':').filter((group) => group !== ''));
  const zeros = Array.from({ length: 8 - before.length - after.length }, () => '0');
  return [...before, ...zeros, ...after].slice(0, 4).join(':');
}
