import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { askRedis } from '../local-hosts/redis-client.js';
import { pause, systemTimers as timers } from '../../src/platform/timers.js';
import { residentMb } from '../bench/process-usage.js';
import type { SenderPlan, Sent } from './fuzz-sender.js';

export interface FuzzPlan extends SenderPlan {
  /** The PID of the monitor. */
  readonly pid: number;
  readonly onProgress: (sent: Sent) => void;
}

/** What was measured while a monitor got the inputs. */
export interface FuzzFigures {
  readonly sent: Sent;
  readonly seconds: number;
  /** 99 % of the PINGs of another client were answered within this time, in ms. */
  readonly pingP99Ms: number;
  readonly largestMb: number;
}

/** Starts a process that sends the inputs, and measures the monitor all the time. */
export async function runFuzz({ pid, onProgress, ...plan }: FuzzPlan): Promise<FuzzFigures> {
  const beganMs = timers.nowMs();
  const args = ['--import', 'tsx', join(import.meta.dirname, 'fuzz-sender.ts'), JSON.stringify(plan)];
  const sender = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  let sent: Sent = { RESP: 0, HTTP: 0 };
  const lines = createInterface({ input: sender.stdout });
  lines.on('line', (line) => {
    sent = JSON.parse(line) as Sent;
    onProgress(sent);
  });
  const ended = new Promise<void>((resolve) => sender.once('close', () => resolve()));
  const pingsMs: number[] = [];
  let largestMb = 0;
  try {
    while (sender.exitCode === null && sender.signalCode === null) {
      const askedMs = timers.nowMs();
      await askRedis({ address: plan.address, port: plan.ports.RESP, command: ['PING'], timeoutMs: 10_000 });
      pingsMs.push(timers.nowMs() - askedMs);
      largestMb = Math.max(largestMb, residentMb(pid));
      await pause(timers, 20);
    }
  } finally {
    sender.kill('SIGKILL');
    await ended;
  }
  const sorted = pingsMs.toSorted((a, b) => a - b);
  const pingP99Ms = sorted[Math.floor(sorted.length * 0.99)] ?? Number.NaN;
  return { sent, seconds: (timers.nowMs() - beganMs) / 1000, pingP99Ms, largestMb };
}
