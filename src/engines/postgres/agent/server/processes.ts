import { existsSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { readOrEmpty } from '../../host/data-directory.js';
import { pause, type Timers } from '../../../../platform/timers.js';

/** The names of the processes of a server. */
export const SERVER_PROGRAMS = ['postgres', 'postmaster'];

/** The processes of these programs that work in a directory. Every process of a server works in its data directory. */
export function processesIn(directory: string, programs: readonly string[]): readonly number[] {
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  return pids.filter((pid) => worksIn(pid, directory, programs));
}

/** Whether this process is one of them. A zombie is not. */
export function worksIn(pid: number, directory: string, programs: readonly string[]): boolean {
  // This first test is fast, and fails for the processes of other users.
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

const STATES = { zombie: 'Z', sleeping: 'S' };

/** A zombie has ended, but its parent has not noticed. A sleeping process neither computes nor waits for the disk. */
export function isInState(pid: number, state: keyof typeof STATES): boolean {
  return readOrEmpty(`/proc/${pid}/stat`).includes(`) ${STATES[state]} `);
}

/** @returns false when the process has ended meanwhile */
export function signal(pid: number, name: NodeJS.Signals): boolean {
  try {
    return pid > 1 && process.kill(pid, name);
  } catch {
    return false;
  }
}

/** Kills until none is left: one may have been forked after the list was made. */
export async function killAll(directory: string, programs: readonly string[], timers: Timers): Promise<void> {
  for (let round = 0; ; round += 1) {
    const pids = processesIn(directory, programs);
    if (pids.length === 0) return;
    for (const pid of pids) signal(pid, 'SIGKILL');
    await pause(timers, Math.min(500, 1 + round));
  }
}
