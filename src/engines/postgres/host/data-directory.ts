import { existsSync, readFileSync, readdirSync, statfsSync } from 'node:fs';
import { endianness } from 'node:os';
import { join } from 'node:path';
import type { Site } from './site.js';

/** What the data directory holds. `other`: files that are no database. */
export function contentOf({ dataDir }: Site): 'database' | 'nothing' | 'other' {
  if (existsSync(join(dataDir, 'PG_VERSION'))) return 'database';
  return existsSync(dataDir) && readdirSync(dataDir).length > 0 ? 'other' : 'nothing';
}

/** What a postmaster has written into `postmaster.pid`. It may have ended since. */
export interface PidFile {
  readonly pid: number;
  /** Differs from that of every other start. */
  readonly identity: string;
  readonly port: number;
  /** Empty when it has no socket file. */
  readonly socketDir: string;
  /** `starting`, `standby` (it takes no connections), `ready`, `stopping`, or `single` in single-user mode. */
  readonly status: string;
}

/** Null when there is no such file. */
export function readPidFile({ dataDir }: Site): PidFile | null {
  const [pid, , started, port, socketDir = '', , , status = 'starting'] = readOrEmpty(
    join(dataDir, 'postmaster.pid'),
  ).split('\n');
  if (started === undefined) return null;
  // A server in single-user mode writes its PID with a minus.
  return {
    pid: Math.abs(Number(pid)),
    identity: `${pid}/${started}`,
    port: Number(port),
    socketDir,
    status: Number(pid) < 0 ? 'single' : status.trim(),
  };
}

/** The text of a file; empty when it cannot be read. */
export function readOrEmpty(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}

/** While this file exists, the server starts as a standby. A primary that runs does not look at it. */
export function standbySignal({ dataDir }: Site): string {
  return join(dataDir, 'standby.signal');
}

/** Whether an operator has begun a restore that has not ended. Its recovery target is then no leftover. */
export function isBeingRestored({ dataDir }: Site): boolean {
  return existsSync(join(dataDir, 'recovery.signal'));
}

/** Two files of WAL of the usual size. With less room the server is about to stop. */
const MIN_FREE_BYTES = 32 * 1024 * 1024;

/** Whether the disk of the data or that of the WAL is nearly full. */
export function isDiskFull({ dataDir }: Site): boolean {
  return [dataDir, join(dataDir, 'pg_wal')].some((directory) => {
    const { bavail, bsize } = statfsSync(directory);
    return bavail * bsize < MIN_FREE_BYTES;
  });
}

/** The number that all servers of a cluster share: the first field of the control file. */
export function systemIdOf({ dataDir }: Site): string {
  const control = readFileSync(join(dataDir, 'global', 'pg_control'));
  return String(endianness() === 'LE' ? control.readBigUInt64LE() : control.readBigUInt64BE());
}
