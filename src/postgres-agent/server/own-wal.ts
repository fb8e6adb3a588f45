import { join } from 'node:path';
import { readOrEmpty } from '../../engines/postgres/host/data-directory.js';
import type { Site } from '../../engines/postgres/host/site.js';
import { lineOf, offsetOf } from '../../engines/postgres/sql/timeline.js';
import { historyFile, timelinesIn } from './files.js';
import { runProgram } from './run-program.js';

/** Whether `pg_waldump` can read from the server's own files what the options name. */
export function isInOwnWal(site: Site, options: readonly string[]): Promise<boolean> {
  return runProgram(site, ['pg_waldump', '--quiet', '-p', join(site.dataDir, 'pg_wal'), ...options]).then(
    () => true,
    () => false,
  );
}

/** Whether the server's own files have a complete record after this place. */
export async function hasWalAfter(site: Site, lsn: string): Promise<boolean> {
  const timeline = Math.max(...timelinesIn(site).withWal);
  const [{ begin }] = lineOf(timeline, readOrEmpty(historyFile(site, timeline)));
  return offsetOf(lsn) < begin || isInOwnWal(site, ['-t', String(timeline), '-s', lsn, '-n', '1']);
}
