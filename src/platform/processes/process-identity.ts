import { readFile } from 'node:fs/promises';
import { errorCode } from '../errors.js';

/** A process, distinct from a later one with the same PID. */
export interface ProcessIdentity {
  readonly pid: number;
  /** Boot of the host and start in clock ticks since then; empty where /proc does not tell. */
  readonly started: string;
}

/** Reads /proc; what is unknown stays empty. */
export async function identify(pid: number): Promise<ProcessIdentity> {
  const [boot, stat] = await Promise.all([
    readOrEmpty('/proc/sys/kernel/random/boot_id'),
    readOrEmpty(`/proc/${pid}/stat`),
  ]);
  const ticks = isEnded(stat) ? '' : startTicks(stat);
  return { pid, started: ticks === '' ? '' : `${boot.trim()}/${ticks}` };
}

/** Whether this very process still runs. */
export async function isAlive(holder: ProcessIdentity): Promise<boolean> {
  if (!hasProcess(holder.pid)) return false;
  return (await identify(holder.pid)).started === holder.started;
}

/** Field 3 is the state. A zombie has ended. */
function isEnded(stat: string): boolean {
  return /^[ZX]/.test(stat.slice(stat.lastIndexOf(')') + 2));
}

/** Field 22; the second field is a name in parentheses that may hold blanks and parentheses itself. */
function startTicks(stat: string): string {
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? '';
}

function hasProcess(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return errorCode(error) === 'EPERM';
  }
}

async function readOrEmpty(file: string): Promise<string> {
  try {
    return await readFile(file, 'utf8');
  } catch {
    return '';
  }
}
