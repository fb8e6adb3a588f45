// Reads the parent, start time and CPU time of a process from /proc/PID/stat.

import { readFileSync } from 'node:fs';

export interface ProcStat {
  readonly parentPid: number;
  /** Ticks since boot. With the PID, this identifies a process uniquely. */
  readonly startTicks: number;
  /** User and system CPU time, in ticks of 10 ms. */
  readonly cpuTicks: number;
}

/** Null if the process does not exist or is a zombie. */
export function readProcStat(pid: number): ProcStat | null {
  try {
    return parseProcStat(readFileSync(`/proc/${pid}/stat`, 'latin1'));
  } catch {
    // The file disappears with the process.
    return null;
  }
}

/** Fields are counted from the last parenthesis, because the command name may contain anything (proc(5)). */
export function parseProcStat(text: string): ProcStat | null {
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const [state, parentPid] = fields;
  const [userTicks, systemTicks, startTicks] = [fields[11], fields[12], fields[19]];
  if (startTicks === undefined || state === 'Z' || state === 'X') return null;
  return {
    parentPid: Number(parentPid),
    startTicks: Number(startTicks),
    cpuTicks: Number(userTicks) + Number(systemTicks),
  };
}
