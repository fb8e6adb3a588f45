// Configures Quorate and redis-sentinel for many groups, and asks them whether all are healthy.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { stringify } from 'yaml';
import { LAB_SECRET } from '../../../test/kit/lab/hosts/monitor-program.js';
import { PORTS } from '../../local-hosts/free-ports.js';
import type { Launch } from '../../local-hosts/process-handle.js';
import { askRedis } from '../../local-hosts/redis-client.js';
import { ROOT } from '../../root.js';
import { listOf, mapOf } from '../redis-sentinel.js';
import { addressOf, FIRST_HOST, groupsOf, HOSTS, nameOf, portOf, type RunPlan } from './plan.js';

const ASK_TIMEOUT_MS = 20_000;

export function prepareMonitor(plan: RunPlan, host: number, dir: string): Launch {
  const [command = '', ...args] = (plan.monitor === 'quorate' ? prepareQuorate : prepareSentinel)(plan, host, dir);
  return { name: `the monitor of host ${host}`, command, args, cwd: dir, logFile: join(dir, 'monitor.log') };
}

function prepareQuorate(plan: RunPlan, host: number, dir: string): readonly string[] {
  const peers = HOSTS.filter((other) => other !== host).map(addressOf);
  const groups = groupsOf(plan).map((group) => ({
    name: nameOf(group),
    engine: 'redis',
    servers: HOSTS.map((each) => `${addressOf(each)}:${portOf(group)}`),
    down_after: `${plan.downAfterMs}ms`,
  }));
  const address = addressOf(host);
  const monitor = { name: `host-${host}`, address, data_dir: join(dir, 'quorate'), peers, secret_file: 'secret' };
  const file = join(dir, 'quorate.yaml');
  writeFileSync(join(dir, 'secret'), `${LAB_SECRET}\n`, { mode: 0o600 });
  writeFileSync(file, stringify({ monitor, groups }));
  return [...(plan.isProfiled ? withProfiler(dir) : []), join(ROOT, 'bin/quorated'), '--config', file];
}

/** The words that precede the monitor's command. */
function withProfiler(dir: string): readonly string[] {
  const outfile = join(dir, 'profiler.mjs');
  buildSync({ entryPoints: [join(ROOT, 'tools/bench/scale/profiler.ts')], outfile });
  return ['env', `NODE_OPTIONS=--import=${outfile}`];
}

function prepareSentinel(plan: RunPlan, host: number, dir: string): readonly string[] {
  const groups = groupsOf(plan).flatMap((group) => [
    `sentinel monitor ${nameOf(group)} ${addressOf(FIRST_HOST)} ${portOf(group)} 2`,
    `sentinel down-after-milliseconds ${nameOf(group)} ${plan.downAfterMs}`,
    `sentinel failover-timeout ${nameOf(group)} 10000`,
    ...(plan.hasStandIns ? discovered(group, host) : []),
  ]);
  // This limit also bounds its own connections: two to each server.
  const limit = `maxclients ${2 * HOSTS.length * plan.groups + 1000}`;
  const file = join(dir, 'sentinel.conf');
  writeFileSync(
    file,
    [
      `port ${PORTS.resp}`,
      `bind ${addressOf(host)}`,
      `dir "${dir}"`,
      `sentinel myid ${idOf(host)}`,
      limit,
      ...groups,
      '',
    ].join('\n'),
  );
  return ['redis-sentinel', file];
}

/** Sentinel rewrites its file after each discovery, which would take many minutes for a thousand groups. */
function discovered(group: number, host: number): readonly string[] {
  const name = nameOf(group);
  return [
    ...HOSTS.filter((each) => each !== FIRST_HOST).map(
      (each) => `sentinel known-replica ${name} ${addressOf(each)} ${portOf(group)}`,
    ),
    ...HOSTS.filter((each) => each !== host).map(
      (each) => `sentinel known-sentinel ${name} ${addressOf(each)} ${PORTS.resp} ${idOf(each)}`,
    ),
  ];
}

function idOf(host: number): string {
  return String(host).repeat(40);
}

/** Null once every monitor reports every group as healthy; otherwise the reason. */
export async function monitorObstacle(plan: RunPlan): Promise<string | null> {
  for (const address of HOSTS.map(addressOf)) {
    try {
      const healthy = await (plan.monitor === 'quorate' ? countOk(address) : countKnown(address));
      if (healthy < plan.groups) return `${address} reports ${healthy} of ${plan.groups} groups as healthy`;
    } catch (error) {
      return `${address}: ${String(error)}`;
    }
  }
  return null;
}

async function countOk(address: string): Promise<number> {
  const signal = AbortSignal.timeout(ASK_TIMEOUT_MS);
  const response = await fetch(`http://${address}:${PORTS.http}/api/v1/groups`, { signal });
  const { groups = [] } = (await response.json()) as { groups?: readonly { state: string }[] };
  return groups.filter(({ state }) => state === 'ok').length;
}

/** The masters whose replicas and other Sentinels are all known. Rejects in TILT mode, which suspends failovers. */
async function countKnown(address: string): Promise<number> {
  const ask = (...command: [string, string]) =>
    askRedis({ address, port: PORTS.resp, command, timeoutMs: ASK_TIMEOUT_MS });
  if (String(await ask('INFO', 'sentinel')).includes('sentinel_tilt:1')) throw new Error('it is in TILT mode');
  const masters = listOf(await ask('SENTINEL', 'MASTERS')).map(mapOf);
  const others = String(HOSTS.length - 1);
  return masters.filter(
    (master) =>
      master.get('flags') === 'master' &&
      master.get('num-slaves') === others &&
      master.get('num-other-sentinels') === others,
  ).length;
}
