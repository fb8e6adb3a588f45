import { existsSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { AppError } from '../../src/platform/errors.js';
import { isExecutable } from '../../src/platform/processes/executable.js';

/** Where the programs of a run are. */
export interface Programs {
  /** The checkout. */
  readonly root: string;
  readonly node: string;
  readonly ts: string;
  readonly quorated: string;
}

/** The programs of the checkout that `startDir` is in. */
export function findPrograms({ startDir, node }: { startDir: string; node: string }): Programs {
  const root = findRoot(startDir);
  return { root, node, ts: join(root, 'bin', 'ts'), quorated: join(root, 'bin', 'quorated') };
}

/** The full name of a program on the path. */
export function findProgram({ name, path }: { name: string; path: string }): string {
  const found = path
    .split(delimiter)
    .filter((folder) => folder !== '')
    .map((folder) => join(folder, name))
    .find(isExecutable);
  if (found !== undefined) return found;
  throw new AppError('E_UNREACHABLE', `${name} is not installed`, { hint: 'Install it with: node bin/setup test' });
}

/** The sources and the build are at different depths below the checkout. */
function findRoot(startDir: string): string {
  for (let dir = startDir; dir !== dirname(dir); dir = dirname(dir)) {
    if (existsSync(join(dir, 'package.json'))) return dir;
  }
  throw new AppError('E_UNREACHABLE', `no package.json above ${startDir}`, { hint: 'Run the demo from a checkout.' });
}
