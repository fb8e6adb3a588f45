// Reads a file whose absence means that it has nothing to say.

import { existsSync, readFileSync } from 'node:fs';

/** Empty if the file does not exist. Throws if it cannot be read. */
export function readIfExists(file: string): string {
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}

/** Empty if the file cannot be read for any reason, as when the process that /proc describes has just exited. */
export function readOrEmpty(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
