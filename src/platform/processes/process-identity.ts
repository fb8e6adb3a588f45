// Identifies processes reliably despite PID reuse and reboots.

import { readFile } from 'node:fs/promises';
import { errorCode } from '../errors.js';
import { parseProcStat } from './proc-stat.js';

export interface ProcessIdentity {
  readonly pid: number;
  /** The boot ID and the start time in clock ticks; empty if /proc does not provide them. */
  readonly started: string;
}

export async function identify(pid: number): Promise<ProcessIdentity> {
  const [boot, stat] = await Promise.all([
    readOrEmpty('/proc/sys/kernel/random/boot_id'),
    readOrEmpty(`/proc/${pid}/stat`),
  ]);
  const ticks = parseProcStat(stat)?.startTicks;
  return { pid, started: ticks === undefined ? '' : `${boot.trim()}/${ticks}` };
}

export async function isAlive(holder: ProcessIdentity): Promise<boolean> {
  if (!hasProcess(holder.pid)) return false;
  return (await identify(holder.pid)).started === holder.started;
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
