import { isLoopback, joinAddress } from '../../platform/endpoint/host-port.js';

/** The two ends of a connection, as a socket tells them. */
interface Ends {
  readonly remoteAddress?: string | undefined;
  readonly localAddress?: string | undefined;
}

/**
 * The sender that a limit applies to: an IPv4 address, or the /64 of an IPv6 address, because one host can use all
 * addresses in it.
 */
export function senderOf({ remoteAddress }: Ends): string {
  const address = plainAddress(remoteAddress);
  return address.includes(':') ? `${networkOf(address)}::/64` : address;
}

/** Whether the other end is on this host. */
export function isOwnHost({ remoteAddress, localAddress }: Ends): boolean {
  const remote = plainAddress(remoteAddress);
  return isLoopback(remote) || (remote !== '' && remote === plainAddress(localAddress));
}

/** The address and port to which the client has connected. Requests for changes are signed for it. */
export function connectedTo({ localAddress, localPort }: Ends & { readonly localPort?: number | undefined }): string {
  return joinAddress(plainAddress(localAddress), localPort ?? 0);
}

/** The address of a socket in plain form: a socket for both families shows IPv4 inside IPv6. */
export function plainAddress(address: string | undefined): string {
  return (address ?? '').replace(/^::ffff:(?=\d+\.)/i, '');
}

function networkOf(address: string): string {
  const [before = [], after = []] = address.split('::').map((part) => part.split(':').filter((group) => group !== ''));
  const zeros = Array.from({ length: 8 - before.length - after.length }, () => '0');
  return [...before, ...zeros, ...after].slice(0, 4).join(':');
}
