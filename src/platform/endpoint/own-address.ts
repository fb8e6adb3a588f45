// Discovers the IP addresses of this host, and recognizes its name.

import { readFileSync } from 'node:fs';
import { BlockList, isIPv4 } from 'node:net';
import { networkInterfaces, type NetworkInterfaceInfo } from 'node:os';
import { canonicalHost, isHostName, isLoopback } from './host-port.js';
import { createSocket } from 'node:dgram';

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

/** Unlike `ownInterfaces`, this also finds an interface that is down or has no address. True if that cannot be told. */
export function hasInterface(name: string): boolean {
  try {
    const lines = readFileSync('/proc/self/net/dev', 'utf8').split('\n');
    return lines.some((line) => line.trimStart().startsWith(`${name}:`));
  } catch {
    return true;
  }
}

/** The interfaces whose subnet contains the IP address, and of those only the ones with the longest prefix. */
export function interfacesTowards(address: string, interfaces: Interfaces | null): readonly string[] {
  const family = isIPv4(address) ? 'ipv4' : 'ipv6';
  const matches = Object.entries(interfaces ?? {}).flatMap(([label, all = []]) =>
    all.flatMap(({ cidr, internal, family: own }) => {
      const [network = '', prefix = ''] = cidr?.split('/') ?? [];
      if (internal || prefix === '' || own.toLowerCase() !== family) return [];
      const subnet = new BlockList();
      subnet.addSubnet(network, Number(prefix), family);
      // An address may have a label of the form eth0:1.
      return subnet.check(address, family) ? { name: label.replace(/:.*/, ''), prefix: Number(prefix) } : [];
    }),
  );
  const longest = Math.max(...matches.map(({ prefix }) => prefix));
  return [...new Set(matches.flatMap(({ name, prefix }) => (prefix === longest ? name : [])))];
}

/** Whether two host names are equal, or one is the other's first label. */
export function isSameName(a: string, b: string): boolean {
  return a === b || a === b.split('.')[0] || b === a.split('.')[0];
}

/** Whether a listed host is this one. A name is compared with `hostName`, so the answer never depends on DNS. */
export function isOwnHost(host: string, hostName: string, interfaces: Interfaces | null): boolean {
  if (!isHostName(host)) return isOwnAddress(host, interfaces);
  return host === 'localhost' || isSameName(host, hostName.toLowerCase());
}

export interface LocalAddressFacts {
  /** The previous result. */
  readonly current: string | null;
  /** What this host's own name resolves to. */
  readonly announced: readonly string[];
  /** The address of each other host; null where it is unknown. */
  readonly peers: readonly (string | null)[];
}

/**
 * The local address at which the other hosts' connections arrive. An announced address may be a loopback address, as in
 * Debian's /etc/hosts, or belong to a NAT gateway; then the routes to the other hosts decide. Null if nothing does.
 */
export async function findLocalAddress({ current, announced, peers }: LocalAddressFacts): Promise<string | null> {
  const isRoutable = (address: string | null): address is string => address !== null && !isLoopback(address);
  const interfaces = ownInterfaces();
  for (const address of [...announced, current].filter(isRoutable)) {
    // The list omits an interface whose cable is unplugged.
    if (isOwnAddress(address, interfaces) || (await localAddressTowards(address)) === address) return address;
  }
  for (const peer of peers.filter(isRoutable)) {
    const source = await localAddressTowards(peer);
    if (isRoutable(source)) return source;
  }
  const isAlone = peers.every((peer) => peer !== null && isLoopback(peer));
  return isAlone ? (announced.find(isLoopback) ?? null) : null;
}

/** The source address of the route to an IP address, or 127.0.0.1 if there is no route. No packet is sent. */
export function localAddressTowards(host: string): Promise<string> {
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
  return new Promise((resolve) => {
    const end = (address: string): void => {
      socket.close();
      resolve(address);
    };
    socket.once('error', () => end('127.0.0.1'));
    socket.connect(1, host, (error?: Error) => end(error === undefined ? socket.address().address : '127.0.0.1'));
  });
}
