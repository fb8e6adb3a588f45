// Validates virtual addresses against each other and against the host addresses.

import { endpoint, prefixedAddress } from '../../platform/values/address.js';
import { keepalivedIssues } from './keepalived-checks.js';
import type { Issue } from '../file/problem.js';
import { pathText, valueAt, type Path } from '../file/path.js';
import { valueOf } from '../../platform/values/reading.js';

export function virtualAddressIssues(data: unknown, groups: readonly Path[]): Issue[] {
  const isUsed = groups.some((group) => addressPaths(data, group).length > 0);
  const hosts = hostsIn(data, isUsed ? groups : []);
  const first = new Map<string, Path>();
  const issues = groups.flatMap((group) => {
    const each = addressPaths(data, group).flatMap((path) => {
      const known = valueOf(prefixedAddress, valueAt(data, path));
      if (known === null) return [];
      const other = first.get(known.address);
      if (other === undefined) first.set(known.address, path);
      return [...duplicates(path, other), ...(hosts.has(known.address) ? [atHost(path)] : [])];
    });
    return [...each, ...modeIssues(data, group)];
  });
  return [...issues, ...keepalivedIssues(data, groups)];
}

function addressPaths(data: unknown, group: Path): Path[] {
  return ['virtual_addresses', 'reader_addresses'].flatMap((key) => {
    const list = valueAt(data, [...group, key]);
    return Array.isArray(list) ? list.map((_, index) => [...group, key, index, 'address']) : [];
  });
}

function duplicates(path: Path, other: Path | undefined): Issue[] {
  if (other === undefined) return [];
  const problem = `is already listed, at ${pathText(other)}`;
  return [{ path, problem, hint: 'a virtual address can belong to only one group' }];
}

function atHost(path: Path): Issue {
  return { path, problem: 'is the address of a server or a monitor', hint: 'use an unassigned address' };
}

function modeIssues(data: unknown, group: Path): Issue[] {
  const mode = valueAt(data, [...group, 'address_mode']);
  const hasHooks = valueAt(data, [...group, 'address_hooks']) !== undefined;
  if ((mode ?? 'quorate') !== 'quorate' && valueAt(data, [...group, 'reader_addresses', 0]) !== undefined) {
    const hint = 'remove it, and use a load balancer with the /replica check';
    return [{ path: [...group, 'reader_addresses'], problem: 'needs address_mode: quorate', hint }];
  }
  if (mode === 'hooks' && !hasHooks) {
    const hint = 'add address_hooks with claim, release and verify';
    return [{ path: [...group, 'address_mode'], problem: 'has no commands', hint }];
  }
  return [];
}

function hostsIn(data: unknown, groups: readonly Path[]): ReadonlySet<string> {
  const lists = [valueAt(data, ['monitor', 'peers']), ...groups.map((group) => valueAt(data, [...group, 'servers']))];
  const all: unknown[] = [valueAt(data, ['monitor', 'address']), ...lists.flatMap((list: unknown) => list)];
  return new Set(all.flatMap((each) => valueOf(endpoint, each)?.host ?? []));
}
