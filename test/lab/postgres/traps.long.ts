import { spawn } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { expect } from 'chai';
import { isInState, titleOf } from '../../../src/engines/postgres/agent/server/processes.js';
import { IS_RECEIVING } from '../../../src/engines/postgres/sql/facts.js';
import { APP } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { waitFor } from '../../kit/wait-for.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { between } from '../../kit/lab/hosts/cut.js';
import { READERS_BLOCK_REPLAY, signalOne } from '../../kit/lab/postgres/faults.js';
import { tsOn, warningsOn } from '../../kit/lab/hosts/ts-command.js';
import type { PostgresLab, PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { agentLogDuring, expectSound, replaced, usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';
import { firstValue } from '../../../src/engines/postgres/sql/session.js';

const outcomeOf = (commit: Promise<unknown>) => commit.then(() => 'acknowledged').catch(() => 'ended');

describe('PostgreSQL pitfalls', () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  usePostgresLab(
    { lines: ['max_wal_size = 48MB', 'min_wal_size = 32MB', ...READERS_BLOCK_REPLAY] },
    (opened, found) => ([lab, master] = [opened, found]),
  );

  const valueOf = async ({ server }: PostgresLabHost, query: string, database = APP): Promise<string> =>
    firstValue(await server.sql(query, database)) ?? '';
  const timelineOf = (host: PostgresLabHost) =>
    valueOf(host, 'select substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)');
  const isRunning = (host: PostgresLabHost, text: string) => async () =>
    (await valueOf(
      host,
      `select count(*) from pg_stat_activity where query like '%${text}%' and pid <> pg_backend_pid()`,
    )) !== '0';
  const writable = async (host: PostgresLabHost): Promise<void> =>
    waitFor(`${host.name} to accept writes`, async () => (await valueOf(host, 'select pg_is_in_recovery()')) === 'f');

  it('a long-running statement commits nothing after only the postmaster was killed', async () => {
    await lab.startWriters(master, { isHostile: true });
    const busy =
      "do $$ begin while clock_timestamp() < statement_timestamp() + '3 s' loop end loop; insert into public.writes values ('late', 1); end $$";
    const outcome = outcomeOf(master.server.sql(busy, APP));
    await waitFor('the statement', isRunning(master, 'clock_timestamp'));
    const sinceMs = lab.noteLapse(master);
    signalOne(master, 'SIGKILL');
    await replaced(lab, master, sinceMs);
    expect(await outcome).to.equal('ended');
    await expectSound(lab);
  });

  it('the workers of a subscription end with the lease, although they bypass pg_hba.conf', async () => {
    const subscription = "create subscription feed connection 'host=/nowhere' publication p with (connect = false)";
    for (const query of [subscription, 'alter subscription feed enable']) await master.server.sql(query, APP);
    await lab.startWriters(master, { isHostile: false });
    const [postmaster = 0] = master.server.pids();
    const { next } = await replaced(lab, master, lab.cutOff(master));
    // The shutdown may outlast the lease. It is then suspended, or has only its checkpoint left to write.
    const running = master.server.pids().filter((pid) => !isInState(pid, 'stopped'));
    expect(running.map(titleOf).join()).not.to.include('logical replication');
    await waitFor('the end of the shutdown', () => !master.server.pids().includes(postmaster));
    for (const step of ['disable', 'set (slot_name = none)'])
      await next.server.sql(`alter subscription feed ${step}`, APP);
    await next.server.sql('drop subscription feed', APP);
    await expectSound(lab);
  });

  for (const isAgentLockedOut of [false, true]) {
    const condition = isAgentLockedOut ? ', although the agent cannot log in' : '';
    it(`a local session that a smart shutdown leaves open commits nothing after the failover${condition}`, async () => {
      await lab.startWriters(master, { isHostile: false });
      const session = master.server.connect({ database: APP });
      await session.query('select');
      signalOne(master, 'SIGTERM');
      if (isAgentLockedOut)
        await session.query("select pg_terminate_backend(pid) from pg_stat_activity where datname = 'postgres'");
      await replaced(lab, master, lab.cutOff(master));
      const outcome = await outcomeOf(session.query("insert into public.writes values ('late', 1)"));
      expect(outcome).to.equal('ended');
      await waitFor('the end of the shutdown', () => master.server.pids().length === 0);
      await master.server.start(master.inside);
      await expectSound(lab);
    });
  }

  it('a WAL receiver that hangs does not keep its server from being promoted', async () => {
    await lab.startWriters(master, { isHostile: false });
    const sinceMs = lab.noteLapse(master);
    for (const standby of lab.others(master)) signalOne(standby, 'SIGSTOP', /walreceiver/);
    await master.agent.stop(3000);
    master.server.signal('SIGKILL');
    await replaced(lab, master, sinceMs);
    await expectSound(lab);
  });

  it('two standbys that are promoted from the same location get different timelines, and one is rewound', async () => {
    const [first, second] = lab.others(master);
    await lab.awaitSameRows(master);
    // The second standby hears nothing of the first promotion, and the old master stays down.
    await Promise.all([master, second].map(({ agent }) => agent.stop(3000)));
    second.server.signal('SIGKILL');
    await master.server.run(['pg_ctl', 'stop', '-D', master.server.dataDir]);
    await writable(first);
    await first.server.sql("insert into public.writes select 'first', generate_series(1, 50)", APP);
    const ofFirst = await timelineOf(first);
    await first.server.sql('checkpoint');
    await first.agent.stop(3000);
    first.server.signal('SIGKILL');
    await second.agent.restart();
    await lab.shows(second, new RegExp(`${second.address} (?!down|suspect|no agent)`));
    await tsOn(second, 'failover', '--accept-loss', '100000000');
    await writable(second);
    await second.server.sql("insert into public.writes select 'other', generate_series(1, 50)", APP);
    expect(await timelineOf(second)).not.to.equal(ofFirst);
    const output = await agentLogDuring(first, () => lab.repair().then(() => lab.settle()));
    expect(output).to.include('server rewound');
    await lab.awaitSameRows(second);
    expect(await valueOf(first, "select string_agg(distinct client, ',') from public.writes")).to.equal('other');
    expect((await tsOn(first, 'lost', 'list')).stdout).to.include(`${first.address}-5432`);
  });

  /** Returns a standby that was promoted by hand to the timeline of a new master, and that master. */
  async function promoteTwin(): Promise<readonly [PostgresLabHost, PostgresLabHost]> {
    const [twin] = lab.others(master);
    const first = Number.parseInt(await timelineOf(master), 16);
    await twin.agent.stop(3000);
    twin.monitor.kill('SIGSTOP');
    await twin.server.run(['pg_ctl', 'stop', '-D', twin.server.dataDir]);
    expect((await tsOn(master, 'switchover')).code).to.equal(0);
    const next = await lab.master(master);
    await writable(next);
    const wanted = Number.parseInt(await timelineOf(next), 16);
    lab.network.cut(between([twin.number], [master.number, next.number]));
    await twin.server.start(twin.inside);
    for (let number = first + 1; number < wanted; number += 1) {
      const file = join(twin.server.dataDir, 'pg_wal', `${number.toString(16).toUpperCase().padStart(8, '0')}.history`);
      if (!existsSync(file)) writeFileSync(file, '1\t0/1\tx\n');
    }
    await twin.server.sql('select pg_promote()');
    await twin.server.sql("insert into public.writes values ('twin', 1)", APP);
    expect(await timelineOf(twin)).to.equal(await timelineOf(next));
    return [twin, next];
  }

  it('a standby that was manually promoted, and then crashed, does not stream from its old upstream', async () => {
    const [twin, next] = await promoteTwin();
    twin.server.signal('SIGKILL');
    lab.network.cut([]);
    const output = await agentLogDuring(twin, async () => {
      await twin.agent.restart();
      await waitFor(
        'the standby',
        async () => (await valueOf(twin, 'select pg_is_in_recovery()').catch(String)) === 't',
      );
      expect(await valueOf(twin, 'show primary_conninfo')).to.equal('');
      await lab.repair();
      await lab.settle();
    });
    expect(output).to.include('server cloned');
    await lab.awaitSameRows(next);
  });

  it('a standby that was manually promoted to the same timeline is cloned, because pg_rewind would see no difference', async () => {
    const [twin, next] = await promoteTwin();
    expect(await agentLogDuring(twin, () => lab.repair().then(() => lab.settle()))).to.include('server cloned');
    await lab.awaitSameRows(next);
  });

  it('a reader on the successor does not hold up the promotion', async () => {
    await master.server.sql("insert into public.writes select 'old', generate_series(1, 1000)", APP);
    await lab.awaitSameRows(master);
    await lab.startWriters(master, { isHostile: false });
    const reading = 'begin isolation level repeatable read; select count(*) from public.writes; select pg_sleep(60)';
    for (const standby of lab.others(master)) {
      void standby.server.sql(reading, APP).catch(() => undefined);
      await waitFor('the reader', isRunning(standby, 'pg_sleep'));
    }
    await master.server.sql("delete from public.writes where client = 'old'", APP);
    await master.server.sql('vacuum (truncate off) public.writes', APP);
    const waits = "select wait_event from pg_stat_activity where backend_type = 'startup'";
    for (const standby of lab.others(master))
      await waitFor('the conflict', async () => (await valueOf(standby, waits)).includes('Conflict'));
    const sinceMs = lab.noteLapse(master);
    master.server.signal('SIGKILL');
    await replaced(lab, master, sinceMs);
    for (const { server } of lab.others(master))
      await server.sql("select pg_terminate_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'");
    await expectSound(lab);
  });

  it('a standby that is ahead but has no agent passes its rows to the successor', async () => {
    const [behind, ahead] = lab.others(master);
    const count = "select count(*) from public.writes where client = 'fetched'";
    const slot = `select count(*) from pg_replication_slots where slot_name like '%${behind.address.replaceAll('.', '_')}%'`;
    await waitFor('the slot of the successor', async () => (await valueOf(ahead, slot)) === '1');
    await ahead.agent.stop(3000);
    await lab.shows(behind, new RegExp(`${ahead.address} no agent`));
    await behind.server.run(['pg_ctl', 'stop', '-D', behind.server.dataDir]);
    await master.server.sql("insert into public.writes values ('fetched', 1)", APP);
    await waitFor('the row', async () => (await valueOf(ahead, count)) === '1');
    await master.agent.stop(3000);
    master.server.signal('SIGKILL');
    await behind.server.start(behind.inside);
    await writable(behind);
    expect(await valueOf(behind, count)).to.equal('1');
  });

  it('a standby that is ahead of the new master is rewound, and its rows are saved', async () => {
    const [behind, ahead] = lab.others(master);
    await behind.server.run(['pg_ctl', 'stop', '-D', behind.server.dataDir]);
    await master.server.sql("insert into public.writes values ('ahead', 1)", APP);
    await waitFor(
      'the row',
      async () => (await valueOf(ahead, "select count(*) from public.writes where client = 'ahead'")) === '1',
    );
    await Promise.all([master, ahead].map(({ agent }) => agent.stop(3000)));
    for (const { server } of [ahead, master]) server.signal('SIGKILL');
    await behind.server.start(behind.inside);
    await writable(behind);
    expect(await agentLogDuring(ahead, () => lab.repair().then(() => lab.settle()))).to.match(
      /server (rewound|cloned)/,
    );
    await lab.awaitSameRows(behind);
    const { lost } = JSON.parse((await tsOn(ahead, 'lost', 'list', '--json')).stdout);
    const { id } = lost.find(({ server }: { server: string }) => server === ahead.name);
    expect((await tsOn(ahead, 'lost', 'show', id, '--csv', 'writes')).stdout).to.include('ahead,1');
  });

  it('a client that has connected before the fence cannot log in after it', async () => {
    const socket = connect(join(master.server.home, '.s.PGSQL.5432'))
      .on('error', () => undefined)
      .resume();
    const before = master.server.pids().length;
    await waitFor('its process', () => master.server.pids().length >= before);
    for (const { monitor } of lab.others(master)) monitor.kill('SIGKILL');
    await waitFor('its end', () => socket.destroyed);
  });

  it('an error in pg_hba.conf, with which the server would ignore the fence, does not leave two masters', async () => {
    await lab.startWriters(master, { isHostile: true });
    const { hbaFile } = master.server;
    appendFileSync(hbaFile, 'nonsense\n');
    lab.untilRepaired(() => writeFileSync(hbaFile, readFileSync(hbaFile, 'utf8').replace('nonsense\n', '')));
    expect(await warningsOn(master)).to.include('pg_hba.conf has errors');
    await replaced(lab, master, lab.cutOff(master));
    await expectSound(lab);
  });

  it('a transaction that began before the fork is saved in full, with its subtransactions, and deletions are counted', async () => {
    await master.server.sql(
      "create table public.odd (id int primary key, note text, twice int generated always as (2 * id) stored); insert into public.odd values (1, 'gone'), (2, 'old')",
      APP,
    );
    const script = [
      "begin; insert into public.odd values (3, e'a,\"b\"\\n''c\\\\'); select pg_switch_wal();",
      "savepoint s; insert into public.odd values (4, null); savepoint t; insert into public.odd values (5, 'undone'); rollback to t; update public.odd set note = '' where id = 2; delete from public.odd where id = 1; commit;",
    ];
    const { uid, gid } = master.server.owner;
    const psql = spawn('psql', ['-qX', '-h', master.server.home, APP], {
      uid,
      gid,
      cwd: '/',
      stdio: ['pipe', 'ignore', 'inherit'],
    });
    psql.stdin.write(`${script[0]}\n`);
    await waitFor('the transaction', isRunning(master, 'pg_switch_wal'));
    await waitFor(
      'the standbys',
      async () =>
        (await valueOf(
          master,
          'select count(*) from pg_stat_replication where flush_lsn = pg_current_wal_flush_lsn()',
        )) === '2',
    );
    lab.cutOff(master);
    psql.stdin.end(`${script[1]}\n`);
    await lab.shows(lab.others(master)[0], new RegExp(`master (?!${master.address})\\d`));
    await lab.repair();
    await lab.settle();
    const [{ id, tables }] = JSON.parse((await tsOn(master, 'lost', 'list', '--json')).stdout).lost;
    expect(tables[0]).to.include({ table: 'public.odd', rows: 3, deleted: 1 });
    expect((await tsOn(master, 'lost', 'show', id, '--csv', 'odd')).stdout).to.equal(
      'id,note\n3,"a,""b""\n\'c\\"\n4,\n2,""\n',
    );
  });

  it('a switchover lets a transaction finish, and is rolled back for one that does not', async () => {
    const writing = (seconds: number) =>
      master.server.sql(
        `begin; insert into public.writes values ('slow', ${seconds}); select pg_sleep(${seconds}); commit`,
        APP,
      );
    const endless = writing(8);
    await waitFor('the transaction', isRunning(master, 'pg_sleep'));
    const refused = await tsOn(master, 'switchover');
    expect(refused.stderr).to.match(/has a long-running transaction \(process \d+ of user postgres\)/);
    await endless;
    await lab.settle();
    const short = writing(2);
    await waitFor('the transaction', isRunning(master, 'pg_sleep'));
    expect((await tsOn(master, 'switchover')).code).to.equal(0);
    await short;
    expect(await valueOf(await lab.settle(), "select count(*) from public.writes where client = 'slow'")).to.equal('2');
  });

  it('a standby whose WAL is gone on the master is cloned, and its slot has not filled the disk', async () => {
    const [away] = lab.others(master);
    await away.server.run(['pg_ctl', 'stop', '-D', away.server.dataDir]);
    for (let files = 0; files < 18; files += 1)
      await master.server.sql(`insert into public.writes values ('wal', ${files}); select pg_switch_wal()`, APP);
    await master.server.sql('checkpoint');
    const output = await agentLogDuring(away, async () => {
      away.agent.kill('SIGSTOP');
      await away.server.start(away.inside);
      // It asks the master for WAL once a second, and none of these attempts may count as streaming.
      await away.server.sql(`do $$ begin while clock_timestamp() < now() + interval '2.5 s' loop
        assert not exists (select from pg_stat_wal_receiver where ${IS_RECEIVING}), 'streaming'; end loop; end $$`);
      away.agent.kill('SIGCONT');
      await lab.settle();
    });
    expect(output).to.include('no longer has the required WAL');
    await lab.awaitSameRows(master);
  });

  it('a standby follows a master with a higher max_connections', async () => {
    await master.server.sql('alter system set max_connections = 120');
    await Promise.all(lab.others(master).map(({ monitor }) => monitor.stop(3000)));
    await master.server.run(
      ['pg_ctl', 'restart', '-s', '-D', master.server.dataDir, '-l', master.server.logFile],
      master.inside,
    );
    const sinceMs = sharedNowMs();
    await lab.repair();
    await lab.startWriters(await lab.settle(), { isHostile: false });
    await lab.writers.acknowledged('following', ({ endedMs }) => endedMs > sinceMs);
    await expectSound(lab);
  });
});
