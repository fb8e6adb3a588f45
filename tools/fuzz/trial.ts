// One fuzzing trial: sends input to the master's local monitor while a client writes, and checks the monitor's health.

import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { monitorId } from '../../sentinel/index.js';
import { keyIdOf, noticeKeyOf } from '../../src/net/peers/handshake/keys.js';
import { PORTS } from '../local-hosts/free-ports.js';
import { longestGapMs } from '../local-hosts/writer/write-log.js';
import { systemTimers as timers, pause } from '../../src/platform/timers.js';
import { Bed, PASSWORD, SECRET } from '../../test/kit/process/bed.js';
import { askRedis } from '../local-hosts/redis-client.js';
import { residentMb } from '../bench/process-usage.js';
import type { SenderPlan, Sent } from './sender.js';

export interface FuzzVerdict extends FuzzFigures {
  /** Empty if the trial passed. */
  readonly faults: readonly string[];
  /** The longest write outage. */
  readonly longestGapMs: number;
}

/** These must hold for any input. */
const LIMITS = { pingP99Ms: 1000, peakMb: 150, gapMs: 3000 };

export async function tryFuzz(plan: Pick<FuzzPlan, 'seed' | 'inputs' | 'onProgress'>): Promise<FuzzVerdict> {
  const bed = new Bed();
  try {
    await bed.start({ hasSecret: true });
    const writer = bed.writer();
    const fromMs = timers.nowMs() + 1000;
    const monitor = bed.monitor(1);
    const pid = monitor.pid();
    const address = bed.address(1);
    const ports = { RESP: PORTS.resp, HTTP: PORTS.http };
    const ends = { from: monitorId('10.0.0.9:26379'), to: monitorId(`${address}:${PORTS.resp}`) };
    const opening = JSON.stringify({ ...ends, keyIds: [keyIdOf(noticeKeyOf(SECRET), ends)] });
    const figures = await runFuzz({ ...plan, address, ports, pid, password: PASSWORD, opening });
    await bed.redis(1, 'SET', 'after', 'all');
    const gapMs = longestGapMs(writer.log, { fromMs, toMs: timers.nowMs() });
    const errors = bed
      .log(1)
      .split('\n')
      .filter((line) => line.includes('"level":50'));
    const faults = [
      ...(monitor.isAlive() && monitor.pid() === pid ? [] : [`the monitor exited: ${monitor.logTail()}`]),
      ...(errors.length === 0 ? [] : [`${errors.length} errors were logged, starting with: ${errors[0]}`]),
      ...(figures.peakMb <= LIMITS.peakMb ? [] : [`the monitor grew to more than ${LIMITS.peakMb} MB`]),
      ...(figures.pingP99Ms <= LIMITS.pingP99Ms ? [] : [`the PING p99 exceeded ${LIMITS.pingP99Ms} ms`]),
      ...(gapMs <= LIMITS.gapMs ? [] : [`a write outage exceeded ${LIMITS.gapMs} ms`]),
    ];
    return { ...figures, faults, longestGapMs: gapMs };
  } finally {
    await bed.close();
  }
}

interface FuzzPlan extends SenderPlan {
  /** The monitor's PID. */
  readonly pid: number;
  readonly onProgress: (sent: Sent) => void;
}

interface FuzzFigures {
  readonly sent: Sent;
  readonly seconds: number;
  /** The 99th percentile of another client's PING latency. */
  readonly pingP99Ms: number;
  readonly peakMb: number;
}

/** Sends the inputs from a child process, and samples the monitor meanwhile. */
async function runFuzz({ pid, onProgress, ...plan }: FuzzPlan): Promise<FuzzFigures> {
  const beganMs = timers.nowMs();
  const args = ['--import', 'tsx', join(import.meta.dirname, 'sender.ts'), JSON.stringify(plan)];
  const sender = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  let sent: Sent = { RESP: 0, HTTP: 0 };
  const lines = createInterface({ input: sender.stdout });
  lines.on('line', (line) => {
    sent = JSON.parse(line) as Sent;
    onProgress(sent);
  });
  const ended = new Promise<void>((resolve) => sender.once('close', () => resolve()));
  const pingsMs: number[] = [];
  let peakMb = 0;
  try {
    while (sender.exitCode === null && sender.signalCode === null) {
      const askedMs = timers.nowMs();
      await askRedis({ address: plan.address, port: plan.ports.RESP, command: ['PING'], timeoutMs: 10_000 });
      pingsMs.push(timers.nowMs() - askedMs);
      peakMb = Math.max(peakMb, residentMb(pid));
      await pause(timers, 20);
    }
  } finally {
    sender.kill('SIGKILL');
    await ended;
  }
  const sorted = pingsMs.toSorted((a, b) => a - b);
  const pingP99Ms = sorted[Math.floor(sorted.length * 0.99)] ?? Number.NaN;
  return { sent, seconds: (timers.nowMs() - beganMs) / 1000, pingP99Ms, peakMb };
}
