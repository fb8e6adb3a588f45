import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ROOT, type SourceFile } from './source-tree.js';

/** The modules that a file imports or exports again, types included, as they are written. */
export function importsOf({ text, code }: SourceFile): string[] {
  return [...text.matchAll(/\b(?:from|import)\s*\(?\s*'([^']+)'/g)]
    .filter(({ index }) => code.charAt(index) !== ' ')
    .map(([, specifier = '']) => specifier);
}

/**
 * A cycle of imports, from a file back to itself; null when there is none. `roomOf` can put files together, for example
 * by folder. Then the cycle is one between these rooms.
 */
export function findCycle(
  files: readonly SourceFile[],
  roomOf: (path: string) => string = (path) => path,
): string[] | null {
  const targets = new Map<string, Set<string>>();
  for (const file of files) {
    const room = roomOf(file.path);
    const known = targets.get(room) ?? new Set();
    for (const target of targetsOf(file))
      if (roomOf(target) !== room || target === file.path) known.add(roomOf(target));
    targets.set(room, known);
  }
  const finished = new Set<string>();
  const walk = (room: string, way: readonly string[]): string[] | null => {
    if (way.includes(room)) return [...way.slice(way.indexOf(room)), room];
    if (finished.has(room)) return null;
    for (const target of targets.get(room) ?? []) {
      const cycle = walk(target, [...way, room]);
      if (cycle !== null) return cycle;
    }
    finished.add(room);
    return null;
  };
  for (const room of targets.keys()) {
    const cycle = walk(room, []);
    if (cycle !== null) return cycle;
  }
  return null;
}

/** The files of this repository that a file imports. */
export function targetsOf(file: SourceFile): string[] {
  return importsOf(file)
    .filter((specifier) => specifier.startsWith('.'))
    .map((specifier) => join(dirname(file.path), specifier).replace(/\.js$/, '.ts'))
    .map((path) => (existsSync(join(ROOT, `${path}x`)) ? `${path}x` : path));
}
