// `npm run bench:scale`: measures what many groups cost, under Quorate and redis-sentinel in turn.

import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { labObstacle } from '../../../test/kit/lab/hosts/permission.js';
import { MONITORS, SCENARIOS, type RunPlan, type Scenario } from './plan.js';
import { METRICS, tableOf, type Outcome, type Reading, type Result } from './results.js';

const USAGE = `usage: npm run bench:scale [-- OPTIONS]     (requires root, for network namespaces)

  --groups N,M     numbers of groups (default: 1,10,100,1000)
  --monitors A,B   monitors to measure (default: quorate,sentinel)
  --only A,B       scenarios to run (default: idle,busy,restart,kill,cut); the start is always measured
  --seconds N      length of idle and of busy (default: 30)
  --loops N        number of busy loops in busy (default: 16)
  --timeout N      seconds to wait for the start, and for a recovery (default: 120)
  --down-after MS  default: 5000
  --stand-ins      use stand-in servers even for 100 groups or fewer
  --json FILE      also write the results to FILE, which npm run bench:scale:chart can draw
  --keep DIR       keep the logs in DIR
  --profile        with --keep: also a V8 CPU profile of each quorated in each scenario
`;
const MAX_REAL_GROUPS = 100;

const { values: options } = parseArgs({
  options: {
    groups: { type: 'string', default: '1,10,100,1000' },
    monitors: { type: 'string', default: MONITORS.join() },
    only: { type: 'string', default: SCENARIOS.join() },
    seconds: { type: 'string', default: '30' },
    loops: { type: 'string', default: '16' },
    timeout: { type: 'string', default: '120' },
    'down-after': { type: 'string', default: '5000' },
    'stand-ins': { type: 'boolean', default: false },
    json: { type: 'string' },
    keep: { type: 'string' },
    profile: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

process.exit(await main());

async function main(): Promise<number> {
  const obstacle = labObstacle();
  if (options.help || obstacle !== null) {
    process.stdout.write(options.help ? USAGE : `bench:scale: ${obstacle}\n`);
    return options.help ? 0 : 1;
  }
  if (options.profile && options.keep === undefined) throw new Error('--profile requires --keep');
  const times = {
    spanMs: 1000 * count('--seconds', options.seconds),
    timeoutMs: 1000 * count('--timeout', options.timeout),
    downAfterMs: count('--down-after', options['down-after']),
  };
  const [results, failures]: [Result[], string[]] = [[], []];
  const startedAt = new Date().toISOString();
  const outcome: Outcome = { startedAt, cores: availableParallelism(), ...times, results, failures };
  for (const plan of plansOf(times)) {
    await measure(plan, results, failures);
    if (options.json !== undefined) writeFileSync(options.json, `${JSON.stringify(outcome, null, 2)}\n`);
  }
  process.stdout.write(tableOf(outcome));
  return failures.length === 0 ? 0 : 1;
}

function plansOf(times: Pick<RunPlan, 'spanMs' | 'timeoutMs' | 'downAfterMs'>): readonly RunPlan[] {
  const only = chosen('--only', options.only, SCENARIOS);
  // Each of these may move the masters, and so needs a cluster of its own.
  const [first, ...others] = only.filter((name) => name !== 'idle' && name !== 'busy');
  const runs: readonly (readonly Scenario[])[] = [
    only.filter((name) => name === first || name === 'idle' || name === 'busy'),
    ...others.map((name) => [name]),
  ];
  const sizes = options.groups.split(',').map((text) => count('--groups', text));
  return sizes.flatMap((groups) =>
    chosen('--monitors', options.monitors, MONITORS).flatMap((monitor) =>
      runs.map((scenarios) => ({
        ...times,
        monitor,
        groups,
        loops: count('--loops', options.loops),
        scenarios,
        hasStandIns: options['stand-ins'] || groups > MAX_REAL_GROUPS,
        keepDir: options.keep === undefined ? null : resolve(options.keep, [monitor, groups, ...scenarios].join('-')),
        isProfiled: options.profile && monitor === 'quorate',
      })),
    ),
  );
}

async function measure(plan: RunPlan, results: Result[], failures: string[]): Promise<void> {
  const { monitor, groups, hasStandIns, scenarios } = plan;
  const title = `${monitor}, ${groups} groups of ${hasStandIns ? 'stand-ins' : 'real servers'}, ${scenarios.join(' ')}`;
  process.stderr.write(`${title}\n`);
  const script = fileURLToPath(new URL('run.ts', import.meta.url));
  const args = ['--net', process.execPath, '--import', 'tsx', script, JSON.stringify(plan)];
  const child = spawn('unshare', args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const closed = once(child, 'close');
  let reason = 'the run crashed';
  for await (const line of createInterface(child.stdout)) {
    const reading = JSON.parse(line) as Reading | string;
    if (typeof reading === 'string') {
      reason = reading;
      continue;
    }
    const [text, unit] = METRICS[reading.metric];
    process.stderr.write(`  ${text} ${reading.value.toFixed(2)} ${unit}\n`);
    const isKnown = results.some((r) => r.monitor === monitor && r.groups === groups && r.metric === reading.metric);
    if (!isKnown) results.push({ monitor, groups, hasStandIns, ...reading });
  }
  await closed;
  if (child.exitCode !== 0) failures.push(`${title}: ${reason}`);
}

function chosen<T extends string>(option: string, list: string, all: readonly T[]): readonly T[] {
  const names = list.split(',');
  const unknown = names.find((name) => all.every((known) => known !== name));
  if (unknown !== undefined) throw new Error(`${option} must be one of ${all.join(', ')}, not ${unknown}`);
  return all.filter((name) => names.includes(name));
}

function count(option: string, text: string): number {
  if (!/^[1-9]\d{0,3}$/.test(text)) throw new Error(`${option} must be from 1 to 9999, not ${text}`);
  return Number(text);
}
