// The cluster configuration as a document: the part of quorate.yaml that all hosts share. Values keep the syntax of the
// file. A key is shared only if it is listed here or by its engine, so nothing that arrives over the network can name a
// program, a file or a credential.

import { joinAddress } from '../../platform/endpoint/host-port.js';
import { DEFAULT_ENGINE, likelyEngine } from '../../engines/registry.js';
import { endpoint } from '../../platform/values/address.js';
import { valueOf } from '../../platform/values/reading.js';
import { isMapping, valueAt, type Mapping } from '../file/path.js';

export interface ClusterDocument {
  readonly groups: readonly Named[];
}

/** One entry of a section. Its name is unique there. */
export type Named = Mapping & { readonly name: string };

const SHARED_GROUP_KEYS = [
  'name',
  'engine',
  'watch_only',
  'servers',
  'quorum',
  'down_after',
  'lease',
  'watchdog',
  'min_healthy_replicas',
  'reboot_after',
  'max_lag',
  'switchover_timeout',
  'action_timeout',
  'parallel_syncs',
  'virtual_addresses',
  'address_mode',
  'address_conflict',
  'failback',
  'confirm_delay',
  'rejoin',
  'never_promote',
  'depends_on',
  'labels',
];

/** Dotted keys, such as `postgres.acknowledgements`. A mapping that is listed is shared as a whole. */
export function sharedKeysOf(engine: unknown): readonly string[] {
  return [...SHARED_GROUP_KEYS, ...(likelyEngine(engine).sharedKeys ?? [])];
}

/** The shared part of a parsed quorate.yaml, or of another document. */
export function sharedPartOf(data: unknown): ClusterDocument {
  return { groups: groupsIn(data).map((group) => canonical({ ...splitGroup(group).shared, name: group.name })) };
}

/** Skips entries without a name. */
export function groupsIn(data: unknown): readonly Named[] {
  const groups = valueAt(data, ['groups']);
  return Array.isArray(groups) ? groups.filter(isNamed) : [];
}

export function isNamed(value: unknown): value is Named {
  return typeof valueAt(value, ['name']) === 'string';
}

/** `own` has everything that is not shared, including unknown keys. */
export function splitGroup(group: Mapping): { readonly shared: Mapping; readonly own: Mapping } {
  return split(group, sharedKeysOf(group['engine']));
}

/** The shared settings of the first group with the host's own settings of the second. */
export function joinGroup(shared: Named, own: Mapping | undefined): Named {
  return { ...joined(splitGroup(shared).shared, own === undefined ? {} : splitGroup(own).own), name: shared.name };
}

function split(mapping: Mapping, keys: readonly string[]): { shared: Mapping; own: Mapping } {
  const shared: [string, unknown][] = [];
  const own: [string, unknown][] = [];
  for (const [key, value] of Object.entries(mapping)) {
    const inner = keys.filter((each) => each.startsWith(`${key}.`)).map((each) => each.slice(key.length + 1));
    if (inner.length === 0 || !isMapping(value)) {
      (keys.includes(key) && !key.includes('.') ? shared : own).push([key, value]);
      continue;
    }
    const parts = split(value, inner);
    if (Object.keys(parts.shared).length > 0) shared.push([key, parts.shared]);
    if (Object.keys(parts.own).length > 0) own.push([key, parts.own]);
  }
  return { shared: Object.fromEntries(shared), own: Object.fromEntries(own) };
}

function joined(shared: Mapping, own: Mapping): Mapping {
  const merged = Object.entries(own).map(([key, value]): [string, unknown] => {
    const other = valueAt(shared, [key]);
    return [key, isMapping(value) && isMapping(other) ? joined(other, value) : value];
  });
  return { ...shared, ...Object.fromEntries(merged) };
}

/** Spells out the engine and the ports, so that equal groups compare as equal. Invalid values are left as they are. */
function canonical({ name, engine = DEFAULT_ENGINE, servers, ...rest }: Named): Named {
  const withPort = (server: unknown): unknown => {
    const address = valueOf(endpoint, server);
    return address === null ? server : joinAddress(address.host, address.port ?? likelyEngine(engine).defaultPort);
  };
  const listed = servers === undefined ? {} : { servers: Array.isArray(servers) ? servers.map(withPort) : servers };
  return { name, engine, ...listed, ...rest };
}
