// Infers `monitor.address` from `monitor.peers`, so that all hosts can share one file.

import { endpoint } from '../../platform/values/address.js';
import { valueAt } from '../file/path.js';
import { valueOf } from '../../platform/values/reading.js';

/** Leaves the address unset unless exactly one peer address is local. */
export function withLocalAddress(data: unknown, isOwnAddress: (host: string) => boolean): unknown {
  const monitor = valueAt(data, ['monitor']);
  const peers = valueAt(monitor, ['peers']);
  if (typeof monitor !== 'object' || valueAt(monitor, ['address']) !== undefined || !Array.isArray(peers)) return data;
  const hosts = peers.flatMap((peer: unknown) => valueOf(endpoint, peer)?.host ?? []);
  const [local, ...others] = new Set(hosts.filter(isOwnAddress));
  return local === undefined || others.length > 0 ? data : { ...Object(data), monitor: { ...monitor, address: local } };
}

export function isLocalAddressUnknown(data: unknown): boolean {
  const peers = valueAt(data, ['monitor', 'peers']);
  return valueAt(data, ['monitor', 'address']) === undefined && Array.isArray(peers) && peers.length > 0;
}
