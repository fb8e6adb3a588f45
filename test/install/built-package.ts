// Builds packages for the tests, each at most once in a run.

import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCommand } from '../kit/run-command.js';
import { ROOT } from '../kit/source/source-tree.js';

const BUILD_TIMEOUT_MS = 600_000;
const BUILT = new Map<string, Promise<string>>();

/** `command` is an `npm run package` that builds one file; by default that of the guides. @returns the file's path */
export function builtPackage(command = 'npm run package -- --format deb'): Promise<string> {
  const line = command.trim();
  const file = BUILT.get(line) ?? build(line);
  BUILT.set(line, file);
  return file;
}

async function build(line: string): Promise<string> {
  const output = mkdtempSync(join(tmpdir(), 'quorate-packages-'));
  process.once('exit', () => rmSync(output, { recursive: true, force: true }));
  await runCommand('sh', ['-c', `cd '${ROOT}' && ${line} --fast --output '${output}'`], BUILD_TIMEOUT_MS);
  return join(output, readdirSync(output)[0] ?? '');
}
