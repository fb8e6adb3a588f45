// Programs from conda-forge that Debian lacks. The runner does not start their suites without `micromamba`.

import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runCommand } from '../run-command.js';

const CACHE = '/var/cache/quorate-test';
const POSTGRES = 'postgresql=18';
const MARKER = 'installed';
const INSTALL_TIMEOUT_MS = 300_000;

export const MONGOD_BIN = process.env['MONGOD_BIN'] || undefined;
export const RECENT_POSTGRES = join(prefixOf(POSTGRES), 'bin');

/** For a `before` hook, whose timeout it extends. */
export function requireRecentPostgres(hook: Mocha.Context): Promise<string> {
  return install(hook, POSTGRES);
}

/** @returns the path of `mongod`, which `MONGOD_BIN` can override */
export async function requireMongod(hook: Mocha.Context): Promise<string> {
  return MONGOD_BIN ?? join(await install(hook, 'mongodb'), 'bin/mongod');
}

/** @returns the path of `helm` */
export async function requireHelm(hook: Mocha.Context): Promise<string> {
  return join(await install(hook, 'kubernetes-helm'), 'bin/helm');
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

function install(hook: Mocha.Context, name: string): Promise<string> {
  hook.timeout(hook.timeout() + INSTALL_TIMEOUT_MS);
  return installPackages(name);
}

function prefixOf(name: string): string {
  return join(CACHE, name.replace('=', '-'));
}
