// Finds the PostgreSQL servers that run on this host, and runs their client programs.

import { execFile } from 'node:child_process';
import { readdirSync, readlinkSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { errorMessage } from '../../../platform/errors.js';
import { readOrEmpty, readPidFile } from '../host/data-directory.js';
import type { Owner } from '../host/owner.js';

export interface Installation {
  readonly dataDir: string;
  readonly binDir: string;
  readonly configFile: string;
  /** The systemd unit that runs the server, if it has one of its own. */
  readonly unit: string | null;
  readonly port: number;
}

export function runningInstallations(): readonly Installation[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && /^post(?:gres|master)\n$/.test(readOrEmpty(`/proc/${name}/comm`)))
    .flatMap((pid) => installationOf(pid) ?? []);
}

/** Root starts the unit, so a user's own unit of the same name must not count. */
const SYSTEM_UNIT = /^(?!.*\/user\.slice\/).*\/(postgres[^/\n]*)\.service$/m;

/** Null unless the process is a postmaster that this user may inspect. */
function installationOf(pid: string): Installation | null {
  try {
    const dataDir = readlinkSync(`/proc/${pid}/cwd`);
    const pidFile = readPidFile({ dataDir });
    if (pidFile?.pid !== Number(pid)) return null;
    // Its programs are run as the owner of the directory, which any process can enter.
    const { uid } = statSync(dataDir);
    if (uid === 0 || uid !== userOf(pid)) return null;
    const configFile = /config[_-]file=([^\0]+)/.exec(readOrEmpty(`/proc/${pid}/cmdline`))?.[1];
    return {
      dataDir,
      binDir: dirname(readlinkSync(`/proc/${pid}/exe`)),
      configFile: configFile ?? join(dataDir, 'postgresql.conf'),
      unit: SYSTEM_UNIT.exec(readOrEmpty(`/proc/${pid}/cgroup`))?.[1] ?? null,
      port: pidFile.port,
    };
  } catch {
    return null;
  }
}

function userOf(pid: string): number {
  return Number(/^Uid:\s+(\d+)/m.exec(readOrEmpty(`/proc/${pid}/status`))?.[1]);
}

const TIMEOUT_MS = 120_000;

/** Returns the output. Rejects with the first line of the error output. Without `owner` it runs as this user. */
export async function runProgram([program = '', ...args]: readonly string[], owner?: Owner): Promise<string> {
  const options = { cwd: '/', timeout: TIMEOUT_MS, ...owner };
  const { stdout } = await promisify(execFile)(program, args, options).catch((cause: unknown) => {
    throw new Error(errorMessage(cause).split('\n')[1] || errorMessage(cause), { cause });
  });
  return stdout.trim();
}

/** The value of a query, as the superuser. */
export function query({ dataDir, binDir, port }: Installation, owner: Owner, sql: string): Promise<string> {
  const socketDir = readPidFile({ dataDir })?.socketDir ?? '';
  const login = ['--host', socketDir, '--port', String(port), '--username', owner.name, '--no-password'];
  return runProgram([join(binDir, 'psql'), '-XAt', ...login, '--command', sql, 'postgres'], owner);
}
