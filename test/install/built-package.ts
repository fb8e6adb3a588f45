// Builds packages for the tests, each at most once in a run.

import { cpSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../../tools/root.js';
import { buildNextRelease } from '../kit/next-release.js';
import { runCommand } from '../kit/run-command.js';

const BUILD_TIMEOUT_MS = 600_000;
const BUILT = new Map<string, Promise<string>>();

/** `command` is an `npm run package` that builds one file; by default that of the guides. @returns the file's path */
export function builtPackage(command = 'npm run package -- --format deb'): Promise<string> {
  const line = command.trim();
  const file = BUILT.get(line) ?? build(line);
  BUILT.set(line, file);
  return file;
}

/** The Debian package of a release with one more feature level. */
export function nextPackage(): Promise<string> {
  const file = BUILT.get('next') ?? buildNext();
  BUILT.set('next', file);
  return file;
}

async function buildNext(): Promise<string> {
  const tree = temporaryDirectory();
  await buildNextRelease(tree);
  for (const part of ['tools/package', 'tools/root.ts', 'src', 'sentinel', 'package-lock.json'])
    cpSync(join(ROOT, part), join(tree, part), { recursive: true });
  cpSync(join(tree, 'dist/src/platform/version.js'), join(tree, 'src/platform/version.ts'));
  return build('node --import tsx tools/package/main.ts --format deb', tree);
}

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-packages-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

async function build(line: string, checkout = ROOT): Promise<string> {
  const output = temporaryDirectory();
  await runCommand('sh', ['-c', `cd '${checkout}' && ${line} --fast --output '${output}'`], BUILD_TIMEOUT_MS);
  return join(output, readdirSync(output)[0] ?? '');
}
