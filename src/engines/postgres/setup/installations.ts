// Finds the PostgreSQL servers that run on this host, and their supervisors, and runs their programs.

import { execFile } from 'node:child_process';
import { readdirSync, readlinkSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { errorMessage } from '../../../platform/errors.js';
import { readOrEmpty } from '../../../platform/files/optional-file.js';
import { unitOfProcess } from '../../../platform/processes/systemd-units.js';
import { readPidFile } from '../host/data-directory.js';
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

const SERVER_PROGRAM = /(?:^|\/)(?:postgres|postmaster|pg_ctl|pg_ctlcluster)$/;

/** The server may also have been started from another service, such as ssh or cron. */
function unitOf(pid: string): string | null {
  const { name = '', command = [] } = unitOfProcess(Number(pid)) ?? {};
  return name.startsWith('postgres') || SERVER_PROGRAM.test(command[0] ?? '') ? name.replace(/\.service$/, '') : null;
}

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
      unit: unitOf(pid),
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

/**
 * Returns the output. Rejects with the error output. Without `owner` it runs as this user. The owner keeps its
 * supplementary groups, which may be what lets it read a TLS key.
 */
export async function runProgram(command: readonly string[], owner?: Owner): Promise<string> {
  const [program = '', ...args] = owner === undefined ? command : asOwner(command, owner);
  const options = { cwd: '/', timeout: TIMEOUT_MS };
  const { stdout } = await promisify(execFile)(program, args, options).catch((cause: unknown) => {
    throw new Error(errorMessage(cause).split('\n').slice(1).join('\n').trim() || errorMessage(cause), { cause });
  });
  return stdout.trim();
}

/** The command line that runs a program as that user. */
export function asOwner(command: readonly string[], { uid, gid }: Owner): readonly string[] {
  return process.getuid?.() === uid
    ? command
    : ['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--init-groups', ...command];
}

/** The program, possibly after an interpreter and its options. */
const SUPERVISOR = /^(?:[^\0]*python[^\0]*\0(?:-[^\0]*\0)*)?(?:[^\0]*\/)?(repmgrd|patroni|pg_autoctl)(?:\.py)?[\0:]/;

/** The processes of this user that start and promote PostgreSQL servers, as `repmgrd (process 412)`. */
export function runningSupervisors({ uid }: Owner): readonly string[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      const name = SUPERVISOR.exec(readOrEmpty(`/proc/${pid}/cmdline`))?.[1];
      return name !== undefined && userOf(pid) === uid ? `${name} (process ${pid})` : [];
    });
}
