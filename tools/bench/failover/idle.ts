// Scenarios for the CPU and memory usage of an idle monitor, and for its startup time.

import { waitUntil } from '../../local-hosts/deadline.js';
import { PORTS } from '../../local-hosts/free-ports.js';
import { pause } from '../../../src/platform/timers.js';
import type { Host } from '../../local-hosts/cluster.js';
import { askRedis } from '../../local-hosts/redis-client.js';
import { cpuMs, residentMb } from '../process-usage.js';
import type { Sample } from '../report.js';
import { DEFAULT_DOWN_AFTER_MS, type BenchContext, type Scenario } from './scenario.js';

const IDLE_MS = 30_000;
/** Excluded from the measurement, because a monitor normally runs for weeks. */
const WARM_UP_MS = 30_000;

export const IDLE_SCENARIOS: readonly Scenario[] = [
  {
    name: 'idle',
    title: 'idle monitor, one group, down_after 5 s',
    downAfterMs: DEFAULT_DOWN_AFTER_MS,
    runsOf: () => 1,
    measure: measureIdle,
  },
  { name: 'idle-1s', title: 'idle monitor, one group, down_after 1 s', runsOf: () => 1, measure: measureIdle },
  { name: 'start', title: 'monitor startup', runsOf: (runs) => runs, measure: measureStart },
];

async function measureIdle({ cluster, timers }: BenchContext): Promise<readonly Sample[]> {
  await pause(timers, WARM_UP_MS);
  const pids = cluster.hosts.map(({ monitor }) => monitor.pid());
  const before = pids.map(cpuMs);
  await pause(timers, IDLE_MS);
  return pids.flatMap((pid, index): Sample[] => [
    { metric: 'CPU, of one core', unit: '%', value: ((cpuMs(pid) - (before[index] ?? 0)) / IDLE_MS) * 100 },
    { metric: 'RSS', unit: 'MB', value: residentMb(pid) },
  ]);
}

async function measureStart({ cluster, timers }: BenchContext): Promise<readonly Sample[]> {
  const host = cluster.hosts.at(-1);
  if (host === undefined) throw new Error('there is no monitor to start');
  const { monitor } = host;
  await monitor.stop(5000);
  const startMs = timers.nowMs();
  await monitor.restart();
  const missing = () => answerMissing(host);
  await waitUntil({ what: 'the first response', timeoutMs: 10_000, timers, missing, everyMs: 1 });
  return [{ metric: 'start to first response', unit: 'ms', value: timers.nowMs() - startMs }];
}

async function answerMissing({ address }: Host): Promise<string | null> {
  try {
    const answer = await askRedis({ address, port: PORTS.resp, command: ['PING'], timeoutMs: 1000 });
    return answer === 'PONG' ? null : String(answer);
  } catch (error) {
    return String(error);
  }
}
