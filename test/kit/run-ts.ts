// Runs `ts` in the test's own process.

import type { Io } from '../../src/cli/terminal/io.js';

/**
 * Mocha loads a test's modules with `require()`, while a command loads its own with `import()`. Without the `import()`
 * here, each module would exist twice, including the error class.
 */
export async function runTs(argv: readonly string[], io: Io): Promise<number> {
  const main = await import('../../src/cli/main.js');
  return main.runTs(argv, io);
}
