// Runs a database as a primary that no client can reach, and that neither replicates, archives nor starts any worker.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { pause } from '../../../../platform/timers.js';
import { openLocal, using } from '../../host/connect.js';
import { readPidFile } from '../../host/data-directory.js';
import { programOf, type Site } from '../../host/site.js';
import type { Session } from '../../sql/session.js';
import { MASTERS_LIMITS, explainedBy } from '../server/launch.js';
import { programEnvironment } from '../../host/environment.js';
import { pathOptions, readControl, readSetting } from '../server/run-program.js';
import type { JobContext } from './context.js';

export interface ScratchServer {
  readonly dataDir: string;
  /** Private to the owner. It gets the socket and the log. */
  readonly directory: string;
  /** They take precedence over all files. */
  readonly settings: Readonly<Record<string, string>>;
}

const ISOLATION = {
  listen_addresses: '',
  unix_socket_group: '',
  ssl: 'off',
  hot_standby: 'off',
  archive_mode: 'off',
  archive_cleanup_command: '',
  recovery_end_command: '',
  recovery_min_apply_delay: '0',
  synchronous_standby_names: '',
  default_transaction_read_only: 'off',
  shared_preload_libraries: '',
  max_logical_replication_workers: '0',
  autovacuum: 'off',
  restart_after_crash: 'off',
  shared_buffers: '128MB',
  huge_pages: 'off',
  logging_collector: 'off',
  log_destination: 'stderr',
  lc_messages: 'C',
};

/** Waits for the end of recovery, uses the server, and shuts it down cleanly. Rejects with the reason from its log. */
export async function withScratchServer<T>(
  { site, signal: cancelled }: Pick<JobContext, 'site' | 'signal'>,
  server: ScratchServer,
  use: (session: Session, scratch: Site) => Promise<T>,
): Promise<T> {
  const [scratch, logFile] = [{ ...site, dataDir: server.dataDir }, scratchLog(site)];
  const options = Object.entries(await settingsOf(site, server)).map(([name, value]) => `--${name}=${value}`);
  const log = openSync(logFile, 'w');
  const child = spawn(programOf(site, 'postgres'), [...pathOptions(scratch), ...options], {
    env: programEnvironment(site),
    stdio: ['ignore', log, log],
  });
  closeSync(log);
  await once(child, 'spawn');
  const exit = once(child, 'exit');
  const awaitReady = async (): Promise<void> => {
    for (; !isReady(scratch, child.pid); await pause(site.timers, 20)) {
      cancelled.throwIfAborted();
      if (child.exitCode !== null || child.signalCode !== null) throw new Error('the scratch server has exited');
    }
  };
  try {
    await explainedBy(logFile, awaitReady, 0);
    return await using(openLocal(scratch), (session) => use(session, scratch));
  } finally {
    child.kill(cancelled.aborted ? 'SIGQUIT' : 'SIGINT');
    await exit;
  }
}

export function scratchLog({ workDir }: Site): string {
  return join(workDir, 'scratch.log');
}

function isReady(scratch: Site, pid: number | undefined): boolean {
  const found = readPidFile(scratch);
  return found?.status === 'ready' && found.pid === pid;
}

/** The host's configuration file names the paths of the real server. */
async function settingsOf(site: Site, { dataDir, directory, settings }: ScratchServer) {
  const scratch = { ...site, dataDir };
  await mkdir(directory, { recursive: true });
  await writeFile(join(directory, 'pg_hba.conf'), 'local all all peer\n');
  // The limit may have been raised since the backup.
  const prepared = await Promise.all([
    readControl(scratch).then((control) => control(MASTERS_LIMITS.max_prepared_transactions)),
    ...[scratch, site].map((each) => readSetting(each, 'max_prepared_transactions').catch(() => 0)),
  ]);
  return {
    ...ISOLATION,
    data_directory: dataDir,
    hba_file: join(directory, 'pg_hba.conf'),
    external_pid_file: join(directory, 'pid'),
    unix_socket_directories: directory,
    max_prepared_transactions: Math.max(...prepared.map(Number)),
    ...(Number(readOrEmpty(join(dataDir, 'PG_VERSION'))) < 15 && { stats_temp_directory: 'pg_stat_tmp' }),
    ...settings,
  };
}
