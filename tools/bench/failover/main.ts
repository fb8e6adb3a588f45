// `npm run bench:failover`: runs each scenario on a fresh Redis cluster, under quorated and under redis-sentinel.

import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster, type Cluster } from '../../local-hosts/cluster.js';
import { PORTS, requireFreePorts } from '../../local-hosts/free-ports.js';
import { quoratedKind, type MonitorKind } from '../../local-hosts/monitor-process.js';
import { findProgram, findPrograms } from '../../local-hosts/programs.js';
import { askRedis } from '../../local-hosts/redis-client.js';
import { claimRunDirectory, type RunDirectory } from '../../local-hosts/run-directory.js';
import { tsCommand } from '../../local-hosts/ts-command.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { readBenchOptions, type BenchOptions } from '../options.js';
import { RESPONSE_SCENARIOS } from './responses.js';
import { FAILOVER_SCENARIOS } from './faults.js';
import { FLOOD_SCENARIOS } from './resp-flood.js';
import { IDLE_SCENARIOS } from './idle.js';
import { redisSentinelKind } from '../redis-sentinel.js';
import { tableOf, type FailedRun, type Sample, type Series } from '../report.js';
import type { BenchContext, Scenario } from './scenario.js';

const USAGE = `usage: npm run bench:failover [-- OPTIONS]

  --runs N        runs per scenario (default: 7)
  --only A,B      scenarios to run; the default is
                    kill stop leader-election leader-promotion switchover flood flood-20 idle idle-1s start
                  and these run only when named:
                    command page http-load http-load-baseline http-serial http-pipelined
  --monitors A,B  monitors to measure (default: quorated,redis-sentinel)
  --json FILE     also write every sample to FILE
`;
const DEFAULTS = { runs: '7', monitors: 'quorated,redis-sentinel' };

const GROUP = 'bench';
const ADDRESSES = ['127.0.0.15', '127.0.0.16', '127.0.0.17'];
const DOWN_AFTER_MS = 1000;
const SETTLE_TIMEOUT_MS = 30_000;
const PASSWORD = 'of the operator';

interface Contestant {
  readonly kind: MonitorKind;
  readonly password: string | undefined;
  readonly switchover: (cluster: Cluster, to: string) => Promise<void>;
}

const programs = findPrograms({
  startDir: import.meta.dirname,
  node: process.execPath,
});
const quorated = quoratedKind({
  ...programs,
  settings: { monitor: { password: PASSWORD } },
  options: ['--allow-simulated-failures'],
});
const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => stop.abort(new Error('interrupted')));
}
const stopped = new Promise<never>((_resolve, reject) => {
  stop.signal.addEventListener('abort', () => reject(new Error('interrupted')));
});
// A run in progress handles the rejection. Between runs it would be unhandled, and would crash the process.
stopped.catch(() => undefined);
process.exit(await main(readBenchOptions(process.argv.slice(2), DEFAULTS)));

async function main(options: BenchOptions): Promise<number> {
  if (options.wantsHelp) {
    process.stdout.write(USAGE);
    return 0;
  }
  const startedAt = new Date().toISOString();
  const directory = claimRunDirectory({
    dir: join(tmpdir(), 'quorate-bench'),
    owner: { name: 'bench', pid: process.pid },
  });
  const failedRuns: FailedRun[] = [];
  const series = new Map<string, Series & { readonly values: number[] }>();
  try {
    await requireFreePorts({ addresses: ADDRESSES, hint: '' });
    for (const scenario of chosen(options)) {
      for (const contestant of contestants(options)) {
        await measureAll({ scenario, contestant, directory, options, series, failedRuns });
      }
    }
  } finally {
    directory.remove();
  }
  const outcome = { startedAt, downAfterMs: DOWN_AFTER_MS, series: [...series.values()], failedRuns };
  process.stdout.write(tableOf(outcome));
  if (options.jsonFile !== null) writeFileSync(options.jsonFile, `${JSON.stringify(outcome, null, 2)}\n`);
  return failedRuns.length === 0 ? 0 : 1;
}

function chosen({ only }: BenchOptions): readonly Scenario[] {
  const usual = [...FAILOVER_SCENARIOS, ...FLOOD_SCENARIOS, ...IDLE_SCENARIOS];
  const all = [...usual, ...RESPONSE_SCENARIOS];
  const unknown = only.find((name) => all.every((scenario) => scenario.name !== name));
  if (unknown !== undefined)
    throw new Error(`--only must be one of ${all.map(({ name }) => name).join(', ')}, not ${unknown}`);
  return only.length === 0 ? usual : all.filter(({ name }) => only.includes(name));
}

function contestants({ monitors }: BenchOptions): readonly Contestant[] {
  return monitors.map((name) => {
    if (name === 'quorated') return { kind: quorated, password: PASSWORD, switchover: switchOverWithTs };
    if (name !== 'redis-sentinel') throw new Error(`--monitors must be quorated or redis-sentinel, not ${name}`);
    const redisSentinel = findProgram({ name, path: process.env['PATH'] ?? '' });
    return { kind: redisSentinelKind({ redisSentinel }), password: undefined, switchover: switchOverWithSentinel };
  });
}

async function switchOverWithTs(_cluster: Cluster, to: string): Promise<void> {
  const order = [to, ...ADDRESSES.filter((address) => address !== to)];
  await tsCommand({ ...programs, monitors: ADDRESSES }).run(['add', 'server', ...order], [0]);
}

/** Sentinel chooses the new master by itself. */
async function switchOverWithSentinel({ hosts }: Cluster): Promise<void> {
  const [host] = hosts;
  if (host === undefined) throw new Error('there is no host');
  await askRedis({ address: host.address, port: PORTS.resp, command: ['SENTINEL', 'FAILOVER', GROUP] });
}

interface Measuring {
  readonly scenario: Scenario;
  readonly contestant: Contestant;
  readonly directory: RunDirectory;
  readonly options: BenchOptions;
  readonly series: Map<string, Series & { readonly values: number[] }>;
  readonly failedRuns: FailedRun[];
}

async function measureAll({ scenario, contestant, directory, options, series, failedRuns }: Measuring): Promise<void> {
  const monitor = contestant.kind.name;
  const runs = scenario.runsOf(options.runs);
  for (let run = 1; run <= runs; run++) {
    stop.signal.throwIfAborted();
    process.stderr.write(`${scenario.name}, ${monitor}: run ${run} of ${runs}\n`);
    try {
      const samples = await measureOnce(
        scenario,
        contestant,
        join(directory.dir, `${monitor}-${scenario.name}-${run}`),
        directory,
      );
      for (const sample of samples) add(series, scenario, monitor, sample);
      process.stderr.write(
        `  ${samples.map(({ metric, unit, value }) => `${metric} ${value.toFixed(1)} ${unit}`).join(', ')}\n`,
      );
    } catch (error) {
      stop.signal.throwIfAborted();
      failedRuns.push({ scenario: scenario.name, monitor, run, reason: String(error) });
      process.stderr.write(`  failed: ${String(error)}\n`);
    }
  }
}

async function measureOnce(scenario: Scenario, contestant: Contestant, dir: string, directory: RunDirectory) {
  const { kind, password, switchover } = contestant;
  const cluster = await startCluster({
    group: GROUP,
    addresses: ADDRESSES,
    dir,
    downAfterMs: scenario.downAfterMs ?? DOWN_AFTER_MS,
    redisLines: [],
    monitor: kind,
    timers,
    stop: stop.signal,
    onStart: (handles) => directory.record(handles.map((handle) => ({ name: handle.name, pid: handle.pid() }))),
  });
  try {
    await cluster.settle(SETTLE_TIMEOUT_MS);
    const context: BenchContext = {
      cluster,
      kind,
      group: GROUP,
      timers,
      password,
      switchover: (to) => switchover(cluster, to),
    };
    return await Promise.race([scenario.measure(context), stopped]);
  } finally {
    await cluster.close();
  }
}

function add(series: Measuring['series'], { name, title }: Scenario, monitor: string, sample: Sample): void {
  const key = `${name} ${monitor} ${sample.metric}`;
  const { metric, unit } = sample;
  const known = series.get(key) ?? { scenario: name, title, monitor, metric, unit, values: [] };
  known.values.push(sample.value);
  series.set(key, known);
}
