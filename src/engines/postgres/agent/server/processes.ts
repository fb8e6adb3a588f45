// Finds and signals PostgreSQL processes through /proc.

import { existsSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import type { Site } from '../../host/site.js';
import { readProcStat } from '../../../../platform/processes/proc-stat.js';
import { pause, type Timers } from '../../../../platform/timers.js';

export const SERVER_PROGRAMS = ['postgres', 'postmaster'];

/** Selects by working directory, which for every server process is the data directory. */
export function processesIn(directory: string, programs: readonly string[]): readonly number[] {
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  return pids.filter((pid) => worksIn(pid, directory, programs));
}

/** False for a zombie. */
export function worksIn(pid: number, directory: string, programs: readonly string[]): boolean {
  // The first test is cheap, and excludes other users' processes.
  if (!existsSync(`/proc/${pid}/cwd`) || !programs.includes(readOrEmpty(`/proc/${pid}/comm`).trim())) return false;
  try {
    if (readlinkSync(`/proc/${pid}/cwd`) === `${directory} (deleted)`) return true;
    const [found, wanted] = [statSync(`/proc/${pid}/cwd`), statSync(directory)];
    return found.ino === wanted.ino && found.dev === wanted.dev;
  } catch {
    return false;
  }
}

/** What `ps` shows for a process. */
export function titleOf(pid: number): string {
  return readOrEmpty(`/proc/${pid}/cmdline`);
}

/** The title of a server process without its prefix; empty for a session of the monitors or the agent. */
export function clientTitleOf(pid: number, { login, owner }: Pick<Site, 'login' | 'owner'>): string {
  const title = titleOf(pid).replace(/^postgres: (?:\S+: )?/, '');
  return [login.user, owner].some((user) => title.startsWith(`${user} postgres `)) ? '' : title;
}

/**
 * The WAL archiver, if one runs. The child that runs `archive_command` has the same title until it has started the shell,
 * and a signal that kills the child also ends the archiver.
 */
export function archiversIn(dataDir: string): readonly number[] {
  const hasTitle = (pid: number): boolean => /^postgres: (?:\S+: )?archiver\b/.test(titleOf(pid));
  const isChild = (pid: number): boolean => hasTitle(readProcStat(pid)?.parentPid ?? 0);
  return processesIn(dataDir, SERVER_PROGRAMS).filter((pid) => hasTitle(pid) && !isChild(pid));
}

const STATES = { zombie: 'Z', sleeping: 'S', stopped: 'T' };

/** `sleeping` is interruptible sleep: neither running nor waiting for the disk. */
export function isInState(pid: number, state: keyof typeof STATES): boolean {
  return readOrEmpty(`/proc/${pid}/stat`).includes(`) ${STATES[state]} `);
}

/** Returns false if the process has already exited. */
export function signal(pid: number, name: NodeJS.Signals): boolean {
  try {
    return pid > 1 && process.kill(pid, name);
  } catch {
    return false;
  }
}

/** Repeats until none is left, because a process may fork after the scan. */
export async function killAll(directory: string, programs: readonly string[], timers: Timers): Promise<void> {
  for (let round = 0; ; round += 1) {
    const pids = processesIn(directory, programs);
    if (pids.length === 0) return;
    for (const pid of pids) signal(pid, 'SIGKILL');
    await pause(timers, Math.min(500, 1 + round));
  }
}
