import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { firstValue } from '../../../src/engines/postgres/sql/session.js';
import type { PostgresHost } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { explainFailures, Fleet } from '../../kit/fleet/fleet.js';
import { waitFor } from '../../kit/wait-for.js';
import { PostgresPair } from '../../kit/fleet/postgres-pair.js';

const WAIT_MS = 60_000;

describe('ts release, for PostgreSQL with synchronous replication', () => {
  let fleet: Fleet;
  let pair: PostgresPair;
  let master: PostgresHost;
  let standby: PostgresHost;
  const valueOn = async (host: PostgresHost, sql: string) => firstValue(await host.sql(sql));

  before(async () => {
    pair = new PostgresPair((fleet = new Fleet()), ['wal_log_hints = on', 'max_wal_senders = 15', 'fsync = off']);
    [master, standby] = pair.hosts;
    await master.create();
    await master.sql("alter system set wal_receiver_timeout = '45s'");
    await pair.supervise((host) => host.groupKeys({ acknowledgements: 1 }));
  });
  explainFailures(() => fleet);
  after(() => pair.close());

  it('fails no write', async () => {
    expect(await valueOn(master, 'show synchronous_standby_names')).to.include('ANY 1');
    await pair.expectNoFailedWrite(async () => {
      expect(await fleet.order(3, 'release', '--yes')).to.include('Replication becomes asynchronous.');
    });
  });

  it('leaves plain replication after a restart of the agents, the monitors and the servers', async () => {
    for (const program of [...pair.agents, ...fleet.monitors.values()]) {
      await program.stop(3000);
      await program.restart();
    }
    await waitFor('the monitors', async () => (await fleet.ts(1, 'release')).code === 0, WAIT_MS);
    for (const host of pair.hosts) {
      await host.run(['pg_ctl', 'stop', '-s', '-D', host.dataDir]);
      await host.start();
    }
    await master.sql('create table public.restarted ()');
    const isReplicated = async () => (await valueOn(standby, "select to_regclass('public.restarted')")) !== null;
    await waitFor('replication', isReplicated, WAIT_MS);
    expect(existsSync(join(master.dataDir, 'standby.signal'))).to.equal(false);
  });

  it("leaves no slot and no fence, and the operator's settings", async () => {
    for (const host of pair.hosts) {
      expect(await host.sql('select from pg_replication_slots')).to.deep.equal([]);
      expect(readFileSync(host.hbaFile, 'utf8')).not.to.match(/reject|fence/);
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
