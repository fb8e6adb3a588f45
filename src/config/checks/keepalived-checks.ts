// Detects settings that keepalived would reject or misinterpret.

import { endpoint, interfaceName, prefixedAddress } from '../../platform/values/address.js';
import { advertInterval, keepalivedPath } from '../../platform/values/keepalived-words.js';
import type { Issue } from '../file/problem.js';
import { pathText, valueAt, type Path } from '../file/path.js';
import { valueOf } from '../../platform/values/reading.js';

/** keepalived allows longer instance names, but they would be unreadable. */
const MAX_NAME = 64;
/** Per VRRP router. */
const MAX_HOSTS = 32;

export function keepalivedIssues(data: unknown, groups: readonly Path[]): Issue[] {
  const moved = groups.filter((group) => valueAt(data, [...group, 'address_mode']) === 'keepalived');
  return [
    ...moved.flatMap((group) => groupIssues(data, group)),
    ...duplicates(data, moved, 'virtual_router_id', (value) => (typeof value === 'number' ? value : null)),
    ...duplicates(data, moved, 'track_file', (value) => valueOf(keepalivedPath, value)),
  ];
}

function groupIssues(data: unknown, group: Path): Issue[] {
  if (valueAt(data, [...group, 'keepalived']) === undefined) {
    const hint = 'add keepalived: { virtual_router_id: 51 }';
    return [{ path: [...group, 'address_mode'], problem: 'requires keepalived settings', hint }];
  }
  return [
    ...nameIssues(data, [...group, 'name']),
    ...hostIssues(data, [...group, 'servers']),
    ...addressIssues(data, group),
    ...passwordIssues(data, group),
  ];
}

function nameIssues(data: unknown, path: Path): Issue[] {
  const name = valueAt(data, path);
  if (typeof name !== 'string' || name.length <= MAX_NAME) return [];
  return [{ path, problem: 'is too long for keepalived', hint: `at most ${MAX_NAME} characters` }];
}

function hostIssues(data: unknown, path: Path): Issue[] {
  const hosts = hostsOf(data, path);
  if (hosts.length === 0) return [];
  if (new Set(hosts.map(isIpv6)).size > 1) {
    const hint = 'keepalived requires one address family per group';
    return [{ path, problem: 'mixes IPv4 and IPv6 addresses', hint }];
  }
  if (hosts.length < 2) return [{ path, problem: 'are all on one host', hint: 'keepalived needs at least two hosts' }];
  if (hosts.length <= MAX_HOSTS) return [];
  return [{ path, problem: 'are on too many hosts for keepalived', hint: `at most ${MAX_HOSTS}` }];
}

function addressIssues(data: unknown, group: Path): Issue[] {
  const path = [...group, 'virtual_addresses'];
  const given = valueAt(data, path);
  const list: readonly unknown[] = Array.isArray(given) ? given : [];
  const interfaces = list.flatMap((_, index) => valueOf(interfaceName, valueAt(given, [index, 'interface'])) ?? []);
  if (new Set(interfaces).size > 1) {
    const hint = 'keepalived uses one interface per group: define a group for each, or use address_mode: quorate';
    return [{ path, problem: 'are on several interfaces', hint }];
  }
  if (interfaces.some((name) => /["'!#{}$\\]/.test(name)))
    return [{ path, problem: 'are on an interface whose name keepalived cannot read', hint: 'see `ip link`' }];
  const families = list.flatMap((_, index) => {
    const known = valueOf(prefixedAddress, valueAt(given, [index, 'address']));
    return known === null ? [] : [isIpv6(known.address)];
  });
  const [first] = hostsOf(data, [...group, 'servers']);
  if (first === undefined || families.length === 0 || families.includes(isIpv6(first))) return [];
  const hint = 'add one: keepalived announces that address, and moves the others with it';
  return [{ path, problem: 'have no address of the same family (IPv4 or IPv6) as the servers', hint }];
}

function passwordIssues(data: unknown, group: Path): Issue[] {
  const path = [...group, 'keepalived', 'password'];
  if (valueAt(data, path) === undefined) return [];
  const [first] = hostsOf(data, [...group, 'servers']);
  if (first !== undefined && isIpv6(first)) return [{ path, problem: 'cannot be used with IPv6', hint: PASSWORD_HINT }];
  const advertMs = valueOf(advertInterval, valueAt(data, [...group, 'keepalived', 'advert_interval']) ?? '1s');
  if (advertMs === null || advertMs % 1000 === 0) return [];
  return [{ path, problem: 'needs an advert_interval in whole seconds', hint: PASSWORD_HINT }];
}

const PASSWORD_HINT = 'remove the password: it requires VRRP 2, which supports neither IPv6 nor fractional intervals';

function duplicates(
  data: unknown,
  groups: readonly Path[],
  key: string,
  read: (value: unknown) => string | number | null,
): Issue[] {
  const first = new Map<string | number, Path>();
  return groups.flatMap((group) => {
    const path = [...group, 'keepalived', key];
    const value = read(valueAt(data, path));
    if (value === null) return [];
    const other = first.get(value);
    if (other === undefined) first.set(value, path);
    return other === undefined
      ? []
      : [{ path, problem: `is already used, at ${pathText(other)}`, hint: 'use a different value for each group' }];
  });
}

/** Distinct hosts, in server order. */
function hostsOf(data: unknown, path: Path): readonly string[] {
  const given = valueAt(data, path);
  const list: readonly unknown[] = Array.isArray(given) ? given : [];
  return [...new Set(list.flatMap((each) => valueOf(endpoint, each)?.host ?? []))];
}

function isIpv6(address: string): boolean {
  return address.includes(':');
}
