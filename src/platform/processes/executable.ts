import { accessSync, constants, statSync } from 'node:fs';
import { join } from 'node:path';

/** Whether this process may run the file. */
export function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Why a program cannot be started, as the end of a sentence; null if it can. `searchPath` has the form of PATH. */
export function whyNotRun(program: string, searchPath: string): string | null {
  if (!program.includes('/')) {
    const directories = searchPath.split(':').filter((directory) => directory !== '');
    return directories.some((directory) => isExecutable(join(directory, program))) ? null : 'is not in the search path';
  }
  const kind = kindOf(program);
  if (kind !== 'file') return kind === null ? 'does not exist' : 'is not a file';
  return isExecutable(program) ? null : 'is not executable';
}

/** Null when nothing is there, or nothing that this user may see. */
export function kindOf(path: string): 'file' | 'directory' | 'other' | null {
  try {
    const stat = statSync(path);
    if (stat.isFile()) return 'file';
    return stat.isDirectory() ? 'directory' : 'other';
  } catch {
    return null;
  }
}
