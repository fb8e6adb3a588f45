// Everything that differs between the Redis demo and the PostgreSQL demo.

import { using } from '../../src/engines/postgres/host/connect.js';
import { firstValue, openSession } from '../../src/engines/postgres/sql/session.js';
import { startCluster, type Cluster, type ClusterPlan } from '../local-hosts/cluster.js';
import { PORTS } from '../local-hosts/free-ports.js';
import { startPostgresCluster } from '../local-hosts/postgres/postgres-cluster.js';
import { APP, POSTGRES_PORT } from '../local-hosts/postgres/postgres-host.js';
import { writeRows, type WrittenRow } from '../local-hosts/postgres/row-writer.js';
import { findProgram } from '../local-hosts/programs.js';
import { roleObstacle } from '../local-hosts/redis-process.js';
import { countLostWrites, Writer } from '../local-hosts/writer/writer.js';
import type { AcknowledgedWrite, Redirect, WriteLog } from '../local-hosts/writer/write-log.js';
import type { Timers } from '../../src/platform/timers.js';

export interface DemoEngine {
  readonly port: number;
  start(plan: ClusterPlan, programs: { readonly quorated: string; readonly path: string }): Promise<Cluster>;
  /** Suggested client commands, each with a description. */
  examples(given: {
    readonly addresses: readonly string[];
    readonly master: string;
    readonly group: string;
  }): readonly (readonly [string, string])[];
  /** Starts a client that writes to the master continuously. */
  write(given: { readonly addresses: readonly string[]; readonly group: string; readonly timers: Timers }): DemoWriter;
  /** Counts the writes that are missing on the server at `address`. */
  countLost(address: string, writes: readonly AcknowledgedWrite[]): Promise<number>;
  /** Why the server is not replicating from the master, according to the server itself; null if it is. */
  roleObstacle(given: { address: string; master: string }): Promise<string | null>;
}

export interface DemoWriter {
  readonly log: WriteLog;
  close(): void;
}

export const DEMO_GROUP = 'telemetry';

const KEY = 'tour:';
const WRITE_EVERY_MS = 5;

const redis: DemoEngine = {
  port: PORTS.redis,
  start: (plan, { path }) => {
    findProgram({ name: 'redis-server', path });
    return startCluster(plan);
  },
  examples: ({ addresses, master, group }) => [
    [
      `redis-cli -h ${addresses[0]} -p ${PORTS.resp} SENTINEL GET-MASTER-ADDR-BY-NAME ${group}`,
      'look up the master as a Sentinel client does',
    ],
    [`redis-cli -h ${master} -p ${PORTS.redis}`, 'connect to the master'],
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
  examples: ({ addresses }) => [
    [
      `psql 'host=${addresses.join(',')} user=${APP} dbname=${APP} target_session_attrs=read-write'`,
      'connect to whichever server is the master',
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
      { servers, key: KEY, everyMs: WRITE_EVERY_MS, timeoutMs: 1000, isHostile: false, timers, onRow },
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
    (await askPostgres(address, 'select pg_is_in_recovery()')) === 't' ? null : `${address} is not a standby`,
};

/** By the value of `--engine`. */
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
