// The scenarios of the PostgreSQL benchmark, and how their results are computed.

import { APP, POSTGRES_PORT } from '../../local-hosts/postgres/postgres-host.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { sharedNowMs } from '../../../test/kit/lab/clients/client-plan.js';
import { between } from '../../../test/kit/lab/hosts/cut.js';
import { CLIENT_HOST } from '../../../test/kit/lab/postgres/postgres-lab.js';
import { overlapsOf } from '../../../test/kit/lab/writes/overlaps.js';
import type { Write } from '../../../test/kit/lab/writes/write-history.js';
import { cpuMs } from '../process-usage.js';
import type { Cluster } from './contestant.js';

/** The results of one run, by metric. */
export type Figures = Readonly<Record<string, number>>;

export interface Scenario {
  readonly name: string;
  readonly isPooled?: boolean;
  measure(cluster: Cluster): Promise<Figures>;
}

export const SCENARIOS: readonly Scenario[] = [
  fault('kill', ({ hosts }) => hosts[0].server.signal('SIGKILL')),
  fault('frozen', ({ hosts }) => hosts[0].server.signal('SIGSTOP')),
  fault('cut', ({ network }) => network.cut(between([1], [2, 3, CLIENT_HOST]))),
  fault('supervisor-killed-and-cut', ({ pids, network }) => {
    process.kill(pids['monitor'] ?? pids['patroni'] ?? Number.NaN, 'SIGKILL');
    network.cut(between([1], [2, 3, CLIENT_HOST]));
  }),
  fault('switchover', (cluster) => void cluster.switchover().catch(() => undefined)),
  { ...fault('switchover-pgbouncer', (cluster) => void cluster.switchover()), isPooled: true },
  fault('reader', ({ hosts }) => hosts[0].server.signal('SIGKILL'), holdUpReplay),
  { name: 'idle', measure: measureIdle },
];

/** Node collects its startup garbage after about 11, 17 and 25 s. The fault is timed between the last two. */
const START_MS = 11_000;
const WARM_MS = 3000;
const TIMEOUT_MS = 90_000;

/**
 * One client follows the master and writes every 5 ms. Another runs on the original master's host and stays with it.
 */
function fault(
  name: string,
  inject: (cluster: Cluster) => void,
  prepare?: (cluster: Cluster) => Promise<void>,
): Scenario {
  const measure = async (cluster: Cluster): Promise<Figures> => {
    const { hosts, network, writers, pooler } = cluster;
    const [old] = hosts;
    const servers = hosts.map(({ address }) => ({ host: address, port: POSTGRES_PORT }));
    await pause(timers, START_MS);
    await writers.start('following', { on: CLIENT_HOST, servers: pooler === null ? servers : [pooler] });
    if (pooler === null) await writers.start('beside', { on: 1, servers: servers.slice(0, 1), everyMs: 15 });
    await pause(timers, WARM_MS);
    await prepare?.(cluster);
    const sinceMs = sharedNowMs();
    inject(cluster);
    // Poll rarely: reading the logs takes CPU time away from the failover.
    const isBack = ({ outcome, endedMs }: Write) => outcome === 'acknowledged' && endedMs > sinceMs + 2000;
    do await pause(timers, 2500);
    while (!writers.writes('following').some(isBack) && sharedNowMs() < sinceMs + TIMEOUT_MS);
    network.cut([]);
    old.server.signal('SIGCONT');
    await pause(timers, WARM_MS);
    await writers.stop();
    return figuresOf(cluster, sinceMs);
  };
  return { name, measure };
}

async function figuresOf(cluster: Cluster, sinceMs: number): Promise<Figures> {
  const { hosts, writers } = cluster;
  const writes = writers.writes();
  const acknowledged = writes.filter(({ outcome }) => outcome === 'acknowledged');
  const following = acknowledged.filter(({ client, endedMs }) => client === 'following' && endedMs > sinceMs - 100);
  const last = following.at(-1);
  if (last === undefined || last.endedMs < sinceMs + 2000) throw new Error(`no master within ${TIMEOUT_MS / 1000} s`);
  if (following.every(({ server }) => server === hosts[0].name)) throw new Error('no other server has become master');
  const rows = await hosts
    .find(({ name }) => name === last.server)
    ?.server.sql('select client, value from public.writes', APP);
  const there = new Set(rows?.map(({ client, value }) => `${writers.names().get(client ?? '')} ${value}`));
  const figures = {
    'ms without a writable master': Math.max(
      ...following.map(({ endedMs }, index) => endedMs - (following[index - 1]?.endedMs ?? endedMs)),
    ),
    'ms with two masters': overlapsOf(writes).reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0),
    'errors of the following client': writes.filter(
      ({ client, outcome }) => client === 'following' && outcome !== 'acknowledged',
    ).length,
    'acknowledged rows lost': acknowledged.filter(({ client, value }) => !there.has(`${client} ${value}`)).length,
  };
  const kept = figures['acknowledged rows lost'] === 0 ? null : await cluster.countSaved();
  return kept === null ? figures : { ...figures, 'of which saved in lost and found': kept };
}

/** Blocks WAL replay: a session on each standby reads rows that the master then removes. */
async function holdUpReplay({ hosts: [master, ...standbys] }: Cluster): Promise<void> {
  await master.server.sql("insert into public.writes select 'old', generate_series(1, 1000)", APP);
  await pause(timers, 300);
  const reading = 'begin isolation level repeatable read; select count(*) from public.writes; select pg_sleep(100)';
  for (const { server } of standbys) void server.sql(reading, APP).catch(() => undefined);
  await pause(timers, 300);
  await master.server.sql("delete from public.writes where client = 'old'", APP);
  await master.server.sql('vacuum (truncate off) public.writes', APP);
  await pause(timers, 1500);
}

/** In its first minute Node collects its startup garbage once, which costs as much CPU as 15 s of idling. */
const SETTLE_MS = 60_000;
const IDLE_MS = 30_000;

async function measureIdle({ pids }: Cluster): Promise<Figures> {
  await pause(timers, SETTLE_MS);
  const before = Object.entries(pids).map(([name, pid]) => ({ name, pid, ms: cpuMs(pid) }));
  await pause(timers, IDLE_MS);
  return Object.fromEntries(
    before.map(({ name, pid, ms }) => [`% of a core, ${name}`, (100 * (cpuMs(pid) - ms)) / IDLE_MS]),
  );
}
