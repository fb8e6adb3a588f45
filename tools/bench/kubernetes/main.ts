// `npm run bench:kubernetes`: the chart and redis-sentinel under the same faults, on one Kubernetes cluster.

import { writeFileSync } from 'node:fs';
import { errorMessage } from '../../../src/platform/errors.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { KubernetesCluster } from '../../../test/kit/kubernetes/cluster.js';
import { FAULTS, type Fault } from '../../../test/kit/kubernetes/faults.js';
import { Release } from '../../../test/kit/kubernetes/release.js';
import type { StatefulSet } from '../../../test/kit/kubernetes/stateful-set.js';
import { Traffic } from '../../../test/kit/kubernetes/traffic.js';
import { readBenchOptions, type BenchOptions } from '../options.js';
import { tableOf, type FailedRun, type Sample, type Series } from '../report.js';
import { SentinelSet } from './sentinel.js';

type Scenario = (set: StatefulSet) => Promise<readonly Sample[]>;
type Install = (cluster: KubernetesCluster) => Promise<Release | SentinelSet>;

const DOWN_AFTER_MS = 5000;
const REST_MS = 30_000;

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  rest: measureRest,
  ...Object.fromEntries(
    Object.entries(FAULTS).map(([name, fault]) => [name, (set: StatefulSet) => measure(set, fault)]),
  ),
};
const MONITORS: Readonly<Record<string, Install>> = {
  quorated: (cluster) => Release.install(cluster, 'cache'),
  'redis-sentinel': (cluster) => SentinelSet.install(cluster),
};

const HELP = `Usage: npm run bench:kubernetes -- [options]

Starts a Kubernetes cluster on this machine, and injects each fault at the master. Requires root and micromamba.

  --runs N          runs of each scenario (default: 3)
  --only NAMES      ${Object.keys(SCENARIOS).join(', ')}
  --monitors NAMES  ${Object.keys(MONITORS).join(', ')}
  --json FILE       also save all samples
`;

try {
  const options = readBenchOptions(process.argv.slice(2), { runs: '3', monitors: Object.keys(MONITORS).join() });
  if (options.wantsHelp) process.stdout.write(HELP);
  else await runAll(options);
} catch (error) {
  process.stderr.write(`bench: ${errorMessage(error)}\n`);
  process.exitCode = 1;
}

async function runAll({ runs, only, monitors, jsonFile }: BenchOptions): Promise<void> {
  const [scenarios, contestants] = [select(SCENARIOS, only), select(MONITORS, monitors)];
  const [startedAt, series, failedRuns] = [new Date().toISOString(), new Map<string, Series>(), [] as FailedRun[]];
  const plan = scenarios.flatMap(([scenario, take]) =>
    Array.from({ length: runs }, (_, index) => ({ scenario, take, run: index + 1 })),
  );
  const cluster = await KubernetesCluster.start();
  try {
    for (const [monitor, install] of contestants) {
      let set = await install(cluster);
      for (const { scenario, take, run } of plan) {
        const samples = await take(set).catch(async (error: unknown) => {
          failedRuns.push({ scenario, monitor, run, reason: errorMessage(error) });
          await set.uninstall();
          set = await install(cluster);
          return [];
        });
        process.stderr.write(
          `${monitor}, ${scenario} ${run}: ${samples.map(({ value }) => value.toFixed(1)).join(' ') || 'failed'}\n`,
        );
        for (const { metric, unit, value } of samples) {
          const key = [monitor, scenario, metric].join();
          series.set(key, {
            scenario,
            title: scenario,
            monitor,
            metric,
            unit,
            values: [...(series.get(key)?.values ?? []), value],
          });
        }
      }
      await set.uninstall();
    }
  } finally {
    await cluster.close();
  }
  const outcome = { startedAt, downAfterMs: DOWN_AFTER_MS, series: [...series.values()], failedRuns };
  process.stdout.write(tableOf(outcome));
  if (jsonFile !== null) writeFileSync(jsonFile, JSON.stringify(outcome, null, 2));
  if (failedRuns.length > 0) process.exitCode = 1;
}

function select<T>(all: Readonly<Record<string, T>>, names: readonly string[]): readonly (readonly [string, T])[] {
  const unknown = names.filter((name) => !Object.hasOwn(all, name));
  if (unknown.length > 0) throw new Error(`${unknown.join(', ')}: not one of ${Object.keys(all).join(', ')}`);
  return Object.entries(all).filter(([name]) => names.length === 0 || names.includes(name));
}

async function measure(set: StatefulSet, fault: Fault): Promise<readonly Sample[]> {
  const traffic = await Traffic.start(set);
  try {
    // A monitor that the previous run has restarted does not vote for one lease.
    await pause(timers, DOWN_AFTER_MS);
    await fault(set, traffic);
    const { lost, overlapMs } = await traffic.finish();
    const pauses = (['sentinel', 'service'] as const).flatMap((route): Sample[] => {
      const value = traffic.pauseMs(route);
      return value === null ? [] : [{ metric: `pause by ${route}`, unit: 'ms', value }];
    });
    return [
      ...pauses,
      { metric: 'two masters', unit: 'ms', value: overlapMs },
      { metric: 'lost', unit: 'writes', value: lost.length },
    ];
  } finally {
    await traffic.stop();
  }
}

/** The master's sidecar, by its cgroup. The working set is what the kubelet compares with a request. */
async function measureRest(set: StatefulSet): Promise<readonly Sample[]> {
  const { name } = await set.settle();
  const id = await set.cluster.run(
    `kubectl get pod ${name} --output jsonpath={.status.initContainerStatuses[1].containerID}`,
  );
  const read = (file: string) =>
    set.cluster.run(`find /sys/fs/cgroup -path '*/${id.split('/').at(-1)}/${file}' -exec cat {} +`);
  const [beforeNs, startMs] = [Number(await read('cpuacct.usage')), timers.nowMs()];
  await pause(timers, REST_MS);
  const cores = (Number(await read('cpuacct.usage')) - beforeNs) / 1e6 / (timers.nowMs() - startMs);
  const inactive = Number(/^total_inactive_file (\d+)/m.exec(await read('memory.stat'))?.[1]);
  return [
    { metric: 'CPU of a core', unit: '%', value: 100 * cores },
    { metric: 'working set', unit: 'MB', value: (Number(await read('memory.usage_in_bytes')) - inactive) / 1e6 },
  ];
}
