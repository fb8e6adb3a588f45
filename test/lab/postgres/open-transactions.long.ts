import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { APP } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { pause, systemTimers } from '../../../src/platform/timers.js';
import { waitFor } from '../../kit/wait-for.js';
import { runTool } from '../../kit/lab/hosts/system-tool.js';
import { READERS_BLOCK_REPLAY, awaitFork } from '../../kit/lab/postgres/faults.js';
import { succeedOn, tsOn } from '../../kit/lab/hosts/ts-command.js';
import type { PostgresLab, PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { agentLogDuring, expectSound, replaced, usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';

const SUBTRANSACTIONS = `do $$ begin for i in 1..100 loop
  begin insert into public.writes values ('open', i); exception when others then null; end; end loop; end $$`;
const READING = 'select count(*) from public.other';

/** Runs a statement in a transaction that stays open until its session is ended. */
async function leaveOpen({ server }: PostgresLabHost, statement: string): Promise<void> {
  const session = server.connect({ database: APP });
  await session.query(`begin; ${statement}`);
}

describe('a long transaction', () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  usePostgresLab(
    { lines: READERS_BLOCK_REPLAY, group: { reboot_after: '10s' }, postgres: { acknowledgements: 1 } },
    (opened, found) => ([lab, master] = [opened, found]),
  );
  beforeEach(async () => {
    await master.server.sql('drop table if exists public.other; create table public.other (id int)', APP);
    await lab.startWriters(master, { isHostile: false });
  });

  /** After this no server admits sessions after a crash, unless it gets more WAL. */
  async function overflowSnapshots(): Promise<void> {
    await leaveOpen(master, SUBTRANSACTIONS);
    await master.server.sql('checkpoint');
    await master.server.sql('insert into public.other values (1)', APP);
    for (const { server } of lab.others(master)) {
      await waitFor('the replay', async () => (await server.sql('table public.other', APP)).length > 0);
      await server.sql('checkpoint');
    }
  }

  /** Commits a row that no standby gets, runs more statements, and kills the server. @returns the ID of the copy */
  async function loseRow(after: () => Promise<unknown>): Promise<string> {
    await lab.writers.stop();
    const senders = await master.server.sql("select pid from pg_stat_replication where state = 'streaming'");
    for (const { pid } of senders) process.kill(Number(pid), 'SIGSTOP');
    await master.server.sql('insert into public.other values (4711)', APP);
    await after();
    master.server.signal('SIGKILL');
    await lab.shows(master, new RegExp(`master (?!${master.address})\\d`));
    await lab.settle();
    const [{ id }] = JSON.parse((await tsOn(master, 'lost', 'list', '--json')).stdout).lost;
    return id;
  }

  /** Decides which standby has more WAL when the master crashes. Under load it could be either. */
  async function putAhead(ahead: PostgresLabHost, behind: PostgresLabHost): Promise<void> {
    const senders = await master.server.sql(
      `select pid from pg_stat_replication where state = 'streaming' and client_addr = '${behind.address}'`,
    );
    expect(senders).to.have.length(1);
    for (const { pid } of senders) process.kill(Number(pid), 'SIGSTOP');
    await master.server.sql('insert into public.other values (2)', APP);
    await waitFor('the replay', async () => (await ahead.server.sql('table public.other', APP)).length > 1);
  }

  async function failOverWithout(stuck: PostgresLabHost, successor: PostgresLabHost): Promise<void> {
    await lab.crash(master);
    stuck.server.signal('SIGKILL');
    await lab.shows(successor, /--accept-loss 1/);
    await succeedOn(successor, 'failover', '--accept-loss', '1');
  }

  async function holdUpReplay(): Promise<void> {
    await master.server.sql('insert into public.other values (1)', APP);
    for (const standby of lab.others(master))
      await waitFor('the table', () => leaveOpen(standby, READING).then(() => true));
    await master.server.sql('truncate public.other', APP);
  }

  it('with many subtransactions does not keep the old master from coming back', async () => {
    await overflowSnapshots();
    master.server.signal('SIGKILL');
    expect(await agentLogDuring(master, () => expectSound(lab))).to.include('transactions left open by a crash');
  });

  it('with many subtransactions is aborted later if that fails, with increasing backoff', async () => {
    await overflowSnapshots();
    const failures = (): number =>
      readFileSync(join(master.dir, 'agent.log'), 'utf8').split('restart preparation failed').length - 1;
    // A standby ignores this file. Any other start fails without a `restore_command`.
    const obstacle = join(master.server.dataDir, 'recovery.signal');
    writeFileSync(obstacle, '');
    master.server.signal('SIGKILL');
    await waitFor('the second failure', () => failures() >= 2);
    await pause(systemTimers, 5000);
    expect(failures()).to.equal(2);
    rmSync(obstacle);
    await expectSound(lab);
  });

  it('with many subtransactions does not leave the group without a master when all servers crash', async () => {
    await overflowSnapshots();
    for (const { server } of lab.hosts) server.signal('SIGKILL');
    await lab.shows(master, /down/);
    await expectSound(lab);
  });

  it('with many subtransactions does not leave the group without a master when the successor crashes immediately', async () => {
    await overflowSnapshots();
    master.server.signal('SIGKILL');
    const next = await awaitFork(lab.others(master));
    next.server.signal('SIGKILL');
    await lab.shows(next, new RegExp(`${next.address} down`));
    await expectSound(lab);
  });

  it('with many subtransactions does not keep a restarted standby from following a new master', async () => {
    await overflowSnapshots();
    const [stuck, other] = lab.others(master);
    await putAhead(other, stuck);
    const output = await agentLogDuring(stuck, async () => {
      await failOverWithout(stuck, other);
      await lab.shows(other, new RegExp(`master ${other.address};.* ${stuck.address} ok`));
    });
    expect(output).to.include('switching to the current master');
    await expectSound(lab);
  });

  it('with many subtransactions keeps a restarted standby that is ahead of the new master down until ts reinit', async () => {
    await overflowSnapshots();
    await lab.writers.stop();
    const [stuck, other] = lab.others(master);
    await putAhead(stuck, other);
    const serverLog = (): string => readFileSync(stuck.server.logFile, 'utf8');
    const { length } = serverLog();
    await failOverWithout(stuck, other);
    await waitFor('the refusal to follow', () => serverLog().includes('forked off', length));
    await lab.shows(other, new RegExp(`${stuck.address} down \\(loading\\)`));
    await succeedOn(other, 'reinit', stuck.address, '--yes');
    await lab.shows(other, new RegExp(`master ${other.address};.* ${stuck.address} ok`));
    await expectSound(lab);
  });

  it('with many subtransactions does not make a master that is back from a snapshot write WAL of its own', async () => {
    const { dataDir } = master.server;
    await overflowSnapshots();
    await lab.writers.stop();
    runTool('cp', ['-a', dataDir, `${dataDir}.snapshot`]);
    await master.server.sql('insert into public.other select generate_series(1, 1000)', APP);
    await lab.crash(master);
    await lab.shows(lab.others(master)[0], new RegExp(`master (?!${master.address})\\d`));
    rmSync(dataDir, { recursive: true });
    renameSync(`${dataDir}.snapshot`, dataDir);
    expect(await agentLogDuring(master, () => expectSound(lab))).to.include('switching to the current master');
  });

  it('that locks a table does not keep its lost rows from being saved', async () => {
    const id = await loseRow(async () => {
      await leaveOpen(master, 'alter table public.other add column more int');
      await master.server.sql('checkpoint');
    });
    expect((await tsOn(master, 'lost', 'show', id, '--csv', 'other')).stdout).to.equal('id\n4711\n');
  });

  it('that rewrites a table makes its lost rows unreadable, and the operator is warned', async () => {
    const id = await loseRow(() => master.server.sql('vacuum full public.other', APP));
    expect((await tsOn(master, 'lost', 'show', id)).stdout).to.include('dropped or rewritten');
  });

  it('on the other standby does not hold up the synchronous commits of the new master', async () => {
    await holdUpReplay();
    const sinceMs = lab.noteLapse(master);
    await lab.crash(master);
    await replaced(lab, master, sinceMs);
    await expectSound(lab);
  });

  it('on the successor, which has much WAL to replay, aborts a switchover before a client notices it', async () => {
    await holdUpReplay();
    await master.server.sql("select pg_logical_emit_message(true, 'much', repeat('x', 50000000))");
    const session = master.server.connect({ database: APP });
    // Until the standbys have received it all, the switchover is refused because of their lag.
    await waitFor('the refusal', async () => (await tsOn(master, 'switchover')).stderr.includes('did not catch up'));
    await session.query('insert into public.other values (2)').finally(() => session.close());
    for (const { server } of lab.others(master))
      await server.sql("select pg_terminate_backend(pid) from pg_stat_activity where state = 'idle in transaction'");
    await expectSound(lab);
  });
});
