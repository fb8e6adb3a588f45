// Servers from conda-forge that Debian lacks. The functions are for a `before` hook: without `micromamba` they skip the
// suite, but fail in CI.

import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCommand } from '../run-command.js';

const POSTGRES = 'postgresql=18';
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

async function install(test: Mocha.Context, name: string): Promise<void> {
  const prefix = prefixOf(name);
  const marker = join(prefix, 'installed');
  if (existsSync(marker)) return;
  test.timeout(test.timeout() + INSTALL_TIMEOUT_MS);
  await runCommand('micromamba', ['--version']).catch((cause: unknown) => {
    if (process.env['CI'] === 'true') throw new Error(`${name} is installed with micromamba`, { cause });
    test.skip();
  });
  rmSync(prefix, { recursive: true, force: true });
  await runCommand('micromamba', ['create', '-qy', '-p', prefix, '-c', 'conda-forge', name], INSTALL_TIMEOUT_MS);
  writeFileSync(marker, '');
}

function prefixOf(name: string): string {
  return join(tmpdir(), `quorate-${name.replace('=', '-')}`);
}
