// Temporary directories for tests.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * Gives each test of a `describe` an empty directory. Returns a function for paths in it; without an argument, that
 * returns the directory itself. The directories are removed only after the last test, so `afterEach` can still use them.
 */
export function useTempDirectory(prefix = 'quorate-'): (...names: readonly string[]) => string {
  const made: string[] = [];
  beforeEach(() => void made.push(mkdtempSync(join(tmpdir(), prefix))));
  after(() => made.splice(0).forEach((directory) => rmSync(directory, { recursive: true, force: true })));
  return (...names) => join(made.at(-1)!, ...names);
}
