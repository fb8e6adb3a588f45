import { appendFileSync, mkdirSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { firstValue } from '../../../src/engines/postgres/sql/session.js';
import { APP, findPostgres } from '../../../tools/local-hosts/postgres/postgres-host.js';
import type { ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { between } from '../../kit/lab/hosts/cut.js';
import { startOn } from '../../kit/lab/hosts/lab-host.js';
import { tsOn, warningsOn } from '../../kit/lab/hosts/ts-command.js';
import {
  CLIENT_HOST,
  type Files,
  type PostgresLab,
  type PostgresLabHost,
} from '../../kit/lab/postgres/postgres-lab.js';
import { expectSound, replaced, usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';
import { RECENT_POSTGRES, requireRecentPostgres } from '../../kit/servers/conda-forge.js';
import { waitFor } from '../../kit/wait-for.js';

async function allowReplication(hosts: readonly Files[]): Promise<void> {
  for (const { server } of hosts) appendFileSync(server.hbaFile, `host replication ${APP} all trust\n`);
  await hosts[0]?.server.sql(`alter role ${APP} replication`);
}

/** Runs until the test ends. It connects to `host`, or to whichever is the master. */
async function startConsumer(
  lab: PostgresLab,
  [command = '', ...args]: readonly string[],
  host?: Files,
): Promise<ProcessHandle> {
  const hosts = host?.address ?? `${lab.hosts.map(({ address }) => address).join()} target_session_attrs=read-write`;
  const source = `host=${hosts} user=${APP} dbname=${APP} connect_timeout=2 tcp_user_timeout=2000`;
  const files = { cwd: lab.dir, logFile: join(lab.dir, 'consumer.log') };
  const launch = { name: 'consumer', command, args: [...args, '--status-interval=1', '-d', source], ...files };
  const consumer = await startOn(lab.network, CLIENT_HOST, launch);
  lab.untilRepaired(() => consumer.stop(1000));
  return consumer;
}

/** Waits until each of these servers has `count` slots that meet an SQL condition. */
async function haveSlots(hosts: readonly Files[], condition: string, count = 1): Promise<void> {
  const query = `select from pg_replication_slots where not temporary and ${condition}`;
  for (const { name, server } of hosts)
    await waitFor(
      `${count} slots on ${name} with ${condition}`,
      async () => (await server.sql(query)).length === count,
      90_000,
    );
}

describe('a physical replication slot of another program', () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  usePostgresLab({ prepare: allowReplication }, (opened, found) => ([lab, master] = [opened, found]));

  const create = ({ server }: Files, slot: string) =>
    server.sql(`select pg_create_physical_replication_slot('${slot}', true)`);
  const endSegment = async ({ server }: Files) =>
    (
      await server.sql(
        "select pg_create_restore_point('test'); select lsn, pg_walfile_name(lsn) as file from pg_switch_wal() as lsn",
      )
    )[0] ?? {};

  function receive(slot: string, host?: Files): Promise<ProcessHandle> {
    mkdirSync(join(lab.dir, slot), { recursive: true });
    const program = join(process.env['POSTGRES_BIN'] ?? findPostgres(), 'pg_receivewal');
    return startConsumer(lab, [program, '--synchronous', '--slot', slot, '-D', slot], host);
  }

  it('lets pg_receivewal resume on the new master, and is dropped everywhere with the original', async () => {
    await create(master, 'barman');
    const first = await receive('barman');
    await haveSlots(lab.hosts, `slot_name = 'barman' and restart_lsn >= '${(await endSegment(master))['lsn']}'`);
    await first.stop(1000);
    const missed = await endSegment(master);
    expect((await tsOn(master, 'switchover', '--dry-run')).stdout).not.to.include('barman');
    await lab.startWriters(master, { isHostile: false });
    const { next } = await replaced(lab, master, lab.cutOff(master));
    await haveSlots([next], `slot_name = 'barman' and restart_lsn < '${missed['lsn']}'`);
    await receive('barman');
    const files = [missed, await endSegment(next)].map(({ file }) => file ?? '');
    await waitFor('the WAL', () => files.every((file) => readdirSync(join(lab.dir, 'barman')).includes(file)));
    await expectSound(lab);
    await haveSlots(lab.hosts, "slot_name = 'barman' and not active");
    await next.server.sql("select pg_drop_replication_slot('barman')");
    await haveSlots(lab.hosts, "slot_name = 'barman'", 0);
  });

  it('retains no WAL on the new master if its consumer stays with the former one', async () => {
    await create(master, 'fixed');
    await receive('fixed', master);
    await haveSlots(lab.hosts, "slot_name = 'fixed'");
    expect(await tsOn(master, 'switchover')).to.include({ code: 0 });
    const { lsn } = await endSegment(await lab.settle());
    await haveSlots(lab.hosts, `slot_name = 'fixed' and restart_lsn >= '${lsn}'`);
  });

  it('is not copied while a standby of the group uses it', async () => {
    const [standby] = lab.others(master);
    await create(master, 'repmgr');
    for (const query of ["alter system set primary_slot_name = 'repmgr'", 'select pg_reload_conf()'])
      await standby.server.sql(query);
    await haveSlots([master], "slot_name = 'repmgr' and active");
    await create(master, 'witness');
    await haveSlots(lab.hosts, "slot_name = 'witness'");
    await haveSlots(lab.others(master), "slot_name = 'repmgr'", 0);
  });

  it('stays where it was created, also after a release, which removes the copies', async () => {
    const [standby] = lab.others(master);
    await create(standby, 'cascade');
    await create(master, 'original');
    await haveSlots(lab.hosts, "slot_name = 'original'");
    expect(await tsOn(master, 'release', '--yes')).to.include({ code: 0 });
    await haveSlots(lab.others(master), "slot_name = 'original'", 0);
    await haveSlots([master], "slot_name = 'original'");
    await haveSlots([standby], "slot_name = 'cascade'");
  });
});

describe('a logical failover slot on PostgreSQL 18, which needs micromamba', () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  before(function () {
    return requireRecentPostgres(this);
  });
  usePostgresLab(
    { binDir: RECENT_POSTGRES, lines: ['wal_level = logical'], prepare: allowReplication },
    (opened, found) => ([lab, master] = [opened, found]),
  );

  const options = ['--start', '--slot=feed', '--fsync-interval=1', '-f', 'changes'];
  const consume = () => startConsumer(lab, [join(RECENT_POSTGRES, 'pg_recvlogical'), ...options]);
  const isSynchronized = (from: Files) => haveSlots(lab.others(from), 'synced and invalidation_reason is null');

  it('gives pg_recvlogical every surviving row and no lost one, across a switchover and a partition', async () => {
    await master.server.sql(
      "select pg_create_logical_replication_slot('feed', 'test_decoding', failover => true)",
      APP,
    );
    await consume();
    await lab.writers.start('following', { on: CLIENT_HOST, servers: lab.servers, everyMs: 20 });
    await isSynchronized(master);
    const sinceMs = sharedNowMs();
    expect(await tsOn(master, 'switchover')).to.include({ code: 0 });
    const { next: second } = await replaced(lab, master, sinceMs);
    await isSynchronized(second);
    await haveSlots([second], 'failover and active');
    // The writer and the consumer still reach the master, which commits rows that no standby gets.
    const cutMs = lab.noteLapse(second);
    lab.network.cut(between([second.number], [1, 2, 3]));
    const { next: last } = await replaced(lab, second, cutMs);
    await lab.writers.stop();
    const rows = (await last.server.sql('select value from public.writes order by 1', APP)).map(({ value }) => value);
    await waitFor('all changes', () => {
      const decoded = readFileSync(join(lab.dir, 'changes'), 'utf8').match(/(?<=value\[bigint\]:)\d+/g);
      expect([...new Set(decoded)]).to.deep.equal(rows);
      return true;
    });
    expect((await expectSound(lab)).lost).to.have.length.above(0);
  });

  it('is recommended in place of a plain logical slot, which a switchover would leave behind', async () => {
    await master.server.sql("select pg_create_logical_replication_slot('plain', 'test_decoding')", APP);
    const preview = (await tsOn(master, 'switchover', '--dry-run')).stdout;
    const warnings = await warningsOn(master);
    await master.server.sql("select pg_drop_replication_slot('plain')", APP);
    expect(preview).to.match(/has no usable copy of these replication slots.*plain\./);
    expect(warnings).to.include('has logical slots that a failover would lose: plain');
  });

  it('is still synchronized after a release', async () => {
    await consume();
    await lab.writers.start('following', { on: CLIENT_HOST, servers: lab.servers, everyMs: 20 });
    await isSynchronized(master);
    expect(await tsOn(master, 'release', '--yes')).to.include({ code: 0 });
    const lsn = firstValue(await master.server.sql('select pg_current_wal_lsn()'));
    await haveSlots(lab.hosts, `confirmed_flush_lsn > '${lsn}'`);
  });
});
