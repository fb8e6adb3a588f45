import { isIPv4 } from 'node:net';
import { networkInterfaces, type NetworkInterfaceInfo } from 'node:os';
import { canonicalHost, splitAddress } from './host-port.js';
import { createSocket } from 'node:dgram';
import type { ServerId } from '../../../sentinel/index.js';

/** The addresses of a host, as `os.networkInterfaces()` gives them. */
export type Interfaces = Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>;

/** The interfaces of this host; null where this process may not read them, as in a service without AF_NETLINK. */
export function ownInterfaces(read: () => Interfaces = networkInterfaces): Interfaces | null {
  try {
    return read();
  } catch {
    return null;
  }
}

/**
 * Whether a numeric address belongs to the host with these interfaces. 127.0.0.0/8 always does; if the interfaces are
 * unknown, nothing else does.
 */
export function isOwnAddress(host: string, interfaces: Interfaces | null): boolean {
  const wanted = canonicalHost(host);
  if (wanted === null) return false;
  if (isIPv4(wanted) && wanted.startsWith('127.')) return true;
  const isWanted = (address: string): boolean => (isIPv4(wanted) ? address : canonicalHost(address)) === wanted;
  return Object.values(interfaces ?? {}).some((each) => each?.some(({ address }) => isWanted(address)));
}

/** The address from which this host reaches a server. Sends nothing. 127.0.0.1 when there is no route. */
export function localAddressTowards(server: ServerId): Promise<string> {
  const { host } = splitAddress(server);
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
  return new Promise((resolve) => {
    const end = (address: string): void => {
      socket.close();
      resolve(address);
    };
    socket.once('error', () => end('127.0.0.1'));
    socket.connect(1, host, () => end(socket.address().address));
  });
}
