// Edits the text of a quorate.yaml, and keeps its comments.

import { isSeq, parseDocument, type Document } from 'yaml';
import type { MembersDocument } from '../../../api/join.js';
import type { MonitorConfig } from '../../../config/config.js';
import type { Path } from '../../../config/file/path.js';
import { engineOf, type EngineName } from '../../../engines/registry.js';
import { joinAddress, splitAddress } from '../../../platform/endpoint/host-port.js';

export const TEMPLATE = `# The settings of this host. Change those that all hosts share with: ts config edit
# Quorate keeps peers and servers up to date. See docs/reference/configuration.md for all keys.
monitor:
  address:
groups:
`;

export class ConfigText {
  readonly #document: Document;

  constructor(text: string) {
    this.#document = parseDocument(text);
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

  /** `config` is what the text describes. */
  setMembers(config: MonitorConfig, { hosts, servers }: Members): this {
    this.set(
      ['monitor', 'peers'],
      hosts.map((monitor) => withoutPort(monitor, config.respPort)),
    );
    for (const [index, { name, engine }] of config.groups.entries()) {
      const listed = servers[name]?.map((server) => withoutPort(server, engineOf(engine).defaultPort));
      if (listed !== undefined) this.set(['groups', index, 'servers'], listed);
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
