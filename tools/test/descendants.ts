// Kills what an interrupted test has started.

import { readFileSync, readdirSync } from 'node:fs';

/** Sends SIGKILL to all descendants of this process. It is synchronous, so that it works in an `exit` handler. */
export function killDescendants(): void {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  const processes = pids.map((pid) => ({ pid: Number(pid), parent: parentOf(pid) }));
  const below = (ancestor: number): readonly number[] =>
    processes.filter(({ parent }) => parent === ancestor).flatMap(({ pid }) => [pid, ...below(pid)]);
  for (const pid of below(process.pid)) {
    try {
      process.kill(pid, 'SIGKILL');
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
