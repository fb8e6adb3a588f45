// Programs from conda-forge that Debian lacks. The `require` functions are for a `before` hook: without `micromamba`
// they skip the suite, but fail in CI.

import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCommand } from '../run-command.js';

const POSTGRES = 'postgresql=18';
const MARKER = 'installed';
const INSTALL_TIMEOUT_MS = 300_000;

export const RECENT_POSTGRES = join(prefixOf(POSTGRES), 'bin');

export function requireRecentPostgres(test: Mocha.Context): Promise<void> {
  return install(test, POSTGRES);
}

/** @returns the path of `mongod` */
export async function requireMongod(test: Mocha.Context): Promise<string> {
  await install(test, 'mongodb');
  return join(prefixOf('mongodb'), 'bin/mongod');
}

/** @returns the path of `helm` */
export async function requireHelm(test: Mocha.Context): Promise<string> {
  await install(test, 'kubernetes-helm');
  return join(prefixOf('kubernetes-helm'), 'bin/helm');
}

export async function requireMicromamba(test: Mocha.Context): Promise<void> {
  await runCommand('micromamba', ['--version']).catch((cause: unknown) => {
    if (process.env['CI'] === 'true') throw new Error('this test installs programs with micromamba', { cause });
    test.skip();
  });
}

/** Installs them once on this machine. @returns their prefix */
export async function installPackages(...names: readonly string[]): Promise<string> {
  const prefix = prefixOf(names[0] ?? '');
  if (existsSync(join(prefix, MARKER))) return prefix;
  rmSync(prefix, { recursive: true, force: true });
  await runCommand('micromamba', ['create', '-qy', '-p', prefix, '-c', 'conda-forge', ...names], INSTALL_TIMEOUT_MS);
  writeFileSync(join(prefix, MARKER), '');
  return prefix;
}

async function install(test: Mocha.Context, name: string): Promise<void> {
  if (existsSync(join(prefixOf(name), MARKER))) return;
  test.timeout(test.timeout() + INSTALL_TIMEOUT_MS);
  await requireMicromamba(test);
  await installPackages(name);
}

function prefixOf(name: string): string {
  return join(tmpdir(), `quorate-${name.replace('=', '-')}`);
}
