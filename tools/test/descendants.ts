// Finds and kills what an interrupted test has started.

import { readFileSync, readdirSync } from 'node:fs';
import { readProcStat } from '../local-hosts/proc-stat.js';

/** The start time tells a process from a later one with the same PID. */
export interface Descendant {
  readonly pid: number;
  readonly startTicks: number;
}

/** The running processes below `ancestor`, whatever their process groups are. */
export function descendantsOf(ancestor: number): readonly Descendant[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  const processes = pids.map((pid) => ({ pid: Number(pid), parent: parentOf(pid) }));
  const below = (above: number): readonly number[] =>
    processes.filter(({ parent }) => parent === above).flatMap(({ pid }) => [pid, ...below(pid)]);
  return below(ancestor).flatMap((pid) => {
    const stat = readProcStat(pid);
    return stat === null ? [] : [{ pid, startTicks: stat.startTicks }];
  });
}

/** Sends SIGKILL to those that still run. It is synchronous, so that it works in an `exit` handler. */
export function killAll(descendants: readonly Descendant[]): void {
  for (const { pid, startTicks } of descendants) {
    try {
      if (readProcStat(pid)?.startTicks === startTicks) process.kill(pid, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
}

/** Null if the process has exited. */
function parentOf(pid: string): number | null {
  try {
    return Number(/^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1]);
  } catch {
    return null;
  }
}
