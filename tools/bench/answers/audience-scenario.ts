import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { PORTS } from '../../local-hosts/free-ports.js';
import { pause } from '../../../src/platform/timers.js';
import type { AudienceReport } from '../audience.js';
import { measureFault } from '../failover/failover-scenarios.js';
import { measureUsage } from '../process-usage.js';
import type { BenchStage, Sample } from '../scenario.js';

/** How long the monitor is measured, once without and once with its audience. */
const SPAN_MS = 10_000;
/** The time that is not measured, because a monitor usually runs for weeks, and V8 optimises what runs often. */
const WARM_UP_MS = { alone: 5000, asked: 30_000 };

/** All of them ask the monitor that leads the failover, because there they could delay it. */
export async function measureAudience(stage: BenchStage): Promise<readonly Sample[]> {
  const { cluster, group } = stage;
  const asked = cluster.hosts[1];
  if (asked === undefined) throw new Error('two hosts are needed');
  const pid = asked.monitor.pid();
  await pause(stage.timers, WARM_UP_MS.alone);
  const alone = await measureUsage(stage.timers, pid, SPAN_MS);
  const audience = startAudience(group, asked.address);
  try {
    await pause(stage.timers, WARM_UP_MS.asked);
    const loaded = await measureUsage(stage.timers, pid, SPAN_MS);
    const samples = await measureFault(stage, async (_stage, { server }) => server.kill('SIGKILL'));
    return [
      ...loaded,
      ...alone.map((sample) => ({ ...sample, metric: `${sample.metric}, before` })),
      ...samplesOf(await endOf(audience)),
      ...samples,
    ];
  } finally {
    audience.kill('SIGKILL');
  }
}

/**
 * The same clients ask an address without a monitor. They run on this machine, so they take processor time from a failover
 * even then.
 */
export async function measureAudienceElsewhere(stage: BenchStage): Promise<readonly Sample[]> {
  const audience = startAudience(stage.group, '127.71.0.1');
  try {
    await pause(stage.timers, SPAN_MS);
    return await measureFault(stage, async (_stage, { server }) => server.kill('SIGKILL'));
  } finally {
    audience.kill('SIGKILL');
  }
}

function startAudience(group: string, address: string): ChildProcess {
  const script = join(import.meta.dirname, '../audience.ts');
  const args = ['--import', 'tsx', script, '--group', group, `${address}:${PORTS.http}`];
  return spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
}

async function endOf(audience: ChildProcess): Promise<AudienceReport> {
  if (audience.stdout === null) throw new Error('the audience has no output');
  const report = text(audience.stdout);
  audience.kill('SIGTERM');
  await once(audience, 'exit');
  return JSON.parse(await report) as AudienceReport;
}

/** They prove that the monitor has answered all of them. */
function samplesOf({ seconds, pages, scrapes, probes }: AudienceReport): readonly Sample[] {
  return [
    { metric: 'messages to pages in a second', unit: 'answers', value: pages / seconds },
    { metric: 'scrapes answered in a second', unit: 'answers', value: scrapes / seconds },
    { metric: 'probes answered in a second', unit: 'answers', value: probes / seconds },
  ];
}
