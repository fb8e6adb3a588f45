// `npm run bench:groups`: failover times of application and command groups, the idle cost of watched groups, and the
// speed of `ts status` and of a change.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { renderTextTable } from '../../src/cli/tables/text-table.js';
import { pause, systemTimers as timers } from '../../src/platform/timers.js';
import { Fleet, HOSTS } from '../../test/kit/fleet/fleet.js';
import { GALERA_LOGIN, GaleraCluster } from '../../test/kit/fleet/galera-cluster.js';
import { startMongods } from '../../test/kit/fleet/mongo-set.js';
import { MONGOD_BIN } from '../../test/kit/servers/conda-forge.js';
import { RABBIT_LOGIN, RabbitCluster } from '../../test/kit/fleet/rabbit-cluster.js';
import { Volumes } from '../../test/kit/fleet/volumes.js';
import { waitFor } from '../../test/kit/wait-for.js';
import { startWebMembers } from '../../test/kit/fleet/web-members.js';
import { Work } from '../../test/kit/fleet/work.js';
import { labObstacle } from '../../test/kit/lab/hosts/permission.js';
import { ROOT } from '../root.js';
import { median } from './report.js';
import { cpuMs } from './process-usage.js';

const KILLS = 9;
const SWITCHOVERS = 5;
const REQUESTS = 21;
/** A new process has a burst of about 0.2 s within this time, which would dominate the result. */
const WARM_UP_MS = 110_000;
/** The longest interval between checks. */
const IDLE_MS = 60_000;
const WEB_SERVER = `for (const port of process.argv.slice(1)) require('http').createServer((_, r) => r.end()).listen(port)`;

/** All use the default timeouts. Each returns a label and its samples. */
const SCENARIOS: Readonly<Record<string, (fleet: Fleet) => Promise<readonly [string, number[]]>>> = {
  leader: async (fleet) => {
    const work = new Work(fleet);
    await fleet.startMonitors([{ name: 'one', engine: 'app', servers: fleet.addresses }]);
    const start = (n: number) =>
      fleet.run(n, 'one', '--url', `http://${fleet.address(n)}:8080/`, '--', ...work.command(n, 8080));
    const wrappers = await Promise.all(HOSTS.map(start));
    const times: number[] = [];
    while (times.length < KILLS) {
      await fleet.settle('one');
      await pause(timers, 1500);
      const { pid, token } = work.pieces().at(-1) ?? (await work.after(0));
      const sinceMs = Date.now();
      process.kill(pid, 'SIGKILL');
      await pause(timers, 500);
      times.push((await work.after(token)).atUnixMs - sinceMs);
      await Promise.all(wrappers.map((each) => each.restart()));
    }
    return ['ms from kill -9 until another program leads', times];
  },
  command: async (fleet) => {
    const volumes = new Volumes(fleet);
    await fleet.startMonitors([{ ...volumes.group, virtual_addresses: [] }]);
    for (const n of [1, 2]) await fleet.run(n, 'volume');
    const times: number[] = [];
    while (times.length < SWITCHOVERS) {
      const master = await fleet.settle('volume');
      await pause(timers, 1500);
      const exportedOn = (hosts: string) =>
        waitFor(`exports on [${hosts}]`, () => volumes.exported().join() === hosts).then(Date.now);
      const [fromMs, untilMs] = await Promise.all([
        exportedOn(''),
        exportedOn(String(3 - master)),
        fleet.order(3, 'switchover'),
      ]);
      times.push(untilMs - fromMs);
    }
    return ['ms without an export in a switchover', times];
  },
  status: async (fleet) => {
    await startGroups(fleet, { redis: 4, http: 16 });
    const status = async (): Promise<void> => {
      const { said } = await fleet.ts(1, 'status');
      if (!said.includes('Hosts: ')) throw new Error(said);
    };
    return ['ms for ts status with 4 Redis and 16 HTTP groups', await timeEach(status)];
  },
  setting: async (fleet) => {
    await startGroups(fleet, { redis: 1, http: 0 });
    const set = async (run: number): Promise<void> => {
      const said = await fleet.order(1 + (run % 3), 'config', 'set', 'down_after', `${4000 + run}ms`);
      if (!said.includes('in force on all 3 hosts')) throw new Error(said);
    };
    return ['ms from starting ts config set until it is in force on 3 hosts', await timeEach(set)];
  },
  http: async (fleet) => (await startWebMembers(fleet, 80), measureIdle(fleet, { engine: 'http' })),
  galera: async (fleet) => (
    await new GaleraCluster(fleet).start(), measureIdle(fleet, { engine: 'galera', auth: GALERA_LOGIN })
  ),
  mongodb: async (fleet) => (
    await startMongods(fleet, MONGOD_BIN ?? 'mongod'), measureIdle(fleet, { engine: 'mongodb' })
  ),
  rabbitmq: async (fleet) => (
    await new RabbitCluster(fleet).start(), measureIdle(fleet, { engine: 'rabbitmq', auth: RABBIT_LOGIN })
  ),
};

const usual = Object.keys(SCENARIOS).filter((name) => name !== 'mongodb' || MONGOD_BIN !== undefined);
const wanted = process.argv.length > 2 ? process.argv.slice(2) : usual;
const obstacle = labObstacle();
if (obstacle !== null || !wanted.every((name) => usual.includes(name))) {
  process.stdout.write(
    `${obstacle ?? `usage: npm run bench:groups [-- ${usual.join(' ')}]; mongodb requires MONGOD_BIN`}\n`,
  );
  process.exit(1);
}
const rows: string[][] = [];
for (const name of wanted) {
  const fleet = new Fleet('namespaces');
  const [what = '', values = []] = (await SCENARIOS[name]?.(fleet)) ?? [];
  await fleet.close();
  rows.push([name, what, ...[median(values), Math.min(...values), Math.max(...values), values.length].map(String)]);
}
process.stdout.write(renderTextTable(['Scenario', 'Metric', 'Median', 'Min', 'Max', 'Samples'], rows));

async function startGroups(fleet: Fleet, counts: Record<'redis' | 'http', number>): Promise<void> {
  const portsOf = (length: number, first: number) => Array.from({ length }, (_, index) => String(first + index));
  const [ports, webPorts] = [portsOf(counts.redis, 7000), portsOf(counts.http, 8000)];
  for (const n of HOSTS) await fleet.start(n, 'web', [process.execPath, '-e', WEB_SERVER, ...webPorts]);
  for (const port of ports) {
    for (const n of HOSTS) {
      const file = join(fleet.home(n), `redis-${port}.conf`);
      const follows = n === 1 ? '' : `replicaof ${fleet.address(1)} ${port}\n`;
      const own = `port ${port}\nprotected-mode no\ndbfilename ${port}.rdb\nrepl-diskless-sync-delay 0\n${follows}`;
      writeFileSync(file, `${own}include ${join(ROOT, 'conf/redis-managed.conf')}\n`);
      await fleet.start(n, `redis-${port}`, ['redis-server', file]);
    }
  }
  const groupsOf = (engine: string, all: readonly string[]) =>
    all.map((port) => ({
      name: `${engine}-${port}`,
      engine,
      servers: fleet.addresses.map((host) => `${host}:${port}`),
    }));
  const groups = [...groupsOf('redis', ports), ...groupsOf('http', webPorts)];
  await fleet.startMonitors(groups);
  for (const { name } of groups) await fleet.shows(1, name, /^ok\n/);
  await pause(timers, 3000);
}

async function timeEach(work: (run: number) => Promise<unknown>): Promise<number[]> {
  const times: number[] = [];
  while (times.length < REQUESTS) {
    const sinceMs = timers.nowMs();
    await work(times.length);
    times.push(Math.round(timers.nowMs() - sinceMs));
    await pause(timers, 100);
  }
  return times;
}

/** Compares each monitor that has only this group with one on the same host that has none. */
async function measureIdle(fleet: Fleet, keys: object): Promise<readonly [string, number[]]> {
  await fleet.startMonitors([{ name: 'one', servers: fleet.addresses, ...keys }]);
  const bare = await Promise.all(HOSTS.map((n) => startBareMonitor(fleet, n)));
  await fleet.settle('one', 90_000);
  await pause(timers, WARM_UP_MS);
  const [totals = [], bases = []] = await Promise.all(
    [[...fleet.monitors.values()], bare].map((monitors) => Promise.all(monitors.map((each) => cpuPercent(each.pid())))),
  );
  return [
    `% of a core for the group (the whole monitor: ${median(totals).toFixed(2)})`,
    totals.map((total, index) => Number((total - (bases[index] ?? 0)).toFixed(2))),
  ];
}

function startBareMonitor(fleet: Fleet, n: number): ReturnType<Fleet['start']> {
  const file = join(fleet.home(n), 'bare.yaml');
  const { monitor } = parse(readFileSync(fleet.configFile(n), 'utf8'));
  const own = { resp_port: 26_380, http_port: 8380, data_dir: join(fleet.home(n), 'bare') };
  writeFileSync(file, JSON.stringify({ monitor: { ...monitor, ...own }, groups: [] }));
  return fleet.start(n, 'bare', [join(ROOT, 'bin/quorated'), '--config', file]);
}

async function cpuPercent(pid: number): Promise<number> {
  const beforeMs = cpuMs(pid);
  await pause(timers, IDLE_MS);
  return (100 * (cpuMs(pid) - beforeMs)) / IDLE_MS;
}
