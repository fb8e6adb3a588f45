// Read-only inspection of the local data directory.

import { accessSync, existsSync, readFileSync, readdirSync, statfsSync } from 'node:fs';
import { endianness } from 'node:os';
import { join } from 'node:path';
import { readOrEmpty } from '../../../platform/files/optional-file.js';
import type { Site } from './site.js';

/** `other`: files that are not a database. */
export function contentOf({ dataDir }: Pick<Site, 'dataDir'>): 'database' | 'nothing' | 'other' {
  if (existsSync(join(dataDir, 'PG_VERSION'))) return 'database';
  return existsSync(dataDir) && readdirSync(dataDir).length > 0 ? 'other' : 'nothing';
}

/** The contents of `postmaster.pid`. The process may have exited since. */
export interface PidFile {
  readonly pid: number;
  /** Unique for each start. */
  readonly identity: string;
  readonly port: number;
  /** Empty if there is no Unix socket. */
  readonly socketDir: string;
  /** `starting`, `standby` (not accepting connections), `ready`, `stopping`, or `single` in single-user mode. */
  readonly status: string;
}

/** The path of the server's Unix socket. */
export function socketPathOf({ socketDir, port }: PidFile): string {
  return join(socketDir, `.s.PGSQL.${port}`);
}

/** Null when there is no such file. */
export function readPidFile({ dataDir }: Pick<Site, 'dataDir'>): PidFile | null {
  const [pid, , started, port, socketDir = '', , , status = ''] = readOrEmpty(join(dataDir, 'postmaster.pid')).split(
    '\n',
  );
  if (started === undefined) return null;
  // Single-user mode writes a negative PID.
  return {
    pid: Math.abs(Number(pid)),
    identity: `${pid}/${started}`,
    port: Number(port),
    socketDir,
    status: Number(pid) < 0 ? 'single' : status.trim() || 'starting',
  };
}

export function isAccessible(path: string, mode: number): boolean {
  try {
    accessSync(path, mode);
    return true;
  } catch {
    return false;
  }
}

/** While this file exists, the server starts as a standby. A running primary ignores it. */
export function standbySignal({ dataDir }: Pick<Site, 'dataDir'>): string {
  return join(dataDir, 'standby.signal');
}

/** Whether an operator's restore is in progress, in which case its recovery target is intentional. */
export function isBeingRestored({ dataDir }: Site): boolean {
  return existsSync(join(dataDir, 'recovery.signal'));
}

/** Two WAL segments of the default size. With less space, the server is about to stop. */
const MIN_FREE_BYTES = 32 * 1024 * 1024;

/** Checks both the data and the WAL file system. */
export function isDiskFull({ dataDir }: Site): boolean {
  return [dataDir, join(dataDir, 'pg_wal')].some((directory) => {
    const { bavail, bsize } = statfsSync(directory);
    return bavail * bsize < MIN_FREE_BYTES;
  });
}

/** The system identifier, shared by all servers of a cluster, is the first field of the control file. */
export function systemIdOf({ dataDir }: Pick<Site, 'dataDir'>): string {
  const control = readFileSync(join(dataDir, 'global', 'pg_control'));
  return String(endianness() === 'LE' ? control.readBigUInt64LE() : control.readBigUInt64BE());
}

/** The files that `include_dir` reads, in its order. */
export function configFilesIn(directory: string): readonly string[] {
  const names = existsSync(directory) ? readdirSync(directory) : [];
  return names
    .filter((name) => /^[^.].*\.conf$/.test(name))
    .toSorted()
    .map((name) => join(directory, name));
}
