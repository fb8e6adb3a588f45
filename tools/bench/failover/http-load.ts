// Measures what ordinary HTTP load (live pages, scrapes and probes) costs a monitor and a failover.

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { PORTS } from '../../local-hosts/free-ports.js';
import { pause } from '../../../src/platform/timers.js';
import type { LoadReport } from '../load/http-clients.js';
import { measureFault } from './faults.js';
import { measureUsage } from '../process-usage.js';
import type { Sample } from '../report.js';
import type { BenchContext } from './scenario.js';

/** The measurement period, once without load and once with it. */
const SPAN_MS = 10_000;
/** Excluded from the measurement: a monitor normally runs for weeks, so V8 has optimized its hot paths. */
const WARM_UP_MS = { alone: 5000, asked: 30_000 };

/** The load goes to the monitor that will lead the failover, where it could do the most harm. */
export async function measureHttpLoad(context: BenchContext): Promise<readonly Sample[]> {
  const { cluster, group } = context;
  const asked = cluster.hosts[1];
  if (asked === undefined) throw new Error('two hosts are needed');
  const pid = asked.monitor.pid();
  await pause(context.timers, WARM_UP_MS.alone);
  const alone = await measureUsage(context.timers, pid, SPAN_MS);
  const load = startLoad(group, asked.address);
  try {
    await pause(context.timers, WARM_UP_MS.asked);
    const loaded = await measureUsage(context.timers, pid, SPAN_MS);
    const samples = await measureFault(context, async (_context, { server }) => server.kill('SIGKILL'));
    return [
      ...loaded,
      ...alone.map((sample) => ({ ...sample, metric: `${sample.metric}, before` })),
      ...samplesOf(await endOf(load)),
      ...samples,
    ];
  } finally {
    load.kill('SIGKILL');
  }
}

/** The same load on an address without a monitor, which shows how much the load generator alone slows a failover. */
export async function measureHttpLoadBaseline(context: BenchContext): Promise<readonly Sample[]> {
  const load = startLoad(context.group, '127.71.0.1');
  try {
    await pause(context.timers, SPAN_MS);
    return await measureFault(context, async (_context, { server }) => server.kill('SIGKILL'));
  } finally {
    load.kill('SIGKILL');
  }
}

function startLoad(group: string, address: string): ChildProcess {
  const script = join(import.meta.dirname, '../load/http-clients.ts');
  const args = ['--import', 'tsx', script, '--group', group, `${address}:${PORTS.http}`];
  return spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
}

async function endOf(load: ChildProcess): Promise<LoadReport> {
  if (load.stdout === null) throw new Error('the load generator has no output');
  const report = text(load.stdout);
  load.kill('SIGTERM');
  await once(load, 'exit');
  return JSON.parse(await report) as LoadReport;
}

/** These rates show whether the monitor kept up with the load. */
function samplesOf({ seconds, pages, scrapes, probes }: LoadReport): readonly Sample[] {
  return [
    { metric: 'page updates per second', unit: 'responses', value: pages / seconds },
    { metric: 'scrapes served per second', unit: 'responses', value: scrapes / seconds },
    { metric: 'probes served per second', unit: 'responses', value: probes / seconds },
  ];
}
