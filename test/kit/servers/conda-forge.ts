// Programs from conda-forge that Debian lacks. The runner does not start their suites without `micromamba`.

import { join } from 'node:path';
import { buildOnce, CACHE } from '../build-once.js';
import { runCommand } from '../run-command.js';

const POSTGRES = 'postgresql=18';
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
export function installPackages(...names: readonly string[]): Promise<string> {
  return buildOnce(prefixOf(names[0] ?? ''), (prefix) =>
    runCommand('micromamba', ['create', '-qy', '-p', prefix, '-c', 'conda-forge', ...names], INSTALL_TIMEOUT_MS),
  );
}

function install(hook: Mocha.Context, name: string): Promise<string> {
  hook.timeout(hook.timeout() + INSTALL_TIMEOUT_MS);
  return installPackages(name);
}

function prefixOf(name: string): string {
  return join(CACHE, name.replace('=', '-'));
}
