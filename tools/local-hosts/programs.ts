// Locates the programs of this checkout, and those on the PATH.

import { existsSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { AppError } from '../../src/platform/errors.js';
import { isExecutable } from '../../src/platform/processes/executable.js';

export interface Programs {
  /** The root of the checkout. */
  readonly root: string;
  readonly node: string;
  readonly ts: string;
  readonly quorated: string;
}

/** `startDir` is any directory inside the checkout. */
export function findPrograms({ startDir, node }: { startDir: string; node: string }): Programs {
  const root = findRoot(startDir);
  return { root, node, ts: join(root, 'bin', 'ts'), quorated: join(root, 'bin', 'quorated') };
}

/** Returns the full path. Throws `E_UNREACHABLE` if the program is not installed. */
export function findProgram({ name, path }: { name: string; path: string }): string {
  const found = path
    .split(delimiter)
    .filter((dir) => dir !== '')
    .map((dir) => join(dir, name))
    .find(isExecutable);
  if (found !== undefined) return found;
  throw new AppError('E_UNREACHABLE', `${name} is not installed`, { hint: 'Install it with: node bin/setup engines' });
}

/** Searches upward, because sources and build output are at different depths. */
function findRoot(startDir: string): string {
  for (let dir = startDir; dir !== dirname(dir); dir = dirname(dir)) {
    if (existsSync(join(dir, 'package.json'))) return dir;
  }
  throw new AppError('E_UNREACHABLE', `no package.json above ${startDir}`, { hint: 'Run the demo from a checkout.' });
}
