// PostgreSQL 18 from conda-forge, for features that Debian's version lacks.

import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCommand } from '../run-command.js';

const PREFIX = join(tmpdir(), 'quorate-postgresql-18');
const INSTALL_TIMEOUT_MS = 300_000;

export const RECENT_POSTGRES = join(PREFIX, 'bin');

/** For a `before` hook. Without `micromamba` it skips the suite, but fails in CI. */
export async function requireRecentPostgres(test: Mocha.Context): Promise<void> {
  const marker = join(PREFIX, 'installed');
  if (existsSync(marker)) return;
  test.timeout(INSTALL_TIMEOUT_MS);
  await runCommand('micromamba', ['--version']).catch((cause: unknown) => {
    if (process.env['CI'] === 'true') throw new Error('PostgreSQL 18 is installed with micromamba', { cause });
    test.skip();
  });
  rmSync(PREFIX, { recursive: true, force: true });
  await runCommand(
    'micromamba',
    ['create', '-qy', '-p', PREFIX, '-c', 'conda-forge', 'postgresql=18'],
    INSTALL_TIMEOUT_MS,
  );
  writeFileSync(marker, '');
}
