// Compares and edits documents of the cluster configuration. Entries are matched by name, so their order is no change.

import { isDeepStrictEqual } from 'node:util';
import { isMapping, valueAt, type Mapping } from '../file/path.js';
import {
  entriesIn,
  isNamed,
  isSection,
  SECTIONS,
  withEntries,
  type ClusterDocument,
  type Section,
} from '../file/document.js';

/** A value that differs. `before` is absent if it was added, `after` if it was removed. */
export interface Difference {
  /** The section, the name of the entry, and the keys within it. */
  readonly path: readonly string[];
  readonly before?: unknown;
  readonly after?: unknown;
}

/** An entry that was added or removed is one difference. Lists are compared as a whole. */
export function differences(before: ClusterDocument, after: ClusterDocument): readonly Difference[] {
  const [old, next] = [keyed(before), keyed(after)];
  return keysOf(old, next).flatMap((section) =>
    keysOf(valueAt(old, [section]), valueAt(next, [section])).flatMap((name) => {
      const path = [section, name];
      const [a, b] = [valueAt(old, path), valueAt(next, path)];
      return a === undefined || b === undefined ? [differenceAt(path, a, b)] : valueDifferences(a, b, path);
    }),
  );
}

/** The leaves in which two values differ. An absent mapping counts as an empty one. */
export function valueDifferences(before: unknown, after: unknown, path: readonly string[] = []): readonly Difference[] {
  if (isDeepStrictEqual(before, after)) return [];
  if (!isMapping(before ?? {}) || !isMapping(after ?? {}) || before === null || after === null)
    return [differenceAt(path, before, after)];
  return keysOf(before, after).flatMap((key) =>
    valueDifferences(valueAt(before, [key]), valueAt(after, [key]), [...path, key]),
  );
}

/** Whether the group exists or existed, as far as the history reaches. */
export function mentionsGroup(history: readonly { readonly changes: readonly Difference[] }[], name: string): boolean {
  return history.some(({ changes }) => changes.some(({ path }) => path[0] === 'groups' && path[1] === name));
}

/** The document as it was before these changes. */
export function undo(document: ClusterDocument, changes: readonly Difference[]): ClusterDocument {
  const entries = (section: Section) => new Map(entriesIn(document, section).map((entry) => [entry.name, entry]));
  const sections = { groups: entries('groups'), notifications: entries('notifications') };
  for (const { path, before } of changes) {
    const [section, name, ...keys] = path;
    if (!isSection(section) || name === undefined) continue;
    const entry = replaced(sections[section].get(name), keys, before);
    if (isNamed(entry)) sections[section].set(name, entry);
    else sections[section].delete(name);
  }
  return SECTIONS.reduce((each, section) => withEntries(each, section, [...sections[section].values()]), document);
}

/** Undefined removes the value, and every mapping that this leaves empty. A new entry is appended. */
export function withValue(document: ClusterDocument, path: readonly string[], value: unknown): ClusterDocument {
  const [section, name, ...keys] = path;
  if (!isSection(section) || name === undefined) return document;
  const entries = entriesIn(document, section);
  const old = entries.find((entry) => entry.name === name);
  const entry = replaced(old, keys, value);
  const kept = old === undefined ? [...entries, entry] : entries.map((each) => (each === old ? entry : each));
  return withEntries(document, section, kept.filter(isNamed));
}

/** For example `~ groups.telemetry.down_after: 5s -> 3s`. */
export function differenceText({ path, before, after }: Difference): string {
  const key = path.join('.');
  if (before === undefined) return `+ ${key}: ${valueText(after)}`;
  return after === undefined
    ? `- ${key}: ${valueText(before)}`
    : `~ ${key}: ${valueText(before)} -> ${valueText(after)}`;
}

/** Says why a change that a file asks for was not made, and how to make it. */
export function keptText({ path, before, after }: Difference): string {
  const [key, [section, name]] = [path.join('.'), path];
  const noun = section === 'groups' ? 'group' : 'receiver';
  if (path.length === 2 && after === undefined)
    return `${key} is kept, although the file no longer lists it. To remove it, run: ts remove ${noun} ${name}`;
  if (path.length === 2)
    return `${key} stays removed. To add it again, run: ts add ${noun} ${name} ${section === 'groups' ? '--servers LIST' : 'URL'}`;
  const [now, wanted] = [before === undefined ? 'unset' : valueText(before), valueText(after)];
  if (path.length === 1 || path.slice(2).join() === 'servers')
    return `${key} stays ${now}, although the file says ${wanted}. To change the members, use ts add host or ts remove host.`;
  const word = /^[\w.][\w.:-]*$/.test(wanted) ? wanted : `'${JSON.stringify(after)}'`;
  return `${key} stays ${now}, as a command has left it, although the file says ${wanted}. To take that value, run: ts config set ${key} ${word}`;
}

function valueText(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(valueText).join(', ')}]`;
  if (!isMapping(value)) return String(value);
  return `{ ${Object.entries(value)
    .map(([key, inner]) => `${key}: ${valueText(inner)}`)
    .join(', ')} }`;
}

function replaced(old: unknown, [key, ...rest]: readonly string[], value: unknown): unknown {
  if (key === undefined) return value;
  const all = { ...(isMapping(old) ? old : {}), [key]: replaced(valueAt(old, [key]), rest, value) };
  const left = Object.entries(all).filter(([, inner]) => inner !== undefined);
  return left.length === 0 ? undefined : Object.fromEntries(left);
}

function keyed(document: ClusterDocument): Mapping {
  const byName = (section: Section) =>
    Object.fromEntries(entriesIn(document, section).map((each) => [each.name, each]));
  return Object.fromEntries(SECTIONS.map((section) => [section, byName(section)]));
}

function keysOf(...values: readonly unknown[]): readonly string[] {
  return [...new Set(values.flatMap((value) => (isMapping(value) ? Object.keys(value) : [])))];
}

function differenceAt(path: readonly string[], before: unknown, after: unknown): Difference {
  return { path, ...(before === undefined ? {} : { before }), ...(after === undefined ? {} : { after }) };
}
