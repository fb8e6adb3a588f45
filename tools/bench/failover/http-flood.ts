// Measures what a flood of the HTTP port costs the lease's thread, a well-behaved load balancer, and a failover.

import { spawn } from 'node:child_process';
import { connect } from 'node:net';
import { join } from 'node:path';
import { pause } from '../../../src/platform/timers.js';
import { PORTS } from '../../local-hosts/free-ports.js';
import { measureFault } from './faults.js';
import { measureUsage, residentMb } from '../process-usage.js';
import type { Sample } from '../report.js';
import type { BenchContext } from './scenario.js';

const WARM_UP_MS = 2000;
const SPAN_MS = 5000;
const INTERVAL_MS = 20;

/** Floods the monitor that will lead the failover. PING also waits for its turn, which a lease does not. */
export async function measureHttpFlood(
  context: BenchContext,
  mode: 'serial' | 'pipelined',
): Promise<readonly Sample[]> {
  const target = context.cluster.hosts[1];
  if (target === undefined) throw new Error('two hosts are needed');
  const { address: host, monitor } = target;
  const before: Sample = { metric: 'RSS before', unit: 'MB', value: residentMb(monitor.pid()) };
  const script = join(import.meta.dirname, '../load/http-flood.ts');
  const args = ['--import', 'tsx', script, mode, host, String(PORTS.http), context.group];
  const flooder = spawn(process.execPath, args, { stdio: 'inherit' });
  const end = (): void => void flooder.kill('SIGKILL');
  process.once('exit', end);
  try {
    // The first fetch loads its implementation, which would count as latency below.
    await (await fetch(`http://${host}:${PORTS.http}/healthz`)).text();
    await pause(context.timers, WARM_UP_MS);
    const ask = (port: number, localAddress: string, request: string) => () =>
      new Promise<boolean>((resolve) => {
        const socket = connect({ host, port, localAddress, timeout: SPAN_MS });
        for (const event of ['data', 'error', 'timeout']) socket.on(event, () => socket.destroy());
        socket.on('close', () => resolve(socket.bytesRead > 0)).write(request);
      });
    const during = await Promise.all([
      measureUsage(context.timers, monitor.pid(), SPAN_MS),
      loopDelay(context, host),
      latencies(context, 'RESP PING', ask(PORTS.resp, '127.71.4.1', 'PING\r\n')),
      latencies(context, 'probe', ask(PORTS.http, '127.71.4.2', 'GET /replica HTTP/1.0\r\n\r\n')),
    ]);
    const failover = await measureFault(context, async (_context, { server }) => server.kill('SIGKILL'));
    return [before, ...during.flat(), ...failover];
  } finally {
    process.off('exit', end);
    end();
  }
}

/** From the monitor's own histogram, which takes two samples a second. */
async function loopDelay({ timers }: BenchContext, host: string): Promise<Sample[]> {
  const scrape = async () => {
    const text = await (await fetch(`http://${host}:${PORTS.http}/metrics`)).text();
    const read = (part: string) => Number(new RegExp(`event_loop_delay_seconds_${part}\\S* (.+)`).exec(text)?.[1]);
    return { ms: read('sum') * 1000, count: read('count') };
  };
  const [first, last] = await Promise.all([scrape(), pause(timers, SPAN_MS).then(scrape)]);
  return [{ metric: 'event-loop delay, mean', unit: 'ms', value: (last.ms - first.ms) / (last.count - first.count) }];
}

async function latencies({ timers }: BenchContext, name: string, ask: () => Promise<boolean>): Promise<Sample[]> {
  const times: number[] = [];
  let unanswered = 0;
  for (const endMs = timers.nowMs() + SPAN_MS; timers.nowMs() < endMs; await pause(timers, INTERVAL_MS)) {
    const startMs = timers.nowMs();
    if (!(await ask())) unanswered += 1;
    times.push(timers.nowMs() - startMs);
  }
  times.sort((a, b) => a - b);
  const quantiles = Object.entries({ median: 0.5, p95: 0.95, maximum: 1 }).map(
    ([label, quantile]): Sample => ({
      metric: `${name}, ${label}`,
      unit: 'ms',
      value: times[Math.ceil(quantile * times.length) - 1] ?? Number.NaN,
    }),
  );
  return [...quantiles, { metric: `${name}, missing`, unit: 'responses', value: unanswered }];
}
