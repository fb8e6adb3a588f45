// Where the local server must listen, and the narrowest `listen_addresses` that does so.

import { isIP } from 'node:net';
import { canonicalHost, splitAddress } from '../../../platform/endpoint/host-port.js';
import { ownInterfaces } from '../../../platform/endpoint/own-address.js';
import { EVERY_ADDRESS, listenerOf, type Resolver } from '../../../platform/endpoint/resolver.js';
import type { Site } from './site.js';

export type Listener = Pick<Site, 'server' | 'virtualAddresses' | 'readerAddresses'> & {
  readonly login: { readonly resolver?: Pick<Resolver, 'self'> | undefined };
};

export function listensOnRequiredAddresses(site: Listener, listenAddresses: string): boolean {
  return listensOnOwnAddress(site, listenAddresses) && unservedAddresses(site, listenAddresses).length === 0;
}

/** A host that is known by name needs a wildcard, because its address may change. */
export function listensOnOwnAddress(site: Listener, listenAddresses: string): boolean {
  const host = ownAddress(site);
  return hasWildcardFor(host, listenAddresses) || entriesOf(listenAddresses).includes(host);
}

/** A virtual address is not yet assigned when the server starts, so it requires a wildcard. */
export function unservedAddresses(site: Listener, listenAddresses: string): readonly string[] {
  return [...site.virtualAddresses, ...site.readerAddresses].filter((each) => !hasWildcardFor(each, listenAddresses));
}

/** Keeps what the value has, and adds what is required. */
export function widened(site: Listener, listenAddresses: string): string {
  if (listensOnRequiredAddresses(site, listenAddresses)) return listenAddresses;
  const host = ownAddress(site);
  if (host === EVERY_ADDRESS || unservedAddresses(site, listenAddresses).length > 0) return EVERY_ADDRESS;
  return [...entriesOf(listenAddresses), host].join();
}

/** A value that was copied with the data lists the addresses of another host. */
export function withoutForeignAddresses(listenAddresses: string): string {
  const own = Object.values(ownInterfaces() ?? {}).flatMap((all = []) => all.map(({ address }) => address));
  const isLocal = (entry: string): boolean => [...own, '0.0.0.0', '::'].includes(canonicalHost(entry) ?? entry);
  return entriesOf(listenAddresses)
    .filter((entry) => isIP(entry) === 0 || isLocal(entry))
    .join();
}

function ownAddress({ server, login }: Listener): string {
  return splitAddress(listenerOf(server, login.resolver?.self)).host;
}

function hasWildcardFor(address: string, listenAddresses: string): boolean {
  const wildcards = [EVERY_ADDRESS, address.includes(':') ? '::' : '0.0.0.0'];
  return entriesOf(listenAddresses).some((entry) => wildcards.includes(entry));
}

function entriesOf(listenAddresses: string): readonly string[] {
  return listenAddresses.split(',').flatMap((entry) => entry.trim() || []);
}
