// Describes feature levels, and versions that are too far apart.

import type { Levels } from '../../sentinel/index.js';

export const UPGRADE_GUIDE = 'docs/guides/upgrade.md';

/** `1`, or `1 to 2`. */
export function rangeText({ oldest, newest }: Levels): string {
  return oldest === newest ? String(oldest) : `${oldest} to ${newest}`;
}

export function levelsText(levels: Levels): string {
  return `feature ${levels.oldest === levels.newest ? 'level' : 'levels'} ${rangeText(levels)}`;
}

export interface Installation extends Levels {
  readonly host: string;
  readonly version: string;
}

/** The text is the same on both hosts. `level` is that of the cluster; null if neither host knows one. */
export function mismatchText(
  a: Installation,
  b: Installation,
  level: number | null,
): { problem: string; hint: string } {
  const [older, newer] = (a.newest - b.newest || a.oldest - b.oldest) < 0 ? [a, b] : [b, a];
  const runs = (each: Installation): string => `${each.host} runs Quorate ${each.version} for ${levelsText(each)}`;
  const inForce = level === null ? '' : `, and the cluster is at level ${level}`;
  const isBehind = level === null || (level > older.newest && level >= newer.oldest);
  return {
    problem: `${runs(older)}, ${runs(newer)}${inForce}`,
    hint: isBehind
      ? `install Quorate ${newer.version} on ${older.host}`
      : `install Quorate ${older.version} on ${newer.host}, and upgrade one release at a time (${UPGRADE_GUIDE})`,
  };
}
