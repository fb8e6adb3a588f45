// The file that `monitor.members_file` names. Root's commands keep in it the members that root has admitted, and the shared
// settings with which this host began. It has the form of quorate.yaml, to which it supplies the missing keys. So
// quorate.yaml has only the host's own settings, and no program rewrites it.

import { dirname, resolve } from 'node:path';
import { Document, isScalar, visit } from 'yaml';
import { likelyEngine } from '../../engines/registry.js';
import { groupsIn, isNamed, joined, splitEntry } from './document.js';
import { isMapping, mappingAt, valueAt, type Mapping } from './path.js';

export const MEMBERS_FILE_KEY = ['monitor', 'members_file'];

/** The keys of `monitor` that belong in the file. */
export const MEMBER_KEYS = ['peers', 'admission', 'takeover_from'];

const HEADER = `# Written by Quorate: the hosts and servers that root has admitted, by which this host finds its cluster.
# The settings in force are not here. See: ts config show
`;

/** The absolute path; null if the quorate.yaml at `path` names none. */
export function membersFileOf({ path, data }: { readonly path: string; readonly data: unknown }): string | null {
  const named = valueAt(data, MEMBERS_FILE_KEY);
  return typeof named === 'string' ? resolve(dirname(path), named) : null;
}

/** The members file decides the peers and the servers. quorate.yaml decides everything else, including which groups exist. */
export function withMembersFile(written: Mapping, members: unknown): Mapping {
  const ofMonitor = Object.entries(mappingAt(members, ['monitor'])).filter(([key]) => MEMBER_KEYS.includes(key));
  const monitor = { ...mappingAt(written, ['monitor']), ...Object.fromEntries(ofMonitor) };
  const listed = new Map(groupsIn(members).map((entry) => [entry.name, entry]));
  const complete = (entry: unknown): unknown => {
    const other = isNamed(entry) ? listed.get(entry.name) : undefined;
    if (!isMapping(entry) || other === undefined || likelyEngine(other['engine']) !== likelyEngine(entry['engine']))
      return entry;
    const { shared } = splitEntry('groups', other);
    return { ...joined(shared, entry), ...('servers' in shared && { servers: shared['servers'] }) };
  };
  const { groups } = written;
  return { ...written, monitor, ...(Array.isArray(groups) && { groups: groups.map(complete) }) };
}

export function membersText(members: { readonly monitor: Mapping; readonly groups: readonly Mapping[] }): string {
  const document = new Document(members, { aliasDuplicateObjects: false });
  visit(document, { Seq: (_key, list) => void (list.flow = list.items.length > 0 && list.items.every(isScalar)) });
  return HEADER + document.toString({ lineWidth: 0, flowCollectionPadding: false });
}
