// Builds packages for the tests, each at most once in a run.

import { cpSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../../tools/root.js';
import { buildOnce, digestOf } from '../kit/build-once.js';
import { buildNextRelease } from '../kit/next-release.js';
import { runCommand } from '../kit/run-command.js';

const BUILD_TIMEOUT_MS = 600_000;

/** `command` is an `npm run package` that builds one file; by default that of the guides. @returns the file's path */
export function builtPackage(command = 'npm run package -- --format deb'): Promise<string> {
  return packageNamed(digestOf(command.trim()), (output) => build(command.trim(), ROOT, output));
}

/** The Debian package of a release with one more feature level. */
export function nextPackage(): Promise<string> {
  return packageNamed('next', async (output) => {
    const tree = temporaryDirectory();
    await buildNextRelease(tree);
    for (const part of ['tools/package', 'tools/root.ts', 'package-lock.json'])
      cpSync(join(ROOT, part), join(tree, part), { recursive: true });
    cpSync(join(tree, 'dist/src/platform/version.js'), join(tree, 'src/platform/version.ts'));
    await build('node --import tsx tools/package/main.ts --format deb', tree, output);
  });
}

/** The test runner sets `TEST_BUILDS` for all files of a run. */
async function packageNamed(name: string, make: (output: string) => Promise<unknown>): Promise<string> {
  const output = await buildOnce(join((process.env['TEST_BUILDS'] ??= temporaryDirectory()), name), make);
  return join(output, readdirSync(output)[0] ?? '');
}

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-packages-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

function build(line: string, checkout: string, output: string): Promise<unknown> {
  return runCommand('sh', ['-c', `cd '${checkout}' && ${line} --fast --output '${output}'`], BUILD_TIMEOUT_MS);
}
