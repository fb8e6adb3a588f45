// The CPU time and memory of a process, from /proc.

import { readdirSync, readFileSync } from 'node:fs';
import { readProcStat } from '../../src/platform/processes/proc-stat.js';
import { pause, type Timers } from '../../src/platform/timers.js';
import type { Sample } from './report.js';

/** /proc reports CPU time in hundredths of a second on every Linux system. */
const MS_PER_TICK = 10;

export function cpuMs(pid: number): number {
  const stat = readProcStat(pid);
  if (stat === null) throw new Error(`process ${pid} has exited`);
  return stat.cpuTicks * MS_PER_TICK;
}

/** Like `cpuMs`, to the nanosecond, but without threads that have ended. */
export function exactCpuMs(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`);
  return (
    threads.reduce((sum, id) => sum + Number(readOrEmpty(`/proc/${pid}/task/${id}/schedstat`).split(' ')[0]), 0) / 1e6
  );
}

/** The CPU time of all that a process has started, whether it is still running or not. */
export function descendantsCpuMs(pid: number): number {
  const processes = readdirSync('/proc').flatMap((id) => {
    const stat = /^\d+$/.test(id) ? readOrEmpty(`/proc/${id}/stat`) : '';
    const fields = stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ')
      .map(Number);
    const ticksAt = (place: number): number => (fields[place] ?? 0) + (fields[place + 1] ?? 0);
    return { id: Number(id), parent: fields[1], ownTicks: ticksAt(11), reapedTicks: ticksAt(13) };
  });
  const ticksBelow = (top: number): number =>
    processes
      .filter(({ parent }) => parent === top)
      .reduce(
        (sum, { id, ownTicks }) => sum + ownTicks + ticksBelow(id),
        processes.find(({ id }) => id === top)?.reapedTicks ?? 0,
      );
  return ticksBelow(pid) * MS_PER_TICK;
}

function readOrEmpty(file: string): string {
  try {
    return readFileSync(file, 'latin1');
  } catch {
    // The file disappears with its process.
    return '';
  }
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
