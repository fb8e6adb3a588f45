import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { findPostgres, PostgresHost, POSTGRES_PORT } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { writeRows } from '../../../tools/local-hosts/postgres/row-writer.js';
import type { ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import { Fleet } from '../../kit/fleet/fleet.js';
import { ROOT } from '../../kit/source/source-tree.js';
import { waitFor } from '../../kit/wait-for.js';

const WAIT_MS = 60_000;

describe('ts release, for PostgreSQL with synchronous replication', function () {
  this.timeout(180_000);
  let fleet: Fleet;
  let [master, standby]: PostgresHost[] = [];
  const agents: ProcessHandle[] = [];
  const valueOn = async (host: PostgresHost | undefined, sql: string) =>
    Object.values((await host?.sql(sql))?.[0] ?? {})[0];

  before(async () => {
    fleet = new Fleet();
    const servers = fleet.addresses.slice(0, 2);
    const hosts = servers.map((address, place) => {
      const lines = [`listen_addresses = '${address}'`, 'wal_log_hints = on', 'max_wal_senders = 15', 'fsync = off'];
      return new PostgresHost({ dir: fleet.home(place + 1), binDir: findPostgres(), lines });
    });
    [master, standby] = hosts;
    await master?.create();
    await master?.sql("alter system set wal_receiver_timeout = '45s'");
    const keysOf = (n: number) => hosts[(n - 1) % 2]?.groupKeys({ acknowledgements: 1 });
    await fleet.startMonitors((n) => [{ ...keysOf(n), name: 'orders', servers }]);
    for (const n of [1, 2])
      agents.push(await fleet.start(n, 'agent', [join(ROOT, 'bin/quorate-postgres'), '--config', fleet.configFile(n)]));
    await fleet.settle('orders', 90_000);
  });
  afterEach(function () {
    fleet?.explain(this.currentTest);
  });
  after(async () => {
    await fleet.stop();
    for (const host of [master, standby]) host?.signal('SIGQUIT');
    await waitFor('the exit of the servers', () => [master, standby].every((host) => host?.pids().length === 0));
    await fleet.close();
  });

  it('fails no write', async () => {
    expect(await valueOn(master, 'show synchronous_standby_names')).to.include('ANY 1');
    const outcomes: string[] = [];
    const control = new AbortController();
    const servers = [{ host: fleet.address(1), port: POSTGRES_PORT }];
    const plan = { servers, key: 'release', everyMs: 20, timeoutMs: null, isHostile: false, timers };
    const writing = writeRows({ ...plan, onRow: ({ outcome }) => outcomes.push(outcome) }, control.signal);
    try {
      await waitFor('a first write', () => outcomes.length > 0);
      expect(await fleet.order(3, 'release', '--yes')).to.include('Replication becomes asynchronous.');
      const count = outcomes.length;
      await waitFor('more writes', () => outcomes.length > count + 10);
    } finally {
      control.abort();
      await writing;
    }
    expect(new Set(outcomes)).to.deep.equal(new Set(['acknowledged']));
  });

  it('leaves plain replication after a restart of the agents, the monitors and the servers', async () => {
    for (const program of [...agents, ...fleet.monitors.values()]) {
      await program.stop(3000);
      await program.restart();
    }
    await waitFor('the monitors', async () => (await fleet.ts(1, 'release')).code === 0, WAIT_MS);
    for (const host of [master, standby]) {
      await host?.run(['pg_ctl', 'stop', '-s', '-D', host.dataDir]);
      await host?.start();
    }
    await master?.sql('create table public.restarted ()');
    const isReplicated = async () => (await valueOn(standby, "select to_regclass('public.restarted')")) !== null;
    await waitFor('replication', isReplicated, WAIT_MS);
    expect(existsSync(join(master?.dataDir ?? '', 'standby.signal'))).to.equal(false);
  });

  it("leaves no slot and no fence, and the operator's settings", async () => {
    for (const host of [master, standby]) {
      expect(await host?.sql('select from pg_replication_slots')).to.deep.equal([]);
      expect(readFileSync(host?.hbaFile ?? '', 'utf8')).not.to.match(/reject|fence/);
      const names = ['synchronous_standby_names', 'primary_slot_name', 'restart_after_crash', 'max_slot_wal_keep_size'];
      const values = await Promise.all(names.map((name) => valueOn(host, `show ${name}`)));
      expect(values).to.deep.equal(['', '', 'on', '-1']);
    }
    expect(await valueOn(master, 'show wal_receiver_timeout')).to.equal('45s');
  });

  it('lets the group be added again', async () => {
    await waitFor('the addition', async () => (await fleet.ts(1, 'add', 'group', 'orders')).code === 0, WAIT_MS);
    expect(await fleet.settle('orders', 90_000)).to.equal(1);
  });
});
