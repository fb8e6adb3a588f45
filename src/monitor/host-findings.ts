// Compares this host's file with what is in force, and says which command resolves each difference.

import type { HostFinding } from '../api/config.js';
import { differences, valueDifferences, type Difference } from '../config/cluster/changes.js';
import {
  entriesIn,
  isSection,
  SECTIONS,
  sharedPartOf,
  splitEntry,
  type ClusterDocument,
} from '../config/cluster/document.js';
import { inOrderOf, isSameSet, withMembers, type Members } from '../config/cluster/proposal.js';
import { earlierDocuments, type Revision } from '../config/cluster/revision.js';
import { mappingAt, valueAt } from '../config/file/path.js';
import type { HostFile } from '../config/load.js';
import { RELOADED_KEYS, type TrackedFile } from './host-file.js';
import type { LookupFailure } from '../platform/endpoint/address-book.js';

export interface HostFacts {
  readonly file: Pick<TrackedFile, 'started' | 'loaded' | 'onDisk'>;
  readonly revision: Revision;
  readonly members: Members;
  /** Changed keys that the running groups cannot apply. */
  readonly awaitingRestart: readonly string[];
  /** Why a group does not run with the settings in force, by name. */
  readonly unusable: ReadonlyMap<string, string>;
  /** Why this host cannot send to a receiver, by name. */
  readonly unusableReceivers: ReadonlyMap<string, string>;
  /** The lines that the allowlist of the privileged programs lacks. */
  readonly unallowed: readonly string[];
  readonly unresolved: readonly LookupFailure[];
}

/** The texts do not name the host, so that equal findings of several hosts can be shown as one. */
export function hostFindings(facts: HostFacts): readonly HostFinding[] {
  const { path } = facts.file.started;
  const fix = `Correct its entry in ${path}, and run: systemctl reload quorated`;
  return [
    ...[...facts.unusable].map(([name, why]) =>
      finding('group-unusable', `the settings of ${name} cannot be used (${why}). ${fix}`),
    ),
    ...[...facts.unusableReceivers].map(([name, why]) =>
      finding('receiver-unusable', `notifications cannot be sent to ${name} (${why}). ${fix}`),
    ),
    ...(facts.unallowed.length === 0 ? [] : [finding('not-allowed', unallowedText(facts.unallowed, path))]),
    ...nameFindings(facts),
    // A pod applies its file by itself, and that lists only the founders.
    ...(facts.file.started.config.kubernetes === undefined ? fileFindings(facts) : []),
    ...restartFindings(facts),
  ];
}

export function unallowedText(lines: readonly string[], path: string): string {
  return `root has not allowed the monitor to fence or move ${keysText(lines)}. List the group with these in ${path}, and run: systemctl reload quorated`;
}

function nameFindings({ unresolved }: HostFacts): readonly HostFinding[] {
  return [true, false].flatMap((isKnown) => {
    const names = unresolved.filter(({ address }) => (address !== null) === isKnown).map(({ name }) => name);
    if (names.length === 0) return [];
    const effect = isKnown ? 'The last known addresses are used' : 'No address is known';
    const text = `${keysText(names.toSorted())} cannot be resolved. ${effect}. Check DNS or /etc/hosts, with: getent ahosts ${names.toSorted()[0]}`;
    return finding('name-unresolved', text);
  });
}

function fileFindings(facts: HostFacts): readonly HostFinding[] {
  const { onDisk, loaded } = facts.file;
  const { path } = loaded;
  if (onDisk === null)
    return [
      finding(
        'file-invalid',
        `${path} is not valid, so the monitor would not start again. Run: ts check config ${path}`,
      ),
    ];
  const changed = loaded === onDisk ? [] : changedKeys(ownPartOf(loaded), ownPartOf(onDisk));
  const isEarly = facts.revision.number === 0;
  const unloaded = isEarly
    ? [
        ...changed,
        ...differences(sharedPartOf(loaded.data), sharedPartOf(onDisk.data)).map((each) => each.path.join('.')),
      ]
    : changed;
  return [
    ...(unloaded.length === 0
      ? []
      : [finding('reload-pending', `${path} has changed in ${keysText(unloaded)}. Run: systemctl reload quorated`)]),
    ...(isEarly ? [] : driftFindings(onDisk, facts)),
  ];
}

const OTHER_MEMBERS = 'lists other hosts or servers than the cluster has. Copy them from: ts config show';
const UPDATE_PENDING = 'is about to be updated with the current hosts and servers. If it is not, run: ts config pull';

/** A file need not list every group, so no advice removes one. Without any, it leaves the members to the cluster. */
function driftFindings(file: HostFile, { revision, members }: HostFacts): readonly HostFinding[] {
  const { path, data } = file;
  const written = sharedPartOf(data);
  const changesFrom = (document: ClusterDocument) => {
    const current = withMembers(document, members);
    const all = differences(current, inOrderOf(current, withMembers(written, members)));
    return all.filter((each) => each.path.length > 2 || each.after !== undefined);
  };
  const listed = new Set(written.groups.map(({ name }) => name));
  const unlisted = revision.document.groups.map(({ name }) => name).filter((name) => !listed.has(name));
  const changes = changesFrom(revision.document);
  const stale = [
    ...(listsMembers(file, members) ? [] : [`${path} ${isSelfUpdating(file) ? UPDATE_PENDING : OTHER_MEMBERS}`]),
    ...(unlisted.length === 0
      ? []
      : [`${path} does not list ${keysText(unlisted)}, which the cluster supervises. See: ts config show`]),
  ].flatMap((text) => (written.groups.length === 0 ? [] : finding('file-outdated', text)));
  if (changes.length === 0) return stale;
  const apply = `ts config apply ${path}`;
  const keys = keysText(changes.map((each) => each.path.join('.')));
  const earlier = matchingRevision(revision, changes, changesFrom);
  const drift =
    earlier === undefined
      ? finding(
          'file-differs',
          `${path} differs from the cluster configuration in ${keys}. To apply the file, run: ${apply}`,
        )
      : finding(
          'file-outdated',
          `${path} has the settings of revision ${earlier}, and differs from those in force in ${keys}. Update the file, or return to it with: ${apply}`,
        );
  return [...stale, drift];
}

/** The latest revision from which the file does not differ. `changes` are its differences from the one in force. */
function matchingRevision(
  revision: Revision,
  changes: readonly Difference[],
  changesFrom: (document: ClusterDocument) => readonly Difference[],
): number | undefined {
  // Comparing all groups with each of a hundred revisions would take long, so one entry that differs goes first.
  const [section, name] = changes[0]?.path ?? [];
  const entryIn = (document: ClusterDocument) =>
    isSection(section) ? entriesIn(document, section).find((entry) => entry.name === name) : undefined;
  const differing = entryIn(revision.document);
  const isMatch = (document: ClusterDocument) =>
    (differing === undefined || entryIn(document) !== differing) && changesFrom(document).length === 0;
  return [...earlierDocuments(revision)].find(([, document]) => isMatch(document))?.[0];
}

/** Whether `ts setup` or `ts join` has written the file, so that root can verify new members and add them to it. */
export function isSelfUpdating({ data }: HostFile): boolean {
  return valueAt(data, ['monitor', 'tls', 'ca_key_file']) !== undefined;
}

export function listsMembers({ data, config }: HostFile, members: Members): boolean {
  const written = sharedPartOf(data);
  return (
    isSameSet([config.monitor, ...config.peers], members.hosts) &&
    differences(written, withMembers(written, members)).length === 0
  );
}

function restartFindings({ file: { started, loaded }, awaitingRestart }: HostFacts): readonly HostFinding[] {
  const ofMonitor = valueDifferences(valueAt(started.data, ['monitor']), valueAt(loaded.data, ['monitor']))
    .filter(({ path: [key = ''] }) => !RELOADED_KEYS.includes(key))
    .map(({ path }) => `monitor.${path.join('.')}`);
  const keys = [...ofMonitor, ...awaitingRestart];
  if (keys.length === 0) return [];
  const agents = keys.flatMap((key) => {
    const [, group, engine] = /^groups\.(.+)\.(postgres|command)\.\w+$/.exec(key) ?? [];
    return engine === undefined ? [] : engine === 'postgres' ? 'quorate-postgres' : `quorate-command@${group}`;
  });
  const units = ['quorated', ...new Set(agents)].join(' ');
  return [
    finding(
      'restart-pending',
      `a change of ${keysText(keys)} needs a restart. Run, on one host at a time: systemctl restart ${units}`,
    ),
  ];
}

/** Everything in the file that does not belong to the cluster configuration. */
function ownPartOf({ data }: HostFile): unknown {
  const sections = SECTIONS.map((section) => {
    const entries = entriesIn(data, section).map((entry) => [entry.name, splitEntry(section, entry).own] as const);
    return [section, Object.fromEntries(entries)] as const;
  });
  return { ...data, monitor: { ...mappingAt(data, ['monitor']), peers: undefined }, ...Object.fromEntries(sections) };
}

/** Only the keys, because the values may be passwords. */
function changedKeys(before: unknown, after: unknown): readonly string[] {
  return valueDifferences(before, after).map(({ path }) => path.join('.'));
}

const MAX_NAMED_KEYS = 4;

function keysText(keys: readonly string[]): string {
  const more = keys.length - MAX_NAMED_KEYS;
  return keys.slice(0, MAX_NAMED_KEYS).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

function finding(kind: HostFinding['kind'], text: string): HostFinding {
  return { kind, text };
}
