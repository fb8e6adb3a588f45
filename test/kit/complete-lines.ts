// Reads a file to which another process appends.

import { existsSync, readFileSync } from 'node:fs';

/** Leaves out a last line that is still being written. A missing file has no lines. */
export function completeLines(file: string): readonly string[] {
  return existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
}
