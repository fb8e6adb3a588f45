// The cluster configuration as a document: the part of quorate.yaml that all hosts share. Values keep the syntax of the
// file. A key is shared only if it is listed here or by its engine, so nothing that arrives over the network can name a
// program or a file. Credentials are not part of the document (../cluster/stored-credentials.ts).

import { joinAddress } from '../../platform/endpoint/host-port.js';
import { DEFAULT_ENGINE, likelyEngine } from '../../engines/registry.js';
import { endpoint } from '../../platform/values/address.js';
import { valueOf } from '../../platform/values/reading.js';
import { sharedReceiverKeysOf } from './receiver-types.js';
import { isMapping, valueAt, type Mapping } from './path.js';

export interface ClusterDocument {
  readonly groups: readonly Named[];
  /** The notification receivers. Absent if there are none. */
  readonly notifications?: readonly Named[] | undefined;
}

/** The lists of named entries. The entry of the same name in a host's file supplies the keys that are not shared. */
export const SECTIONS = ['groups', 'notifications'] as const;
export type Section = (typeof SECTIONS)[number];

export function isSection(key: unknown): key is Section {
  return SECTIONS.some((section) => section === key);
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
  'allow_kill',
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
  'fixed_master',
  'never_promote',
  'never_read',
  'reader_addresses',
  'backup.interval',
  'backup.at',
  'backup.verify',
  'backup.verify_interval',
  'backup.keep',
  'backup.max_age',
  'backup.host',
  'backup.timeout',
  'depends_on',
  'labels',
];

/** Dotted keys, such as `postgres.acknowledgements`. A mapping that is listed is shared as a whole. */
export function sharedKeysOf(engine: unknown): readonly string[] {
  return [...SHARED_GROUP_KEYS, ...(likelyEngine(engine).sharedKeys ?? [])];
}

export function sharedKeysIn(section: Section, entry: Mapping): readonly string[] {
  return section === 'groups' ? sharedKeysOf(entry['engine']) : sharedReceiverKeysOf(entry['type']);
}

/** The shared part of a parsed quorate.yaml, or of another document. */
export function sharedPartOf(data: unknown): ClusterDocument {
  const sharedIn = (section: Section) => entriesIn(data, section).map((entry) => joinEntry(section, entry, undefined));
  return withEntries({ groups: sharedIn('groups').map(canonical) }, 'notifications', sharedIn('notifications'));
}

export function groupsIn(data: unknown): readonly Named[] {
  return entriesIn(data, 'groups');
}

export function serversIn(group: Named | undefined): readonly string[] {
  const servers = group?.['servers'];
  return Array.isArray(servers) ? servers.map(String) : [];
}

/** Skips entries without a name. */
export function entriesIn(data: unknown, section: Section): readonly Named[] {
  const entries = valueAt(data, [section]);
  return Array.isArray(entries) ? entries.filter(isNamed) : [];
}

export function withEntries(document: ClusterDocument, section: Section, entries: readonly Named[]): ClusterDocument {
  const { notifications = [], ...others } = { ...document, [section]: entries };
  return notifications.length === 0 ? others : { ...others, notifications };
}

export function isNamed(value: unknown): value is Named {
  return typeof valueAt(value, ['name']) === 'string';
}

/** `own` has everything that is not shared, including unknown keys. */
export function splitEntry(section: Section, entry: Mapping): { readonly shared: Mapping; readonly own: Mapping } {
  return split(entry, sharedKeysIn(section, entry));
}

/** The shared settings of the first entry with the host's own settings of the second. */
export function joinEntry(section: Section, shared: Named, own: Mapping | undefined): Named {
  return { ...joined(splitEntry(section, shared).shared, splitEntry(section, own ?? {}).own), name: shared.name };
}

function split(mapping: Mapping, keys: readonly string[]): { shared: Mapping; own: Mapping } {
  const shared: [string, unknown][] = [];
  const own: [string, unknown][] = [];
  for (const [key, value] of Object.entries(mapping)) {
    const nested = isMapping(value) ? keys.filter((each) => each.startsWith(`${key}.`)) : [];
    const inner = nested.map((each) => each.slice(key.length + 1));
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

/** Merges nested mappings. The values of the second win. */
export function joined(shared: Mapping, own: Mapping): Mapping {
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
