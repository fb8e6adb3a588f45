// Compares this host's file with what is in force, and says which command resolves each difference.

import { basename } from 'node:path';
import type { HostFinding } from '../../api/config.js';
import { completed, mergeFile, wasApplied } from '../../config/cluster/applied-files.js';
import { differences, valueDifferences } from '../../config/cluster/changes.js';
import { entriesIn, SECTIONS, sharedPartOf, splitEntry } from '../../config/file/document.js';
import { isSameSet, withMembers, type Members } from '../../config/cluster/proposal.js';
import type { Revision } from '../../config/cluster/revision.js';
import { membersFileOf } from '../../config/file/members-file.js';
import { mappingAt, valueAt } from '../../config/file/path.js';
import type { HostFile } from '../../config/load.js';
import { isSelfUpdating } from '../../config/permits.js';
import { RELOADED_KEYS, type TrackedFile } from './host-file.js';
import type { LookupFailure } from '../../platform/endpoint/address-book.js';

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
    ...(facts.unallowed.length === 0
      ? []
      : [finding('not-allowed', unallowedText(facts.unallowed, facts.file.loaded))]),
    ...nameFindings(facts),
    // A pod applies its file by itself, and that lists only the founders.
    ...(facts.file.started.config.kubernetes === undefined ? fileFindings(facts) : []),
    ...restartFindings(facts),
  ];
}

export function unallowedText(lines: readonly string[], file: HostFile): string {
  const remedy = isSelfUpdating(file)
    ? 'As root on any host, run ts add address ADDRESS, or ts add group NAME --servers LIST'
    : `List the group with these in ${file.path}, and run: systemctl reload quorated`;
  return `root has not allowed the monitor to fence or move ${keysText(lines)}. ${remedy}`;
}

export function portFinding(port: number): HostFinding {
  const text = `another program has port ${port}, so the monitor cannot answer Patroni's health checks. Find it with ss -ltnp sport = ${port}, and stop it. If it is Patroni, repeat ts setup or ts join there instead`;
  return finding('port-in-use', text);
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
    ...(isEarly ? [] : [...memberFindings(onDisk, facts), ...editFindings(onDisk, facts)]),
  ];
}

const OTHER_MEMBERS = 'lists other hosts or servers than the cluster has. Copy them from: ts config show';
const UPDATE_PENDING = 'is about to be updated with the current hosts and servers. If it is not, run: ts config pull';

/** A monitor that has lost its state finds the cluster by these. A file without groups leaves them to the cluster. */
function memberFindings(file: HostFile, { members }: HostFacts): readonly HostFinding[] {
  if (file.config.groups.length === 0 || listsMembers(file, members)) return [];
  return [
    finding(
      'file-outdated',
      `${membersFileOf(file) ?? file.path} ${isSelfUpdating(file) ? UPDATE_PENDING : OTHER_MEMBERS}`,
    ),
  ];
}

/** Only an edit that nobody has applied is reported. A file that commands or later versions have overtaken is normal. */
function editFindings({ path, written }: HostFile, { revision, members }: HostFacts): readonly HostFinding[] {
  const current = withMembers(revision.document, members);
  const file = { name: basename(path), document: completed(sharedPartOf(written), current), isPruning: false };
  if (wasApplied(revision.origins, file)) return [];
  // A file need not list every entry, so no advice removes one.
  const keys = differences(current, mergeFile(current, revision.origins, file).document)
    .filter((each) => each.path.length > 2 || each.after !== undefined)
    .map((each) => each.path.join('.'));
  const text = `${path} differs from the cluster configuration in ${keysText(keys)}. To apply the file, run: ts config apply ${path}`;
  return keys.length === 0 ? [] : [finding('file-differs', text)];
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
