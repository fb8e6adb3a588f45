// Scenarios for response times (`ts`, the live page), and for what ordinary and hostile HTTP load costs a monitor.

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { findPrograms } from '../../local-hosts/programs.js';
import type { Sample } from '../report.js';
import type { Scenario, BenchContext } from './scenario.js';
import { measureHttpLoad, measureHttpLoadBaseline } from './http-load.js';
import { measureHttpFlood } from './http-flood.js';
import { measurePage } from './page.js';

export const RESPONSE_SCENARIOS: readonly Scenario[] = [
  { name: 'command', title: 'ts show server', runsOf: () => 1, measure: measureCommand },
  { name: 'page', title: 'live page in Chromium', runsOf: (runs) => runs, measure: measurePage },
  {
    name: 'http-load',
    title: '100 pages, 100 scrapes/s, 500 probes/s, then kill -9 of the master',
    runsOf: (runs) => runs,
    measure: measureHttpLoad,
  },
  {
    name: 'http-load-baseline',
    title: 'the same load on an address without a monitor, then kill -9 of the master',
    runsOf: (runs) => runs,
    measure: measureHttpLoadBaseline,
  },
  ...(['serial', 'pipelined'] as const).map(
    (mode): Scenario => ({
      name: `http-${mode}`,
      title: `${mode} HTTP flood from 20 addresses, then kill -9 of the master`,
      runsOf: (runs) => runs,
      measure: (context) => measureHttpFlood(context, mode),
    }),
  ),
];

const RUNS = 20;

/** Times the whole process, as an operator starts it. An empty Node program serves as the baseline. */
async function measureCommand({ cluster }: BenchContext): Promise<readonly Sample[]> {
  const { node, ts } = findPrograms({ startDir: import.meta.dirname, node: process.execPath });
  const config = join(cluster.hosts[0]?.plan.dir ?? '', 'quorate.yaml');
  const measured = Array.from({ length: RUNS }, (): readonly Sample[] => [
    { metric: 'wall time', unit: 'ms', value: durationMs(node, [ts, 'show', 'server', '--config', config]) },
    { metric: 'empty Node program', unit: 'ms', value: durationMs(node, ['-e', '0']) },
  ]);
  return measured.flat();
}

function durationMs(program: string, args: readonly string[]): number {
  // Loading extra certificates, which a stock host does not have, would cost Node 50 ms or more.
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: undefined };
  const beganAtMs = performance.now();
  const { status, stderr } = spawnSync(program, args, { encoding: 'utf8', env });
  if (status !== 0) throw new Error(`${args.join(' ')} exited with ${status}: ${stderr}`);
  return performance.now() - beganAtMs;
}
