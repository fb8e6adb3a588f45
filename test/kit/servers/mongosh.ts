// MongoDB's shell, which neither Debian nor conda-forge has. Its makers publish it on npm.

import { join } from 'node:path';
import { buildOnce, CACHE } from '../build-once.js';
import { runCommand } from '../run-command.js';

const VERSION = '2.14.4';
const INSTALL_TIMEOUT_MS = 600_000;

/** For a `before` hook, whose timeout it extends. Installs the shell once on this machine, and returns its path. */
export async function requireMongosh(hook: Mocha.Context): Promise<string> {
  hook.timeout(hook.timeout() + INSTALL_TIMEOUT_MS);
  const options = ['--ignore-scripts', '--omit=optional', '--no-audit', '--no-fund'];
  const directory = await buildOnce(join(CACHE, `mongosh-${VERSION}`), (prefix) =>
    runCommand('npm', ['install', '--prefix', prefix, ...options, `mongosh@${VERSION}`], INSTALL_TIMEOUT_MS),
  );
  return join(directory, 'node_modules/.bin/mongosh');
}
