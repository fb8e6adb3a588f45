import { likelyEngine } from '../../engines/registry.js';
import { keyNamesUnder } from '../file/describe.js';
import type { Issue } from '../file/problem.js';
import { valueAt, type Path } from '../file/path.js';

/** The keys that are allowed in a group that is only watched. */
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

/** Finds keys about actions in a group that Quorate only watches. */
export function watchedIssues(data: unknown, group: Path): Issue[] {
  const kind = likelyEngine(valueAt(data, [...group, 'engine']));
  if (!isWatched(data, group)) return [];
  const ownKeys = kind.elects === 'servers' ? Object.keys(kind.keys) : [];
  const hint = `remove it; such a group has only ${[...WATCHED_KEYS, ...ownKeys].join(', ')}`;
  return keyNamesUnder('groups[]')
    .filter((key) => ![...WATCHED_KEYS, ...ownKeys].includes(key) && valueAt(data, [...group, key]) !== undefined)
    .map((key) => ({
      path: [...group, key],
      problem: 'has no meaning, because Quorate only watches this group',
      hint,
    }));
}

/** A group can depend only on another one, and both must be watched. */
export function dependencyIssues(data: unknown, group: Path, all: readonly Path[]): Issue[] {
  const path = [...group, 'depends_on'];
  const name = valueAt(data, path);
  if (name === undefined) return [];
  if (!isWatched(data, group))
    return [{ path, problem: 'has no meaning, because Quorate leads this group', hint: 'remove it' }];
  const isFound = all.some(
    (other) => other !== group && isWatched(data, other) && valueAt(data, [...other, 'name']) === name,
  );
  return isFound ? [] : [{ path, problem: 'is no other watched group of this file', hint: 'the name of such a group' }];
}

/** Whether Quorate only shows the group. */
export function isWatched(data: unknown, group: Path): boolean {
  const { elects } = likelyEngine(valueAt(data, [...group, 'engine']));
  return elects === 'servers' || valueAt(data, [...group, 'watch_only']) === true;
}
