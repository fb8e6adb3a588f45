import { waitUntil } from '../../local-hosts/deadline.js';
import { PORTS } from '../../local-hosts/free-ports.js';
import { pause } from '../../../src/platform/timers.js';
import type { Host } from '../../local-hosts/cluster.js';
import { askRedis } from '../../local-hosts/redis-client.js';
import { cpuMs, residentMb } from '../process-usage.js';
import type { BenchStage, Sample, Scenario } from '../scenario.js';

const REST_MS = 30_000;
/** The time after the start that is not measured, because a monitor usually runs for weeks. */
const WARM_UP_MS = 30_000;
/** The default of Quorate. */
const USUAL_DOWN_AFTER_MS = 5000;

/** The processor time and memory of a monitor while nothing happens, and how fast it starts. */
export const QUIET_SCENARIOS: readonly Scenario[] = [
  {
    name: 'rest',
    title: 'monitor at rest, one group, down_after 5 s',
    downAfterMs: USUAL_DOWN_AFTER_MS,
    runsOf: () => 1,
    measure: measureRest,
  },
  { name: 'rest-1s', title: 'monitor at rest, one group, down_after 1 s', runsOf: () => 1, measure: measureRest },
  { name: 'start', title: 'monitor started', runsOf: (runs) => runs, measure: measureStart },
];

async function measureRest({ cluster, timers }: BenchStage): Promise<readonly Sample[]> {
  await pause(timers, WARM_UP_MS);
  const pids = cluster.hosts.map(({ monitor }) => monitor.pid());
  const before = pids.map(cpuMs);
  await pause(timers, REST_MS);
  return pids.flatMap((pid, place): Sample[] => [
    { metric: 'processor, of one core', unit: '%', value: ((cpuMs(pid) - (before[place] ?? 0)) / REST_MS) * 100 },
    { metric: 'memory (RSS)', unit: 'MB', value: residentMb(pid) },
  ]);
}

async function measureStart({ cluster, timers }: BenchStage): Promise<readonly Sample[]> {
  const host = cluster.hosts.at(-1);
  if (host === undefined) throw new Error('there is no monitor to start');
  const { monitor } = host;
  await monitor.stop(5000);
  const startMs = timers.nowMs();
  await monitor.restart();
  const missing = () => answerMissing(host);
  await waitUntil({ what: 'the first answer', timeoutMs: 10_000, timers, missing, everyMs: 1 });
  return [{ metric: 'start to first answer', unit: 'ms', value: timers.nowMs() - startMs }];
}

async function answerMissing({ address }: Host): Promise<string | null> {
  try {
    const answer = await askRedis({ address, port: PORTS.resp, command: ['PING'], timeoutMs: 1000 });
    return answer === 'PONG' ? null : String(answer);
  } catch (error) {
    return String(error);
  }
}
