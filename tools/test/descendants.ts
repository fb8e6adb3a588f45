// Finds and kills what an interrupted test has started.

import { readdirSync } from 'node:fs';
import { readProcStat } from '../../src/platform/processes/proc-stat.js';

/** The start time tells a process from a later one with the same PID. */
export interface Descendant {
  readonly pid: number;
  readonly startTicks: number;
}

/** The running processes below `ancestor`, whatever their process groups are. */
export function descendantsOf(ancestor: number): readonly Descendant[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  const processes = pids.map(Number).flatMap((pid) => {
    const stat = readProcStat(pid);
    return stat === null ? [] : [{ pid, ...stat }];
  });
  const below = (above: number): readonly Descendant[] =>
    processes.filter(({ parentPid }) => parentPid === above).flatMap((child) => [child, ...below(child.pid)]);
  return below(ancestor);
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
