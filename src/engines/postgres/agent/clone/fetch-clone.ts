// Fetches a base backup from the master, with `pg_basebackup` or as a delta copy.

import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ServerId } from '../../../../../sentinel/index.js';
import { splitAddress } from '../../../../platform/endpoint/host-port.js';
import { errorCode, errorMessage } from '../../../../platform/errors.js';
import { contentOf } from '../../host/data-directory.js';
import { using, queryServer } from '../../host/connect.js';
import { slotOf, type Site } from '../../host/site.js';
import { openSession } from '../../sql/session.js';
import type { Log } from '../../../../platform/log.js';
import { Repository } from '../pgbackrest/repository.js';
import { conninfoTo } from '../server/files.js';
import { runProgram } from '../server/run-program.js';
import { BackupSource } from './backup-source.js';
import { claimTablespaces, cloneDir, discardClone, namesIn } from './clone-directory.js';
import { DeltaCopy, WalRemoved, type TransferStats } from './delta-copy.js';

/** A copy from a master to this host, while the local server is down. */
export interface Transfer {
  readonly site: Site;
  readonly log: Log;
  readonly master: ServerId;
  readonly signal: AbortSignal;
  readonly onPercent: (percent: number) => void;
}

/** Under its server's name, an incomplete clone would count as a synchronous standby. */
const COPY_NAME = 'quorate-copy';

/** SQLSTATEs that a retry cannot fix: a missing privilege, a file name in another encoding, a symbolic link loop. */
const PERMANENT_ERROR = /^(?:42...|22...|XX000)$/;
/** Then fall back to `pg_basebackup`, which sustains a higher WAL rate by streaming on a second connection. */
const MAX_TRIES = 3;

/** The connection string for `pg_basebackup` and `pg_rewind`. */
export function sourceOf({ site, master }: Transfer): string {
  return `${conninfoTo(site, master)} application_name=${COPY_NAME}`;
}

/**
 * Resolves when the clone directory holds a durable base backup, including its WAL. `pg_basebackup` cannot resume, so a
 * host with old data or a partial clone uses a delta copy.
 */
export async function fetchClone(transfer: Transfer): Promise<void> {
  const { site } = transfer;
  try {
    const hasFiles = (): boolean => existsSync(cloneDir(site)) || contentOf(site) !== 'nothing';
    if (!hasFiles() && site.settings.pgbackrest?.clone === true) await beginWithBackup(transfer);
    if (!hasFiles() || !(await tryDifferences(transfer))) await fetchAll(transfer);
  } catch (error) {
    if (!/no space left on device|quota exceeded/i.test(errorMessage(error))) throw error;
    await discardClone(site);
    // Makes the next attempt a delta copy, which checks for free space first.
    await mkdir(cloneDir(site));
    throw error;
  }
}

/** Whatever the backup lacks, including its tablespaces, then comes from the master. */
async function beginWithBackup(transfer: Transfer): Promise<void> {
  const { site, log } = transfer;
  const scratch = join(site.workDir, 'clone-scratch');
  try {
    const repository = new Repository(site, transfer);
    const backup = (await repository.catalog()).backups.findLast(({ problem }) => problem === null);
    if (backup === undefined) throw new Error('the repository has no backup');
    await rename(await repository.restore(backup, scratch), cloneDir(site));
    log.info({ backup: backup.id }, 'clone begins with a backup');
  } catch (error) {
    log.warn({ reason: errorMessage(error) }, 'clone cannot use a backup');
  }
  await rm(scratch, { recursive: true, force: true });
}

/** Returns false, and removes the clone directory, if a delta copy is not possible from this master. */
async function tryDifferences(transfer: Transfer): Promise<boolean> {
  const { site, log, master } = transfer;
  for (let tries = 1; ; tries += 1) {
    try {
      log.info({ master, ...(await fetchDifferences(transfer)) }, 'clone reused local data');
      return true;
    } catch (error) {
      if (error instanceof WalRemoved && tries < MAX_TRIES) continue;
      if (!(error instanceof WalRemoved || PERMANENT_ERROR.test(errorCode(error)))) throw error;
      log.warn({ master, reason: errorMessage(error) }, 'clone cannot reuse local data');
      await discardClone(site);
      return false;
    }
  }
}

async function fetchAll(transfer: Transfer): Promise<void> {
  const { site, master } = transfer;
  const slot = slotOf(site.server);
  const tablespaces = await queryServer(site, master, async (session) => {
    if ((await session.query(`select from pg_replication_slots where slot_name = '${slot}'`)).length === 0)
      throw new Error(`the master has no slot ${slot} yet: check that its agent is running`);
    return claimTablespaces(site, session);
  });
  // pg_basebackup refuses a location that another version shares.
  if ([...tablespaces.values()].some((directory) => namesIn(dirname(directory)).length > 0))
    return void (await fetchDifferences(transfer));
  const options = ['--progress', '--checkpoint=fast', '--no-manifest', '--no-password', '--no-clean', '--slot', slot];
  await runProgram(site, ['pg_basebackup', ...options, '-D', cloneDir(site), '-d', sourceOf(transfer)], transfer);
}

async function fetchDifferences({ site, master, signal, onPercent }: Transfer): Promise<TransferStats> {
  signal.throwIfAborted();
  const session = openSession({ ...splitAddress(master), ...site.login, name: COPY_NAME });
  const close = (): void => session.close();
  signal.addEventListener('abort', close);
  const stats = await using(session, async () => {
    const source = new BackupSource(site, session);
    const backup = await source.begin();
    const tablespaces = await queryServer(site, master, (other) => claimTablespaces(site, other));
    return new DeltaCopy({ site, source, backup, tablespaces, onPercent }).run();
  }).finally(() => signal.removeEventListener('abort', close));
  await runProgram(site, ['initdb', '--sync-only', '-D', cloneDir(site)], { signal });
  return stats;
}
