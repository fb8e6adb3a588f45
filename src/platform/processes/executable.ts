// Checks that a program can be executed, without running it.

import { accessSync, constants, statSync } from 'node:fs';
import { join } from 'node:path';

export function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Returns a phrase such as "does not exist", or null if the program can run. `searchPath` is formatted like PATH. */
export function whyNotRun(program: string, searchPath: string): string | null {
  if (!program.includes('/')) {
    const directories = searchPath.split(':').filter((directory) => directory !== '');
    return directories.some((directory) => isExecutable(join(directory, program))) ? null : 'is not in the search path';
  }
  const kind = kindOf(program);
  if (kind !== 'file') return kind === null ? 'does not exist' : 'is not a file';
  return isExecutable(program) ? null : 'is not executable';
}

/** Returns null if the path is missing or inaccessible. */
export function kindOf(path: string): 'file' | 'directory' | 'other' | null {
  try {
    const stat = statSync(path);
    if (stat.isFile()) return 'file';
    return stat.isDirectory() ? 'directory' : 'other';
  } catch {
    return null;
  }
}
