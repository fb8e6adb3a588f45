import { readFileSync } from 'node:fs';

/** What Linux tells about a process in /proc/PID/stat. */
export interface ProcStat {
  /** Ticks since the boot. Together with the PID this identifies one process. */
  readonly startTicks: number;
  /** Processor time used so far, user and system, in ticks of 10 ms. */
  readonly cpuTicks: number;
}

/** Null when there is no such process, or only a zombie. */
export function readProcStat(pid: number): ProcStat | null {
  try {
    return parseProcStat(readFileSync(`/proc/${pid}/stat`, 'latin1'));
  } catch {
    // The file disappears with the process.
    return null;
  }
}

/** The fields are counted from the end of the command. It is in parentheses, and may contain anything (proc(5)). */
export function parseProcStat(text: string): ProcStat | null {
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const [state, userTicks, systemTicks, startTicks] = [fields[0], fields[11], fields[12], fields[19]];
  if (startTicks === undefined || state === 'Z' || state === 'X') return null;
  return { startTicks: Number(startTicks), cpuTicks: Number(userTicks) + Number(systemTicks) };
}
