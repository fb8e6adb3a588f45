// Lists and searches the project's files.

import { readFileSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { ROOT } from '../../../tools/root.js';
import { maskSource } from './source-mask.js';

export interface SourceFile {
  /** Relative to the root of the project. */
  readonly path: string;
  readonly text: string;
  /** The text with spaces in the place of comments and the contents of strings. */
  readonly code: string;
  /** The text with spaces in the place of everything except comments. */
  readonly comments: string;
}

const IGNORED = new Set(['node_modules', 'dist', 'coverage', '.git']);

/** The sorted paths of the files below a folder that have this ending, relative to the root. */
export function listFiles(folder: string, ending: string): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true })
    .filter(({ name }) => !IGNORED.has(name))
    .flatMap((entry) => {
      const path = relative(ROOT, join(ROOT, folder, entry.name));
      if (entry.isDirectory()) return listFiles(path, ending);
      return entry.name.endsWith(ending) ? [path] : [];
    })
    .toSorted();
}

export function readSources(folder: string): SourceFile[] {
  return ['.ts', '.tsx']
    .flatMap((ending) => listFiles(folder, ending))
    .map((path) => {
      const text = readText(path);
      return { path, text, ...maskSource(text) };
    });
}

export function readText(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

/** `path:line` of each match, so that a failure can be clicked. */
export function placesOf(pattern: RegExp, part: 'text' | 'code' | 'comments', files: readonly SourceFile[]): string[] {
  const global = new RegExp(pattern.source, `${pattern.flags.replace('g', '')}g`);
  return files.flatMap((file) =>
    [...file[part].matchAll(global)].map(({ index }) => `${file.path}:${lineAt(file.text, index)}`),
  );
}

export function lineAt(text: string, index: number): number {
  return text.slice(0, index).split('\n').length;
}
