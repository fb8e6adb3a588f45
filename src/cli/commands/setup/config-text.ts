// Edits the text of a quorate.yaml, and keeps its comments.

import { isMap, isSeq, parseDocument, type Document } from 'yaml';
import type { MembersDocument } from '../../../api/join.js';
import { valueDifferences } from '../../../config/cluster/changes.js';
import { groupsIn, splitEntry } from '../../../config/file/document.js';
import type { MonitorConfig } from '../../../config/config.js';
import { MEMBER_KEYS, MEMBERS_FILE_KEY, membersText } from '../../../config/file/members-file.js';
import { mappingAt, valueAt, type Path } from '../../../config/file/path.js';
import type { HostFile } from '../../../config/load.js';
import { readWhole } from '../../../config/read.js';
import { engineOf, type EngineName } from '../../../engines/registry.js';
import { joinAddress, splitAddress } from '../../../platform/endpoint/host-port.js';

export const TEMPLATE = `# The settings of this host. Change those that all hosts share with: ts config edit
# See docs/reference/configuration.md for all keys.
monitor:
  address:
groups:
`;

export class ConfigText {
  readonly #document: Document;

  constructor(text: string) {
    this.#document = parseDocument(text);
  }

  /** The text of this file, with the keys of its members file in place of the reference to it. */
  static of({ path, written, data }: HostFile): ConfigText {
    const text = new ConfigText(readWhole(path).text);
    const parents = [['monitor'], ...groupsIn(data).map((_, index) => ['groups', index])];
    for (const parent of parents)
      for (const { path: keys, after } of valueDifferences(valueAt(written, parent), valueAt(data, parent)))
        text.set([...parent, ...keys], after);
    return text.set(MEMBERS_FILE_KEY, undefined);
  }

  /** Moves the members and the shared settings out of the text, which then refers to `path`. Returns the text for that file. */
  extractMembers(path: string): string {
    const data: unknown = this.#document.toJS();
    const ofMonitor = Object.entries(mappingAt(data, ['monitor'])).filter(([key]) => MEMBER_KEYS.includes(key));
    for (const [key] of ofMonitor) this.set(['monitor', key], undefined);
    const groups = groupsIn(data).map((entry, index) => {
      const { shared } = splitEntry('groups', entry);
      for (const { path: keys } of valueDifferences({}, shared)) this.#removeSetting(index, keys);
      return shared;
    });
    this.set(MEMBERS_FILE_KEY, path);
    return membersText({ monitor: Object.fromEntries(ofMonitor), groups });
  }

  /** The keys that say what a group is stay, because the meaning of its own settings depends on them. */
  #removeSetting(index: number, keys: readonly string[]): void {
    if (['name', 'engine', 'watch_only'].includes(keys.join('.'))) return;
    this.set(['groups', index, ...keys], undefined);
    const parent = this.#document.getIn(['groups', index, ...keys.slice(0, -1)]);
    if (keys.length > 1 && isMap(parent) && parent.items.length === 0) this.#removeSetting(index, keys.slice(0, -1));
  }

  /** Undefined removes the key. */
  set(path: Path, value: unknown): this {
    if (value !== undefined) this.#document.setIn(path, this.#document.createNode(value));
    else if (this.#document.hasIn(path)) this.#document.deleteIn(path);
    return this;
  }

  /** `values` has dotted keys. */
  setAll(parent: Path, values: Readonly<Record<string, unknown>>): this {
    for (const [key, value] of Object.entries(values)) this.set([...parent, ...key.split('.')], value);
    return this;
  }

  /** `config` is what the text describes, or what it is the members file of. */
  setMembers(config: MonitorConfig, { hosts, servers }: Members): this {
    const indexes = new Map(groupsIn(this.#document.toJS()).map(({ name }, index) => [name, index]));
    this.set(
      ['monitor', 'peers'],
      hosts.map((monitor) => withoutPort(monitor, config.respPort)),
    );
    for (const { name, engine } of config.groups) {
      const listed = servers[name]?.map((server) => withoutPort(server, engineOf(engine).defaultPort));
      if (listed === undefined) continue;
      if (!indexes.has(name)) this.set(['groups', indexes.size], { name, engine });
      const index = indexes.get(name) ?? indexes.size;
      indexes.set(name, index);
      this.set(['groups', index, 'servers'], listed);
    }
    return this;
  }

  toString(): string {
    const groups = this.#document.get('groups');
    const ofGroups = (isSeq(groups) ? groups.items : []).flatMap((_, index) => [
      ['groups', index, 'servers'],
      ['groups', index, 'postgres', 'start'],
    ]);
    for (const path of [['monitor', 'peers'], ...ofGroups]) {
      const list = this.#document.getIn(path);
      if (isSeq(list)) list.flow = true;
    }
    return this.#document.toString({ lineWidth: 0, flowCollectionPadding: false });
  }
}

export type Members = Pick<MembersDocument, 'hosts' | 'servers'>;

export function serverText(host: string, port: number, engine: EngineName): string {
  return withoutPort(joinAddress(host, port), engineOf(engine).defaultPort);
}

function withoutPort(member: string, defaultPort: number): string {
  const { host, port } = splitAddress(member);
  return port === defaultPort ? host : member;
}

/**
 * The cluster's members, as far as root may believe the monitor: those that the file lists, and those that are admitted.
 * This host always stays, because it lists itself before it has joined.
 */
export function trustedMembers(config: MonitorConfig, reported: Members, admitted: readonly string[]): Members {
  const merge = (listed: readonly string[], current: readonly string[]): readonly string[] => [
    ...listed.filter((member) => current.includes(member) || splitAddress(member).host === config.address),
    ...current.filter((member) => !listed.includes(member) && admitted.includes(member)),
  ];
  const servers = config.groups.flatMap(({ name, servers: listed, isWatched }) => {
    const merged = merge(listed, isWatched ? listed : (reported.servers[name] ?? listed));
    return isWatched || merged.length === 0 ? [] : [[name, merged] as const];
  });
  const hosts = merge([config.monitor, ...config.peers], reported.hosts);
  return { hosts: hosts.toSorted(), servers: Object.fromEntries(servers) };
}
