// The CPU time and memory of a process, from /proc.

import { readFileSync } from 'node:fs';
import { readProcStat } from '../local-hosts/proc-stat.js';
import { pause, type Timers } from '../../src/platform/timers.js';
import type { Sample } from './report.js';

/** /proc reports CPU time in hundredths of a second on every Linux system. */
const MS_PER_TICK = 10;

export function cpuMs(pid: number): number {
  const stat = readProcStat(pid);
  if (stat === null) throw new Error(`process ${pid} has exited`);
  return stat.cpuTicks * MS_PER_TICK;
}

export function residentMb(pid: number): number {
  const kilobytes = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return Number(kilobytes) / 1024;
}

/** CPU usage of a monitor and of its main thread over the next `spanMs`, and its memory at the end. */
export async function measureUsage(timers: Timers, pid: number, spanMs: number): Promise<readonly Sample[]> {
  const mainMs = (): number => Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8'), 10) / 1e6;
  const [startMs, total, main] = [timers.nowMs(), cpuMs(pid), mainMs()];
  await pause(timers, spanMs);
  const percent = 100 / (timers.nowMs() - startMs);
  return [
    { metric: 'CPU of the monitor, of one core', unit: '%', value: (cpuMs(pid) - total) * percent },
    { metric: 'CPU of its main thread', unit: '%', value: (mainMs() - main) * percent },
    { metric: 'RSS', unit: 'MB', value: residentMb(pid) },
  ];
}
