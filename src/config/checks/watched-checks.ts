// Validation rules for watched groups.

import { likelyEngine } from '../../engines/registry.js';
import { keyNamesUnder } from '../file/describe.js';
import type { Issue } from '../file/problem.js';
import { valueAt, type Path } from '../file/path.js';

/** The keys allowed in a watched group. */
const WATCHED_KEYS = [
  'name',
  'engine',
  'watch_only',
  'servers',
  'down_after',
  'reboot_after',
  'depends_on',
  'labels',
  'auth',
  'tls',
];

/** Rejects keys that apply only to led groups. */
export function watchedIssues(data: unknown, group: Path): Issue[] {
  const kind = likelyEngine(valueAt(data, [...group, 'engine']));
  if (!isWatched(data, group)) return [];
  const ownKeys = kind.elects === 'servers' ? Object.keys(kind.keys) : [];
  const hint = `remove it; a watched group supports only ${[...WATCHED_KEYS, ...ownKeys].join(', ')}`;
  return keyNamesUnder('groups[]')
    .filter((key) => ![...WATCHED_KEYS, ...ownKeys].includes(key) && valueAt(data, [...group, key]) !== undefined)
    .map((key) => ({
      path: [...group, key],
      problem: 'does not apply to a watched group',
      hint,
    }));
}

/** A group cannot depend on itself, and both groups must be watched. */
export function dependencyIssues(data: unknown, group: Path, all: readonly Path[]): Issue[] {
  const path = [...group, 'depends_on'];
  const name = valueAt(data, path);
  if (name === undefined) return [];
  if (!isWatched(data, group)) return [{ path, problem: 'applies only to watched groups', hint: 'remove it' }];
  const isFound = all.some(
    (other) => other !== group && isWatched(data, other) && valueAt(data, [...other, 'name']) === name,
  );
  return isFound
    ? []
    : [{ path, problem: 'is not another watched group in this file', hint: 'use the name of a watched group' }];
}

export function isWatched(data: unknown, group: Path): boolean {
  const { elects } = likelyEngine(valueAt(data, [...group, 'engine']));
  return elects === 'servers' || valueAt(data, [...group, 'watch_only']) === true;
}
