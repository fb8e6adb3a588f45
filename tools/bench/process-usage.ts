import { readFileSync } from 'node:fs';
import { readProcStat } from '../local-hosts/proc-stat.js';

/** /proc counts processor time in hundredths of a second on every Linux. */
const MS_PER_TICK = 10;

/** Processor time that a process has used, in ms. */
export function cpuMs(pid: number): number {
  const stat = readProcStat(pid);
  if (stat === null) throw new Error(`process ${pid} has ended`);
  return stat.cpuTicks * MS_PER_TICK;
}

/** Memory of a process (RSS) at this moment, in MB. */
export function residentMb(pid: number): number {
  const kilobytes = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return Number(kilobytes) / 1024;
}
