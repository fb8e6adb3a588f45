// `npm run bench:split`: measures how long two masters accept writes after a fault, under Quorate and redis-sentinel.

import { writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import {
  quoratedProgram,
  SHORT_TIMES,
  redisSentinelProgram,
  type MonitorProgram,
} from '../../../test/kit/lab/hosts/monitor-program.js';
import { openLab } from '../../../test/kit/lab/open-lab.js';
import { labObstacle } from '../../../test/kit/lab/hosts/permission.js';
import { renderTextTable } from '../../../src/cli/tables/text-table.js';
import { readBenchOptions, type BenchOptions } from '../options.js';
import { median, type FailedRun, type Series } from '../report.js';
import { measureSplit } from './measure.js';
import { SPLIT_SCENARIOS, PERSISTENT_FAULT_SCENARIOS, type SplitScenario } from './scenarios.js';

const USAGE = `usage: npm run bench:split [-- OPTIONS]     (requires root, for network namespaces)

  --runs N        runs per scenario (default: 10); slow redis-sentinel scenarios get fewer
  --only A,B      scenarios to run (default: all):
                    cut hung monitor-killed monitor-hung monitor-killed-at-once monitor-hung-at-once
                    slow-disks closed-port flood cannot-save all-at-once
  --monitors A,B  monitors to measure (default: quorate,sentinel-advised,sentinel)
  --json FILE     also write every sample to FILE
`;
const DEFAULTS = { runs: '10', monitors: 'quorate,sentinel-advised,sentinel' };

interface Contestant {
  readonly name: string;
  readonly program: () => MonitorProgram;
  readonly maxRunsOf: (scenario: SplitScenario) => number;
  /** How long to observe an old master that keeps accepting writes. */
  readonly maxHoldMs: number;
}

const CONTESTANTS: readonly Contestant[] = [
  {
    name: 'quorate',
    program: () => quoratedProgram(SHORT_TIMES),
    maxRunsOf: ({ maxRuns }) => maxRuns,
    maxHoldMs: 20_000,
  },
  {
    name: 'sentinel-advised',
    program: () => redisSentinelProgram({ isAdvised: true }),
    maxRunsOf: ({ maxSentinelRuns }) => maxSentinelRuns,
    maxHoldMs: 20_000,
  },
  {
    name: 'sentinel',
    program: () => redisSentinelProgram({ isAdvised: false }),
    maxRunsOf: ({ maxSentinelRuns }) => maxSentinelRuns,
    maxHoldMs: 10_000,
  },
];

process.exit(await main(readBenchOptions(process.argv.slice(2), DEFAULTS)));

async function main(options: BenchOptions): Promise<number> {
  const obstacle = labObstacle();
  if (options.wantsHelp || obstacle !== null) {
    process.stdout.write(obstacle === null ? USAGE : `bench:split: ${obstacle}\n`);
    return obstacle === null ? 0 : 1;
  }
  const startedAt = new Date().toISOString();
  const loadBefore = loadavg()[0] ?? 0;
  const contestants = chosen('--monitors', options.monitors, CONTESTANTS);
  const series = new Map<string, Series & { readonly values: number[] }>();
  const failedRuns: FailedRun[] = [];
  for (const scenario of chosen('--only', options.only, [...SPLIT_SCENARIOS, ...PERSISTENT_FAULT_SCENARIOS])) {
    for (const contestant of contestants) await measureAll({ scenario, contestant, options, series, failedRuns });
  }
  const outcome = {
    startedAt,
    load: [loadBefore, loadavg()[0] ?? 0] as const,
    contestants: contestants.map(({ name }) => name),
    series: [...series.values()],
    failedRuns,
  };
  process.stdout.write(splitTable(outcome));
  if (options.jsonFile !== null) writeFileSync(options.jsonFile, `${JSON.stringify(outcome, null, 2)}\n`);
  return failedRuns.length === 0 ? 0 : 1;
}

function chosen<T extends { readonly name: string }>(
  option: string,
  names: readonly string[],
  all: readonly T[],
): readonly T[] {
  const unknown = names.find((wanted) => all.every(({ name }) => name !== wanted));
  if (unknown !== undefined)
    throw new Error(`${option} must be one of ${all.map(({ name }) => name).join(', ')}, not ${unknown}`);
  return all.filter(({ name }) => names.length === 0 || names.includes(name));
}

interface Measuring {
  readonly scenario: SplitScenario;
  readonly contestant: Contestant;
  readonly options: BenchOptions;
  readonly series: Map<string, Series & { readonly values: number[] }>;
  readonly failedRuns: FailedRun[];
}

async function measureAll({ scenario, contestant, options, series, failedRuns }: Measuring): Promise<void> {
  const runs = Math.min(contestant.maxRunsOf(scenario), options.runs);
  const monitor = contestant.name;
  for (let run = 1; run <= runs; run++) {
    process.stderr.write(`${scenario.name}, ${monitor}: run ${run} of ${runs}\n`);
    const lab = await openLab({ program: contestant.program() });
    try {
      const samples = await measureSplit(lab, scenario, contestant.maxHoldMs);
      process.stderr.write(
        `  ${samples.map(({ metric, unit, value }) => `${metric} ${value.toFixed(1)} ${unit}`).join(', ')}\n`,
      );
      for (const { metric, unit, value } of samples) {
        const key = `${scenario.name} ${monitor} ${metric}`;
        const empty = { scenario: scenario.name, title: scenario.title, monitor, metric, unit, values: [] };
        const known = series.get(key) ?? empty;
        known.values.push(value);
        series.set(key, known);
      }
    } catch (error) {
      failedRuns.push({ scenario: scenario.name, monitor, run, reason: String(error) });
      process.stderr.write(`  failed: ${String(error)}\n`);
    } finally {
      lab.close();
    }
  }
}

interface SplitOutcome {
  readonly startedAt: string;
  /** The one-minute load average at the start and at the end. */
  readonly load: readonly [number, number];
  readonly contestants: readonly string[];
  readonly series: readonly Series[];
  readonly failedRuns: readonly FailedRun[];
}

/** Median, minimum, maximum and number of runs, with a column for each contestant. */
function splitTable({ contestants, series, failedRuns, load }: SplitOutcome): string {
  const names = [...new Set(series.map(({ title, metric }) => `${title}: ${metric}`))];
  const rows = names.map((name) => [
    name,
    ...contestants.map((monitor) => shown(series.find((one) => one.monitor === monitor && nameOf(one) === name))),
  ]);
  const table = renderTextTable(['Metric', ...contestants], rows);
  const failures = failedRuns.map(
    ({ scenario, monitor, run, reason }) => `failed: ${monitor}, ${scenario} ${run}: ${reason}`,
  );
  const loads = `load average ${load.map((value) => value.toFixed(2)).join(' at the start, ')} at the end`;
  return [table.trimEnd(), '', ...failures, loads, ''].join('\n');
}

function nameOf({ title, metric }: Series): string {
  return `${title}: ${metric}`;
}

function shown(series: Series | undefined): string {
  if (series === undefined) return '-';
  const { values, unit } = series;
  const [middle, min, max] = [median(values), Math.min(...values), Math.max(...values)].map((n) => n.toFixed(0));
  return `${middle} ${unit} (${min} - ${max}, n=${values.length})`;
}
