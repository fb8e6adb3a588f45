// Discovers the IP addresses of this host.

import { isIPv4 } from 'node:net';
import { networkInterfaces, type NetworkInterfaceInfo } from 'node:os';
import { canonicalHost, splitAddress } from './host-port.js';
import { createSocket } from 'node:dgram';
import type { ServerId } from '../../../sentinel/index.js';

export type Interfaces = Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>;

/** Returns null if the interfaces cannot be listed, as in a systemd unit without AF_NETLINK. */
export function ownInterfaces(read: () => Interfaces = networkInterfaces): Interfaces | null {
  try {
    return read();
  } catch {
    return null;
  }
}

/** 127.0.0.0/8 is always local, even if the interfaces are unknown. */
export function isOwnAddress(host: string, interfaces: Interfaces | null): boolean {
  const wanted = canonicalHost(host);
  if (wanted === null) return false;
  if (isIPv4(wanted) && wanted.startsWith('127.')) return true;
  const isWanted = (address: string): boolean => (isIPv4(wanted) ? address : canonicalHost(address)) === wanted;
  return Object.values(interfaces ?? {}).some((each) => each?.some(({ address }) => isWanted(address)));
}

/** The source address of the route to a server, or 127.0.0.1 if there is no route. No packet is sent. */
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
