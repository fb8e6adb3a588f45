// The import graph of the source, and its cycles.

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ROOT } from '../../../tools/root.js';
import { type SourceFile } from './source-tree.js';

/** The specifiers that a file imports or re-exports, including type-only ones. */
export function importsOf({ text, code }: SourceFile): string[] {
  return [...text.matchAll(/\b(?:from|import)\s*\(?\s*'([^']+)'/g)]
    .filter(({ index }) => code.charAt(index) !== ' ')
    .map(([, specifier = '']) => specifier);
}

/** Returns an import cycle, or null. `nodeOf` can group files, for example by folder, to find cycles between groups. */
export function findCycle(
  files: readonly SourceFile[],
  nodeOf: (path: string) => string = (path) => path,
): string[] | null {
  const targets = new Map<string, Set<string>>();
  for (const file of files) {
    const node = nodeOf(file.path);
    const known = targets.get(node) ?? new Set();
    for (const target of targetsOf(file))
      if (nodeOf(target) !== node || target === file.path) known.add(nodeOf(target));
    targets.set(node, known);
  }
  const finished = new Set<string>();
  const walk = (node: string, trail: readonly string[]): string[] | null => {
    if (trail.includes(node)) return [...trail.slice(trail.indexOf(node)), node];
    if (finished.has(node)) return null;
    for (const target of targets.get(node) ?? []) {
      const cycle = walk(target, [...trail, node]);
      if (cycle !== null) return cycle;
    }
    finished.add(node);
    return null;
  };
  for (const node of targets.keys()) {
    const cycle = walk(node, []);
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
