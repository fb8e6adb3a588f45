// Validation rules for watched groups.

import { likelyEngine } from '../../engines/registry.js';
import { keyNamesUnder } from '../file/describe.js';
import type { Issue } from '../file/problem.js';
import { mappingAt, valueAt, type Path } from '../file/path.js';

/** The keys allowed in a watched group. */
const WATCHED_KEYS = [
  'name',
  'engine',
  'watch_only',
  'servers',
  'down_after',
  'reboot_after',
  'depends_on',
  'auto_restart',
  'backup',
  'labels',
  'auth',
  'tls',
];

/** Rejects keys that apply only to led groups. */
export function watchedIssues(data: unknown, group: Path): Issue[] {
  const kind = likelyEngine(valueAt(data, [...group, 'engine']));
  if (!isWatched(data, group)) return [];
  const ownKeys = kind.elects === 'servers' ? Object.keys(kind.keys) : [];
  const allowed = [...WATCHED_KEYS, ...ownKeys];
  const others = Object.keys(mappingAt(data, group)).filter((key) => !allowed.includes(key));
  if (others.length === 0) return [];
  const hint = `remove it; a watched group supports only ${allowed.join(', ')}`;
  return keyNamesUnder('groups[]')
    .filter((key) => others.includes(key) && valueAt(data, [...group, key]) !== undefined)
    .map((key) => ({
      path: [...group, key],
      problem: 'does not apply to a watched group',
      hint,
    }));
}

/** A group cannot depend on itself, and both groups must be watched. */
export function dependencyIssues(data: unknown, groups: readonly Path[]): Issue[] {
  const nameOf = (group: Path) => valueAt(data, [...group, 'name']);
  const watched = new Set(groups.filter((group) => isWatched(data, group)).map(nameOf));
  return groups.flatMap((group) => {
    const path = [...group, 'depends_on'];
    const name = valueAt(data, path);
    if (name === undefined) return [];
    if (!isWatched(data, group)) return [{ path, problem: 'applies only to watched groups', hint: 'remove it' }];
    return watched.has(name) && name !== nameOf(group)
      ? []
      : [{ path, problem: 'is not another watched group in this file', hint: 'use the name of a watched group' }];
  });
}

export function autoRestartIssues(data: unknown, groups: readonly Path[]): Issue[] {
  return groups.flatMap((group) => {
    const path = [...group, 'auto_restart'];
    if (valueAt(data, path) === undefined) return [];
    if (!isWatched(data, group)) return [{ path, problem: 'applies only to watched groups', hint: 'remove it' }];
    const needs = valueAt(data, [...path, 'needs']);
    return needs === undefined || groups.some((other) => other !== group && valueAt(data, [...other, 'name']) === needs)
      ? []
      : [{ path: [...path, 'needs'], problem: 'is not another group', hint: 'use the name of a group, or remove it' }];
  });
}

export function isWatched(data: unknown, group: Path): boolean {
  const { elects } = likelyEngine(valueAt(data, [...group, 'engine']));
  return elects === 'servers' || valueAt(data, [...group, 'watch_only']) === true;
}
