import { endpoint } from '../../platform/values/address.js';
import { valueAt } from '../file/path.js';
import { valueOf } from '../../platform/values/reading.js';

/**
 * Fills in a missing `monitor.address`: the one address in `monitor.peers` that this host has, so that one file can
 * serve all hosts. It stays missing when this host has none of them, or several.
 */
export function withLocalAddress(data: unknown, isOwnAddress: (host: string) => boolean): unknown {
  const monitor = valueAt(data, ['monitor']);
  const peers = valueAt(monitor, ['peers']);
  if (typeof monitor !== 'object' || valueAt(monitor, ['address']) !== undefined || !Array.isArray(peers)) return data;
  const hosts = peers.flatMap((peer: unknown) => valueOf(endpoint, peer)?.host ?? []);
  const [local, ...others] = new Set(hosts.filter(isOwnAddress));
  return local === undefined || others.length > 0 ? data : { ...Object(data), monitor: { ...monitor, address: local } };
}

/** Whether this host should be among the peers, but was not found there. */
export function isLocalAddressUnknown(data: unknown): boolean {
  const peers = valueAt(data, ['monitor', 'peers']);
  return valueAt(data, ['monitor', 'address']) === undefined && Array.isArray(peers) && peers.length > 0;
}
