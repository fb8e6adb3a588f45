import { using } from '../../src/engines/postgres/host/connect.js';
import { firstValue, openSession } from '../../src/engines/postgres/sql/session.js';
import { startCluster, type Cluster, type ClusterPlan } from '../local-hosts/cluster.js';
import { PORTS } from '../local-hosts/free-ports.js';
import { startPostgresCluster } from '../local-hosts/postgres/postgres-cluster.js';
import { APP, POSTGRES_PORT } from '../local-hosts/postgres/postgres-host.js';
import { writeRows, type WrittenRow } from '../local-hosts/postgres/row-writer.js';
import { findProgram } from '../local-hosts/programs.js';
import { roleObstacle } from '../local-hosts/redis-process.js';
import { countLostWrites } from '../local-hosts/writer/lost-writes.js';
import type { AcknowledgedWrite, Redirect, WriteLog } from '../local-hosts/writer/write-log.js';
import { Writer } from '../local-hosts/writer/writer.js';
import type { Timers } from '../../src/platform/timers.js';

/** What differs between the demo of Redis and that of PostgreSQL. */
export interface DemoEngine {
  readonly port: number;
  start(plan: ClusterPlan, programs: { readonly quorated: string; readonly path: string }): Promise<Cluster>;
  /** Commands that talk to the servers, each with its meaning. */
  tries(given: {
    readonly addresses: readonly string[];
    readonly master: string;
    readonly group: string;
  }): readonly (readonly [string, string])[];
  /** Starts a client that writes to the master all the time. */
  write(given: { readonly addresses: readonly string[]; readonly group: string; readonly timers: Timers }): DemoWriter;
  /** How many of these writes the server at this address lacks. */
  countLost(address: string, writes: readonly AcknowledgedWrite[]): Promise<number>;
  /** Why the server does not follow the master, by its own words; null when it does. */
  roleObstacle(given: { address: string; master: string }): Promise<string | null>;
}

/** A client, and what it has seen. */
export interface DemoWriter {
  readonly log: WriteLog;
  close(): void;
}

const KEY = 'tour:';
const WRITE_EVERY_MS = 5;

const redis: DemoEngine = {
  port: PORTS.redis,
  start: (plan, { path }) => {
    findProgram({ name: 'redis-server', path });
    return startCluster(plan);
  },
  tries: ({ addresses, master, group }) => [
    [`redis-cli -h ${addresses[0]} -p ${PORTS.resp} SENTINEL GET-MASTER-ADDR-BY-NAME ${group}`, 'ask as clients do'],
    [`redis-cli -h ${master} -p ${PORTS.redis}`, 'talk to the master'],
  ],
  write: ({ addresses, group, timers }) => {
    const monitors = addresses.map((address) => ({ address, port: PORTS.resp }));
    return new Writer({ monitors, group, timers, everyMs: WRITE_EVERY_MS, keyPrefix: KEY });
  },
  countLost: (address, writes) => countLostWrites({ server: { address, port: PORTS.redis }, writes, keyPrefix: KEY }),
  roleObstacle,
};

const postgres: DemoEngine = {
  port: POSTGRES_PORT,
  start: (plan, { quorated }) => startPostgresCluster(plan, quorated),
  tries: ({ addresses }) => [
    [
      `psql 'host=${addresses.join(',')} user=${APP} dbname=${APP} target_session_attrs=read-write'`,
      'talk to the master, wherever it is',
    ],
  ],
  write: ({ addresses, timers }) => {
    const log = { acknowledged: [] as AcknowledgedWrite[], redirects: [] as Redirect[] };
    const stop = new AbortController();
    const onRow = ({ outcome, value, sentMs, server }: WrittenRow): void => {
      if (outcome === 'acknowledged')
        log.acknowledged.push({
          number: value,
          issuedMs: log.acknowledged.at(-1)?.acknowledgedMs ?? sentMs,
          acknowledgedMs: timers.nowMs(),
          server,
        });
      else log.redirects.push({ kind: outcome === 'refused' ? 'READONLY' : 'closed', atMs: timers.nowMs() });
    };
    const servers = addresses.map((host) => ({ host, port: POSTGRES_PORT }));
    void writeRows(
      { servers, key: KEY, everyMs: WRITE_EVERY_MS, patienceMs: 1000, isHostile: false, timers, onRow },
      stop.signal,
    );
    return { log, close: () => stop.abort() };
  },
  countLost: async (address, writes) => {
    const numbers = `'{${writes.map(({ number }) => number).join(',')}}'`;
    return (
      writes.length - Number(await askPostgres(address, `select count(*) from writes where value = any (${numbers})`))
    );
  },
  roleObstacle: async ({ address }) =>
    (await askPostgres(address, 'select pg_is_in_recovery()')) === 't' ? null : `${address} is no standby`,
};

/** The engines that `--engine` may name. */
export const DEMO_ENGINES = { redis, postgres };

function askPostgres(host: string, query: string): Promise<string | null> {
  const session = openSession({
    host,
    port: POSTGRES_PORT,
    user: APP,
    password: '',
    tls: null,
    database: APP,
    name: 'demo',
    settings: null,
  });
  return using(session, async () => firstValue(await session.query(query)));
}
