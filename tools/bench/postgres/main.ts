// `npm run bench:postgres`: measures failovers and switchovers under Quorate and under Patroni.

import { execFileSync } from 'node:child_process';
import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { renderTextTable } from '../../../src/cli/tables/text-table.js';
import { labObstacle } from '../../../test/kit/lab/hosts/permission.js';
import { median } from '../report.js';
import { quorate, type Contestant } from './contestant.js';
import { PATRONI } from './patroni.js';
import { SCENARIOS, type Figures, type Scenario } from './scenarios.js';

const CONTESTANTS = [quorate('quorate', {}), quorate('quorate-sync', { acknowledgements: 1 }), PATRONI];
const namesOf = (all: readonly { readonly name: string }[]): string => all.map(({ name }) => name).join(',');

const USAGE = `usage: npm run bench:postgres [-- OPTIONS]     (requires root, for network namespaces)

Measures failovers of three PostgreSQL servers, under Quorate and under Patroni with etcd. Each run uses a fresh cluster.

  --runs N        runs per scenario (default: 3)
  --only A,B      scenarios to run: ${namesOf(SCENARIOS)}
  --monitors A,B  supervisors to measure: ${namesOf(CONTESTANTS)}
  --dir DIR       where to put the data (default: /dev/shm, which is in memory)
`;

const { values: options } = parseArgs({
  options: {
    runs: { type: 'string', default: '3' },
    only: { type: 'string', default: namesOf(SCENARIOS) },
    monitors: { type: 'string', default: namesOf(CONTESTANTS) },
    dir: { type: 'string', default: '/dev/shm' },
    help: { type: 'boolean', default: false },
  },
});
const obstacle = labObstacle();
if (options.help || obstacle !== null) {
  process.stdout.write(obstacle === null ? USAGE : `bench:postgres: ${obstacle}\n`);
  process.exit(obstacle === null ? 0 : 1);
}
process.env['TMPDIR'] = options.dir;

interface Series {
  readonly scenario: Scenario;
  readonly contestant: Contestant;
  readonly runs: Figures[];
}

const allSeries = chosen(SCENARIOS, options.only).flatMap((scenario) =>
  chosen(CONTESTANTS, options.monitors)
    .filter(({ hasPooler }) => scenario.isPooled !== true || hasPooler)
    .map((contestant): Series => ({ scenario, contestant, runs: [] })),
);
let failures = 0;
// The machine's speed drifts, so the series are interleaved to affect them all equally.
for (let run = 0; run < Number(options.runs); run += 1) {
  for (const series of allSeries) await measureOnce(series);
}
const rows = allSeries.flatMap(rowsOf);
process.stdout.write(renderTextTable(['Scenario', 'Supervisor', 'Metric', 'Median', 'Min', 'Max', 'Runs'], rows));
const version = execFileSync('patroni', ['--version'], { encoding: 'utf8' }).trim();
process.stdout.write(
  `${version}; data in ${options.dir}; load average ${loadavg()[0]?.toFixed(2)}; ${failures} runs failed\n`,
);
process.exit(failures === 0 ? 0 : 1);

function chosen<Item extends { readonly name: string }>(all: readonly Item[], names: string): readonly Item[] {
  return all.filter(({ name }) => names.split(',').includes(name));
}

async function measureOnce({ scenario, contestant, runs }: Series): Promise<void> {
  const cluster = await contestant.open({ isPooled: scenario.isPooled === true, isStock: scenario.name === 'idle' });
  const figures = await scenario
    .measure(cluster)
    .catch(String)
    .finally(() => cluster.close());
  process.stderr.write(
    `${scenario.name}, ${contestant.name}: ${JSON.stringify(figures, (_, value) => (typeof value === 'number' ? shown(value) : value))}\n`,
  );
  if (typeof figures === 'string') failures += 1;
  else runs.push(figures);
}

function rowsOf({ scenario, contestant, runs }: Series): string[][] {
  return [...new Set(runs.flatMap(Object.keys))].map((what) => {
    const values = runs.flatMap((figures) => figures[what] ?? []);
    return [
      scenario.name,
      contestant.name,
      what,
      ...[median(values), Math.min(...values), Math.max(...values), values.length].map(shown),
    ];
  });
}

function shown(value: number): string {
  return String(value < 10 ? Math.round(value * 100) / 100 : Math.round(value));
}
