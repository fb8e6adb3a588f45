// Reads a proposed cluster configuration, and rejects the changes that are not made by editing it.

import type { MonitorId } from '../../../sentinel/index.js';
import { AppError } from '../../platform/errors.js';
import { isWatched } from '../checks/watched-checks.js';
import { keyNamesUnder } from '../file/describe.js';
import { isMapping, valueAt } from '../file/path.js';
import { unknownKey } from '../file/problem.js';
import { valueDifferences, type Difference } from './changes.js';
import {
  entriesIn,
  isNamed,
  isSection,
  SECTIONS,
  serversIn,
  sharedPartOf,
  splitEntry,
  type ClusterDocument,
  type Named,
  type Section,
} from '../file/document.js';

/** The present members. Those of a led group are in its group state, which takes precedence over the document. */
export interface Members {
  readonly hosts: readonly MonitorId[];
  /** By group; absent if it is watched or has no group state. */
  readonly servers: ReadonlyMap<string, readonly string[]>;
}

/** Replaces the servers that the document lists with the present ones. */
export function withMembers(document: ClusterDocument, { servers }: Members): ClusterDocument {
  const groups = document.groups.map((group) => {
    const present = servers.get(group.name);
    return present === undefined || isSameSet(present, serversIn(group)) ? group : { ...group, servers: present };
  });
  return { ...document, groups };
}

/** The order of a led group changes by switchover, so a document that lists its servers in another order is equal. */
export function inOrderOf(current: ClusterDocument, document: ClusterDocument): ClusterDocument {
  const orders = new Map(current.groups.map((group) => [group.name, serversIn(group)]));
  const groups = document.groups.map((group) => {
    const order = orders.get(group.name) ?? [];
    return isSameSet(order, serversIn(group)) && !isWatched(group, []) ? { ...group, servers: order } : group;
  });
  return { ...document, groups };
}

/**
 * `data` has the form that `ts config show` prints; `hosts` may be omitted. The values of the groups are validated later,
 * together with each host's own keys.
 * @throws AppError E_CONFIG, with one line per problem
 */
export function readProposal(data: unknown, current: ClusterDocument, members: Members): ClusterDocument {
  refuse(shapeProblems(data));
  const document = inOrderOf(current, sharedPartOf(data));
  const existing = new Map(current.groups.map((group) => [group.name, group]));
  refuse([
    ...hostProblems(valueAt(data, ['hosts']), members.hosts),
    ...SECTIONS.flatMap((section) => entriesIn(data, section).flatMap((entry) => ownKeyProblems(section, entry))),
    ...document.groups.flatMap((group) => fixedKeyProblems(group, existing.get(group.name), members)),
  ]);
  return document;
}

/**
 * Checks the form of a file whose sections and entries may be partial. `complete` fills in what identifies an entry.
 * @throws AppError E_CONFIG, with one line per problem
 */
export function readPartial(data: unknown, complete: (data: unknown) => ClusterDocument): ClusterDocument {
  refuse(shapeProblems(isMapping(data) ? { groups: [], ...data } : data));
  const document = complete(data);
  for (const section of SECTIONS) {
    const entries = entriesIn(document, section);
    const repeated = entries.length - new Set(entries.map(({ name }) => name)).size > 0;
    refuse(repeated ? [`${section}: two entries have the same name; merge them`] : []);
  }
  requireShared(document);
  return document;
}

/**
 * `ts` checks this too, so that it sends no password that was given as a setting.
 * @throws AppError E_CONFIG if an entry has a key that is not shared
 */
export function requireShared(document: ClusterDocument): void {
  refuse(
    SECTIONS.flatMap((section) => entriesIn(document, section).flatMap((entry) => ownKeyProblems(section, entry))),
  );
}

/** Only commands change the hosts, so an old file cannot bring back a removed one. */
export function hostsKept(data: unknown, { hosts }: Members): readonly Difference[] {
  const after = valueAt(data, ['hosts']);
  return hostProblems(after, hosts).length === 0 ? [] : [{ path: ['hosts'], before: hosts, after }];
}

/** @throws AppError E_CONFIG unless there are no problems */
export function refuse(problems: readonly string[]): void {
  if (problems.length > 0) throw new AppError('E_CONFIG', problems.join('\n'), { hint: 'Nothing was changed.' });
}

function shapeProblems(data: unknown): readonly string[] {
  if (!isMapping(data)) return ['the configuration is not a mapping; begin with the output of ts config show'];
  const unknown = Object.keys(data).filter((key) => key !== 'hosts' && !isSection(key));
  return [
    ...unknown.map(
      (key) =>
        `${key}: is not a section of the cluster configuration; its sections are hosts, groups and notifications`,
    ),
    ...listProblems('groups', data['groups']),
    ...listProblems('notifications', data['notifications'] ?? []),
  ];
}

function listProblems(section: Section, entries: unknown): readonly string[] {
  if (!Array.isArray(entries)) return [`${section}: is not a list; write ${section}: [] to remove all ${section}`];
  return entries.flatMap((entry, index) => (isNamed(entry) ? [] : `${section}[${index}].name: is missing; add a name`));
}

function hostProblems(listed: unknown, hosts: readonly MonitorId[]): readonly string[] {
  if (listed === undefined || (Array.isArray(listed) && isSameSet(listed.map(String), hosts))) return [];
  const hint = 'list these, or change them first with ts add host, ts remove host or ts replace host';
  return [`hosts: differ from those of the cluster, which are ${hosts.join(', ')}; ${hint}`];
}

/** Values are not shown, because they may be passwords. */
function ownKeyProblems(section: Section, entry: Named): readonly string[] {
  const why =
    section === 'groups'
      ? 'is not a shared setting of this engine; give a password with ts add group NAME --password-file FILE. Paths and commands'
      : 'is not a shared setting of this type; give a URL with ts add receiver NAME URL. Paths, and the command and events of a program,';
  return valueDifferences({}, splitEntry(section, entry).own).map(({ path }) => {
    const known = path.findIndex(
      (key, depth) => !keyNamesUnder([`${section}[]`, ...path.slice(0, depth)].join('.')).includes(key),
    );
    if (known < 0) return `${section}.${entry.name}.${path.join('.')}: ${why} belong in quorate.yaml on each host`;
    const { problem, hint } = unknownKey([section, 0, ...path.slice(0, known + 1)]);
    return `${[section, entry.name, ...path.slice(0, known)].join('.')}: ${problem}; ${hint}`;
  });
}

function fixedKeyProblems(group: Named, existing: Named | undefined, members: Members): readonly string[] {
  if (existing === undefined) return [];
  const { name } = group;
  const fixed = ['engine', 'watch_only'].filter((key) => (group[key] ?? false) !== (existing[key] ?? false));
  const isRelisted = members.servers.has(name) && !isSameSet(serversIn(group), serversIn(existing));
  const listHint = `list these, or change them first with ts add host, ts remove host or ts replace host`;
  return [
    ...fixed.map((key) => `groups.${name}.${key}: cannot be changed; run ts remove group ${name}, and add it again`),
    ...(isRelisted
      ? [`groups.${name}.servers: differ from the members, which are ${serversIn(existing).join(', ')}; ${listHint}`]
      : []),
  ];
}

export function isSameSet(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((each) => b.includes(each)) && b.every((each) => a.includes(each));
}
