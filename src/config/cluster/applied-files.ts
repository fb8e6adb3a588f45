// Merges a file into the cluster configuration. The cluster remembers which values come from which file, and what commands
// have removed. A file can therefore withdraw its own keys, and never undoes a command.

import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod/mini';
import { isWatched } from '../checks/watched-checks.js';
import {
  entriesIn,
  isNamed,
  isSection,
  SECTIONS,
  sharedPartOf,
  withEntries,
  type ClusterDocument,
  type Named,
  type Section,
} from '../file/document.js';
import { valueDifferences, withValue, type Difference } from './changes.js';
import { inOrderOf } from './proposal.js';

const texts = z.readonly(z.array(z.string()));

const fileSchema = z.object({
  /** The last part of its path. Empty for standard input, whose texts are unrelated, and so withdraw nothing. */
  name: z.string(),
  /** The digests of its latest versions. */
  versions: texts,
  /** For each entry, as `SECTION.NAME`: the dotted keys that have the file's value. `name`: the file has added it. */
  entries: z.readonly(z.array(z.tuple([z.string(), texts]))),
});

/** A value that no file claims has been set by a command. */
export const originsSchema = z.object({
  files: z.readonly(z.array(fileSchema)),
  /** The dotted paths of the keys and entries that commands have removed, oldest first. */
  removed: texts,
});

export type Origins = Readonly<z.output<typeof originsSchema>>;
type AppliedFile = Origins['files'][number];

export const NO_ORIGINS: Origins = { files: [], removed: [] };

export interface ProposedFile {
  readonly name: string;
  /** Its entries may be partial. */
  readonly document: ClusterDocument;
  /** Whether the file replaces everything, including what commands and other files have set. */
  readonly isPruning: boolean;
}

export interface Merged {
  readonly document: ClusterDocument;
  readonly origins: Origins;
  /** The changes that the file asks for, but that would undo a command or remove a group. */
  readonly kept: readonly Difference[];
}

const MAX = { files: 20, versions: 20, removed: 1000 };
const ADDED = 'name';
const IDENTITY = ['name', 'engine', 'watch_only', 'type'];

/** The entries of a file. One that omits its engine, type or members gets those of the entry in force. */
export function completed(data: unknown, current: ClusterDocument): ClusterDocument {
  const completedIn = (section: Section) => {
    const known = byName(current, section);
    return entriesIn(data, section).map((entry): Named => {
      const present = known.get(entry.name);
      const fixed = Object.entries(present ?? {}).filter(([key]) => isFixed(key, present));
      return { ...Object.fromEntries(fixed), ...entry };
    });
  };
  return { groups: completedIn('groups'), notifications: completedIn('notifications') };
}

export function mergeFile(current: ClusterDocument, { files, removed }: Origins, file: ProposedFile): Merged {
  const earlier = files.find(({ name }) => name === file.name);
  const others = new Map(files.filter((each) => each !== earlier).map((each) => [each, new Map(each.entries)]));
  const [own, wanted] = [new Map(earlier?.entries), inOrderOf(current, sharedPartOf(file.document))];
  const rules = { ...file, removed: new Set(file.isPruning ? [] : removed) };
  const kept: Difference[] = [];
  const claims = new Map<string, readonly string[]>();
  let document = current;
  for (const section of SECTIONS) {
    const [present, listed] = [byName(current, section), byName(wanted, section)];
    const entries = [...new Set([...present.keys(), ...listed.keys()])].flatMap((name) => {
      const id = `${section}.${name}`;
      const subject = { section, name, present: present.get(name), listed: listed.get(name) };
      const ofOthers = [...others.values()].flatMap((theirs) => theirs.get(id) ?? []);
      const merged = mergeEntry(subject, { ...rules, owned: own.get(id) ?? [], ofOthers });
      kept.push(...merged.kept);
      claims.set(id, merged.owned);
      for (const theirs of others.values()) disown(theirs, id, changedKeys(subject.present, merged.entry));
      return merged.entry ?? [];
    });
    document = withEntries(document, section, entries);
  }
  const versions = [...new Set([...(earlier?.versions ?? []), versionOf(file.document)])].slice(-MAX.versions);
  const record = { name: file.name, versions, entries: entriesOf(claims) };
  const updated = files.map((each) => (each === earlier ? record : { ...each, entries: entriesOf(others.get(each)) }));
  const all = earlier === undefined ? [...updated, record].slice(-MAX.files) : updated;
  return { document, origins: { files: all, removed: [...rules.removed] }, kept };
}

/** Records that a command has made these changes, which no file may undo. */
export function withCommand({ files, removed }: Origins, changes: readonly Difference[]): Origins {
  const disowned = files.map((file) => {
    const claims = new Map(file.entries);
    for (const { path } of changes) {
      const id = path.slice(0, 2).join('.');
      disown(claims, id, path.length === 2 ? (claims.get(id) ?? []) : [path.slice(2).join('.')]);
    }
    return { ...file, entries: entriesOf(claims) };
  });
  const changed = new Set(changes.map(({ path }) => path.join('.')));
  const gone = changes.flatMap(({ path, after }) => (after === undefined ? path.join('.') : []));
  return { files: disowned, removed: [...removed.filter((each) => !changed.has(each)), ...gone].slice(-MAX.removed) };
}

/** An entry that a command has added from this file is the file's, as if the file had been applied. */
export function withAdditions(
  origins: Origins,
  changes: readonly Difference[],
  { name, document }: Omit<ProposedFile, 'isPruning'>,
): Origins {
  const added = changes.flatMap(({ path: [section, entry = '', ...keys], after }) => {
    const listed = isSection(section) && keys.length === 0 ? byName(document, section).get(entry) : undefined;
    if (listed === undefined || !isNamed(after)) return [];
    const owned = without([ADDED, ...settingsOf(listed).keys()], changedKeys(listed, after));
    return [[`${section}.${entry}`, owned] as const];
  });
  if (added.length === 0) return origins;
  const earlier = origins.files.find((file) => file.name === name);
  const entries = entriesOf(new Map([...(earlier?.entries ?? []), ...added]));
  const record = { name, versions: earlier?.versions ?? [], entries };
  return { ...origins, files: [...origins.files.filter((file) => file !== earlier), record] };
}

/** Whether this version of the file has been applied before. */
export function wasApplied({ files }: Origins, { name, document }: ProposedFile): boolean {
  return files.some((file) => file.name === name && file.versions.includes(versionOf(document)));
}

interface Subject {
  readonly section: Section;
  readonly name: string;
  /** The entry in force, and that of the file. At least one exists. */
  readonly present: Named | undefined;
  readonly listed: Named | undefined;
}

interface Rules extends Omit<ProposedFile, 'document'> {
  /** The keys of the entry that have the value of the file's earlier version, and those that have another file's. */
  readonly owned: readonly string[];
  readonly ofOthers: readonly string[];
  readonly removed: ReadonlySet<string>;
}

interface MergedEntry {
  readonly entry: Named | undefined;
  readonly owned: readonly string[];
  readonly kept: readonly Difference[];
}

function mergeEntry(subject: Subject, rules: Rules): MergedEntry {
  const { section, name, present, listed } = subject;
  const { owned, ofOthers, isPruning } = rules;
  const [path, unchanged] = [[section, name], { entry: present, owned, kept: [] }];
  if (listed === undefined) {
    if (isPruning) return { entry: undefined, owned: [], kept: [] };
    if (rules.name === '') return unchanged;
    if (!owned.includes(ADDED) || ofOthers.includes(ADDED)) return mergeKeys(subject, rules);
    // The removal of a group releases its servers, so it must be asked for.
    const isKept = section === 'groups' || [...settingsOf(present).keys()].some((key) => !owned.includes(key));
    return isKept ? { ...unchanged, kept: [{ path, before: present }] } : { entry: undefined, owned: [], kept: [] };
  }
  if (present !== undefined) return mergeKeys(subject, rules);
  if (rules.removed.has(path.join('.'))) return { ...unchanged, kept: [{ path, after: listed }] };
  return { entry: listed, owned: [ADDED, ...settingsOf(listed).keys()], kept: [] };
}

/** For an entry that is in force. */
function mergeKeys(subject: Subject, rules: Rules): MergedEntry {
  const { section, name, present, listed } = subject;
  const [now, wanted] = [settingsOf(present), settingsOf(listed)];
  const owned = listed !== undefined && (rules.isPruning || rules.owned.includes(ADDED)) ? [ADDED] : [];
  const kept = [...membersKept(subject)];
  let document: ClusterDocument = { groups: [{ ...present, ...identityOf(listed), name }] };
  for (const [key, { path }] of new Map([...wanted, ...now])) {
    const [before, after] = [now.get(key)?.value, wanted.get(key)?.value];
    const [isOwn, isOthers] = [rules.owned.includes(key), rules.ofOthers.includes(key)];
    const isCommanded = before === undefined ? rules.removed.has(`${section}.${name}.${key}`) : !isOwn && !isOthers;
    const isAllowed = after === undefined ? isOwn && !isOthers && rules.name !== '' : !isCommanded;
    if (isAllowed || rules.isPruning || isDeepStrictEqual(before, after)) {
      document = withValue(document, ['groups', name, ...path], after);
      if (after !== undefined) owned.push(key);
    } else if (after !== undefined) {
      kept.push({ path: [section, name, ...path], ...(before === undefined ? {} : { before }), after });
    } else if (isOwn && rules.name === '') owned.push(key);
  }
  return { entry: document.groups[0], owned, kept };
}

/** A different engine or type is passed on, so that the change is refused. */
function identityOf(listed: Named | undefined): object {
  return Object.fromEntries(Object.entries(listed ?? {}).filter(([key]) => IDENTITY.includes(key)));
}

/** Only commands change the members of a led group, so an old file cannot bring back a removed host. */
function membersKept({ section, name, present, listed }: Subject): readonly Difference[] {
  const [before, after] = [present?.['servers'], listed?.['servers']];
  const isKept = listed !== undefined && !isWatched(present, []) && !isDeepStrictEqual(before, after);
  return isKept ? [{ path: [section, name, 'servers'], before, after }] : [];
}

/** The values that a file can change, by dotted key. */
function settingsOf(entry: Named | undefined): ReadonlyMap<string, { path: readonly string[]; value: unknown }> {
  const leaves = valueDifferences({}, entry ?? {}).filter(({ path }) => !isFixed(path.join('.'), entry));
  return new Map(leaves.map(({ path, after }) => [path.join('.'), { path, value: after }]));
}

function isFixed(key: string, entry: Named | undefined): boolean {
  return IDENTITY.includes(key) || (key === 'servers' && !isWatched(entry, []));
}

function changedKeys(before: Named | undefined, after: Named | undefined): readonly string[] {
  return valueDifferences(before ?? {}, after ?? {}).map(({ path }) => path.join('.'));
}

/** A command or another file has changed these keys. */
function disown(claims: Map<string, readonly string[]>, id: string, keys: readonly string[]): void {
  const owned = claims.get(id);
  if (owned !== undefined) claims.set(id, without(owned, keys));
}

/** The servers do not count, because the hosts' files list different ones as the members change. */
function versionOf(document: ClusterDocument): string {
  const shared = sharedPartOf(document);
  const leaves = SECTIONS.flatMap((section) =>
    entriesIn(shared, section).flatMap((entry) =>
      [[ADDED, { value: '' }] as const, ...settingsOf(entry)].flatMap(([key, { value }]) =>
        key === 'servers' ? [] : JSON.stringify([section, entry.name, key, value]),
      ),
    ),
  );
  return createHash('sha256').update(leaves.toSorted().join('\n')).digest('base64url').slice(0, 16);
}

function entriesOf(claims: ReadonlyMap<string, readonly string[]> | undefined): AppliedFile['entries'] {
  return [...(claims ?? [])].flatMap(([id, owned]) => (owned.length === 0 ? [] : [[id, owned.toSorted()]]));
}

function byName(document: ClusterDocument, section: Section): ReadonlyMap<string, Named> {
  return new Map(entriesIn(document, section).map((entry) => [entry.name, entry]));
}

function without(keys: readonly string[], others: readonly string[]): readonly string[] {
  return keys.filter((key) => !others.includes(key));
}
