// Builds a directory that several test processes may want at the same time.

import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/** Downloads are kept here between runs. */
export const CACHE = '/var/cache/quorate-test';

/** Calls `build` with an empty directory, unless an earlier call has succeeded. Other callers wait. @returns `directory` */
export async function buildOnce(directory: string, build: (directory: string) => Promise<unknown>): Promise<string> {
  mkdirSync(dirname(directory), { recursive: true });
  const lock = openSync(`${directory}.lock`, 'w');
  try {
    // The lock belongs to the open file, so it outlasts the program and ends with this process at the latest.
    const [status] = await once(spawn('flock', ['3'], { stdio: ['ignore', 'ignore', 'inherit', lock] }), 'exit');
    if (status !== 0) throw new Error(`cannot lock ${directory}.lock`);
    if (existsSync(`${directory}.done`) && existsSync(directory)) return directory;
    for (const path of [`${directory}.done`, directory]) rmSync(path, { recursive: true, force: true });
    mkdirSync(directory);
    await build(directory);
    writeFileSync(`${directory}.done`, '');
    return directory;
  } finally {
    closeSync(lock);
  }
}

/** A short name for what these commands build. */
export function digestOf(recipe: string): string {
  return createHash('sha256').update(recipe).digest('hex').slice(0, 12);
}
