import { isIPv4 } from 'node:net';
import { networkInterfaces, type NetworkInterfaceInfo } from 'node:os';
import { canonicalHost } from './host-port.js';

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
