// Turns the hosts in `host:port` IDs into IP addresses. Where no resolver is given, the system's is used.

import type { LookupFunction } from 'node:net';
import type { PeerCertificate } from 'node:tls';
import { serverId, type ServerId } from '../../../sentinel/index.js';
import { isHostName, isLoopback, joinAddress, splitAddress, type Address } from './host-port.js';
import { isOwnAddress, ownInterfaces } from './own-address.js';

/** The keys `monitor.address` and `monitor.listen`. */
export interface ThisHost {
  /** The name or IP address by which the others know this host. */
  readonly address: string;
  /** An IP address or a wildcard; null if it is not set. */
  readonly listen: string | null;
}

export interface Resolver {
  readonly self: ThisHost;
  /** Where this host reaches its own servers; null while that is unknown. */
  localAddress(): string | null;
  /** The addresses by which the others know a host, the one in use first. Empty if its name has never resolved. */
  addressesOf(host: string): readonly string[];
  /** The address to connect to; null if there is none. Waits only for a name that has never resolved. */
  find(host: string): Promise<string | null>;
}

/** Options for `net.connect` and `tls.connect`. A certificate is checked against the host as it was given. */
export interface Target extends Address {
  readonly lookup?: LookupFunction;
  readonly localAddress?: string;
  readonly checkServerIdentity?: (host: string, certificate: PeerCertificate) => Error | undefined;
}

/** For the options of whatever opens connections. */
export interface Resolving {
  readonly resolver?: Resolver | undefined;
}

/** A server to connect to. `localAddress` is the source address; by default the kernel chooses. */
export interface Endpoint extends Address, Resolving {
  readonly localAddress?: string | undefined;
}

/** Call for each connection, because a host may move. */
export function targetOf({ host, port, resolver, localAddress }: Endpoint): Target {
  const local = resolver !== undefined && isIndirectSelf(host, resolver) ? resolver.localAddress() : undefined;
  // The kernel refuses a source address that this host has lost, so its next owner is never taken for this host.
  const from = localAddress ?? (typeof local === 'string' && !isLoopback(local) ? local : undefined);
  const source = from === undefined ? {} : { localAddress: from };
  if (resolver !== undefined && isHostName(host))
    return { host, port, lookup: lookupWith(() => resolver.find(host)), ...source };
  return { ...(local === undefined ? { host, port } : targetAt({ host, port }, local)), ...source };
}

/** Connects to a host at this IP address. With null the connection fails. */
export function targetAt({ host, port }: Address, address: string | null): Target {
  const lookup = lookupWith(() => Promise.resolve(address));
  if (isHostName(host)) return { host, port, lookup };
  return {
    host: address ?? UNRESOLVABLE,
    port,
    lookup,
    // Loaded on demand, because it slows down the start of ts.
    checkServerIdentity: (_, certificate) =>
      process.getBuiltinModule('node:tls').checkServerIdentity(host, certificate),
  };
}

/** See `Resolver`. The system's resolver knows only IP addresses in advance. */
export function addressesOf(host: string, resolver: Resolver | undefined): readonly string[] {
  return resolver?.addressesOf(host) ?? (isHostName(host) ? [] : [host]);
}

/** Whether the host is this one: by its `monitor.address`, or by an address of one of its interfaces. */
export function isThisHost(host: string, resolver: Resolver | undefined): boolean {
  return (resolver !== undefined && isIndirectSelf(host, resolver)) || isOwnAddress(host, ownInterfaces());
}

function isIndirectSelf(host: string, { self }: Resolver): boolean {
  return host === self.address && !isDirect(self);
}

/**
 * A server as the privileged programs of its host know it. They resolve no names, and the address of a named host may
 * change, so they get `*:port`, which means that port on every local address. Other servers are returned unchanged.
 */
export function listenerOf(server: ServerId, self: ThisHost | undefined): ServerId {
  const { host, port } = splitAddress(server);
  return host === self?.address ? serverId(joinAddress(boundAddress(self) ?? EVERY_ADDRESS, port)) : server;
}

export const EVERY_ADDRESS = '*';

/** The file in `data_dir` in which the monitor keeps the addresses of each name. */
export const ADDRESS_BOOK_NAME = 'addresses.json';

/** The one address on which this host listens; null if it listens on all. */
export function boundAddress({ address, listen }: ThisHost): string | null {
  const bound = listen ?? address;
  return isHostName(bound) || bound === '0.0.0.0' || bound === '::' ? null : bound;
}

/** Whether this host listens on exactly the IP address by which the others know it. */
export function isDirect(self: ThisHost): boolean {
  return boundAddress(self) === self.address;
}

/** RFC 6761. */
const UNRESOLVABLE = 'unknown.invalid';

function lookupWith(find: () => Promise<string | null>): LookupFunction {
  const respond = async (...[name, { all }, callback]: Parameters<LookupFunction>): Promise<void> => {
    const address = await find();
    if (address === null) {
      const error = new Error(`the name ${name} does not resolve (ENOTFOUND)`);
      return callback(Object.assign(error, { code: 'ENOTFOUND', syscall: 'getaddrinfo' }), '');
    }
    const family = address.includes(':') ? 6 : 4;
    return all === true ? callback(null, [{ address, family }]) : callback(null, address, family);
  };
  return (...args) => void respond(...args);
}
