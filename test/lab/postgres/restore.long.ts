import { spawn } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import type { SubmissionDocument } from '../../../src/api/operation.js';
import { firstValue } from '../../../src/engines/postgres/sql/session.js';
import { APP } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { succeedOn, tsCommand, tsOn } from '../../kit/lab/hosts/ts-command.js';
import type { Files } from '../../kit/lab/postgres/host-files.js';
import { ROWS, addRow, rowsIn } from '../../kit/lab/postgres/numbered-rows.js';
import { Repository, archiveAll, pgbackrest } from '../../kit/lab/postgres/pgbackrest.js';
import { type PostgresLab, openPostgresLab, type PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { agentLogDuring, usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';
import { runCommand } from '../../kit/run-command.js';
import { waitFor } from '../../kit/wait-for.js';

const ARCHIVING = { lines: ['archive_mode = on'] };

describe('restores of PostgreSQL', () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  let repository: Repository;
  usePostgresLab(
    {
      ...ARCHIVING,
      pgbackrest: { clone: true },
      group: { backup: { keep: 2 } },
      prepare: async (hosts) => void (repository = await Repository.create(hosts)),
    },
    (opened, found) => ([lab, master] = [opened, found]),
  );
  let backup: string;
  beforeEach(async () => {
    await master.server.sql('truncate public.writes', APP);
    backup = /^Backup (\S+)/.exec(await succeedOn(master, 'backup'))?.[1] ?? '';
  });

  it('are refused outside the archive and from a damaged backup, while writes continue', async () => {
    const refusal = async (...args: string[]) => (await tsOn(master, 'restore', '--yes', ...args)).stderr;
    const { version } = await lab.table(master);
    repository.setAvailable(false);
    expect(await refusal('--time', await addRow(master, 1))).to.contain('the archive ends, or has a gap');
    repository.setAvailable(true);
    await archiveAll(master.server);
    expect(await refusal('--time', '2001-01-01T00:00Z')).to.contain('has no backup from before');
    truncateSync(join(repository.path, 'backup/main', backup, 'bundle/1'), 1000);
    expect(await refusal(backup)).to.match(/ERROR[^]*Nothing was changed/);
    expect(await tsOn(master, 'backup', 'verify')).to.include({ code: 1 });
    expect((await tsOn(master, 'status')).stdout).to.contain(`The verification of backup ${backup}`);
    expect(await lab.table(master)).to.include({ version });
    expect(await rowsIn(lab)).to.equal('1');
  });

  for (const rows of ['1', null])
    it(`undo a DROP DATABASE, with ${rows === null ? 'no' : 'a'} commit since the backup`, async () => {
      await master.server.sql('create database shop');
      await succeedOn(master, 'backup');
      if (rows !== null) await addRow(master, 1);
      const time = firstValue(await master.server.sql('select clock_timestamp() from pg_sleep(1)')) ?? '';
      await master.server.sql('drop database shop');
      const said = await succeedOn(master, 'restore', '--time', time, '--yes');
      expect(said).not.to.contain('Unusable');
      expect(said.match(/The former data of/g), 'the standbys keep no copy').to.have.length(1);
      expect(await rowsIn(lab)).to.equal(rows);
      expect(firstValue(await master.server.sql('select current_database()', 'shop'))).to.equal('shop');
      await master.server.sql('drop database shop with (force)');
    });

  it('continue after the loss of ts and a power cut of the master', async () => {
    const time = await addRow(master, 1);
    await addRow(master, 2);
    const [program, ...args] = tsCommand(master, ['restore', '--time', time, '--yes']);
    const first = spawn(program, args, { stdio: 'ignore' });
    await lab.shows(master, /loads the data/, 60_000).finally(() => first.kill('SIGKILL'));
    await lab.crash(master);
    await lab.repair();
    await succeedOn(lab.others(master)[0], 'operation', 'show', '--follow');
    expect(await rowsIn(lab)).to.equal('1');
  });

  it('reach a host that was down meanwhile', async () => {
    await addRow(master, 1);
    await lab.awaitSameRows(master);
    await lab.crash(lab.others(master)[0]);
    expect(await succeedOn(master, 'restore', backup, '--yes')).to.contain('may still have the former data');
    await lab.repair();
    expect(await rowsIn(lab)).to.equal(null);
  });

  it('can be undone on a database without writes, to the moment before', async () => {
    const time = await addRow(master, 1);
    await succeedOn(master, 'restore', backup, '--yes');
    expect(await rowsIn(lab)).to.equal(null);
    await succeedOn(master, 'restore', '--time', time, '--yes');
    expect(await rowsIn(lab)).to.equal('1');
  });

  it('replay prepared transactions that the settings of the backup do not allow', async () => {
    await succeedOn(master, 'config', 'set', 'postgres.parameters.max_prepared_transactions', '5');
    await succeedOn(master, 'restart');
    const now = await lab.settle();
    await now.server.sql("begin; insert into public.writes values ('test', 1); prepare transaction 'one'", APP);
    await now.server.sql("commit prepared 'one'", APP);
    await succeedOn(now, 'restore', '--time', await addRow(now, 2), '--yes');
    expect(await rowsIn(lab)).to.equal('1 2');
  });

  /** Adds the rows 1 and 2, and then puts the master back to the first. */
  async function restoreByHand(archiveMode: 'preserve' | 'off'): Promise<void> {
    const { server, agent, inside, address } = master;
    const time = await addRow(master, 1);
    await addRow(master, 2);
    await agent.stop(3000);
    await server.run(['pg_ctl', 'stop', '-s', '-D', server.dataDir]);
    await waitFor('a failover', async () => (await lab.master(master)) !== master);
    await archiveOnceUp(await lab.master(master));
    const target = ['--type=time', `--target=${time}`, '--target-action=promote'];
    await pgbackrest(server, 'restore', '--delta', ...target, `--archive-mode=${archiveMode}`);
    await server.start(inside);
    if (archiveMode === 'preserve') await archiveOnceUp(master);
    await agent.restart();
    await lab.shows(master, new RegExp(`${address} restored by hand.*ts adopt ${address}`));
  }

  it('do not follow the timeline of a restore by hand that was discarded', async () => {
    await restoreByHand('preserve');
    await succeedOn(master, 'reinit', master.address, '--yes');
    await addRow(await lab.settle(), 3);
    expect(await succeedOn(master, 'restore', 'latest', '--yes')).not.to.contain('highest timeline');
    expect(await rowsIn(lab)).to.equal('1 2 3');
  });

  it('by hand wait for the operator, who adopts them', async () => {
    const { server, address } = master;
    await restoreByHand('off');
    await waitFor('its archive_mode to be reset', () => server.sql('alter system reset archive_mode').then(() => true));
    await succeedOn(master, 'adopt', address, '--yes');
    expect(await rowsIn(lab)).to.equal('1');
    await addRow(master, 3);
    await archiveAll(server);
    expect(firstValue(await repository.restored(ROWS))).to.equal('1 3');
  });

  it('leave no copy of the data if they are cancelled in the trial, also before a restart of the monitor', async () => {
    const [other] = lab.others(master);
    const [scratch, earlier] = [`${master.server.dataDir}.quorate/scratch`, `${other.server.dataDir}.quorate/scratch`];
    await other.monitor.stop(5000);
    mkdirSync(earlier, { recursive: true });
    await other.monitor.restart();
    await lab.settle();
    const body = JSON.stringify({ kind: 'restore', backup, yes: true });
    const submitted = await succeedOn(master, 'request', 'POST', '/api/v1/operations/submit', '--data', body);
    const { operation } = JSON.parse(submitted) as SubmissionDocument;
    await waitFor('a copy', () => existsSync(join(scratch, 'data')));
    expect(await succeedOn(master, 'operation', 'cancel', String(operation?.id))).to.contain('was cancelled');
    await waitFor('their removal', () => !existsSync(scratch) && !existsSync(earlier), 90_000);
  });

  it('provide most of the data for a clone', async () => {
    const [replica] = lab.others(master);
    await addRow(master, 1);
    const log = await agentLogDuring(replica, () => succeedOn(master, 'reinit', replica.address, '--yes'));
    const [, fetched = 0, reused = 0] = /"fetchedBytes":(\d+),"reusedBytes":(\d+)/.exec(log)?.map(Number) ?? [];
    expect(reused).to.be.above(10 * fetched);
    expect(await rowsIn(lab)).to.equal('1');
  });

  it('can choose from as many backups as backup.keep allows', async () => {
    await succeedOn(master, 'backup');
    await succeedOn(master, 'backup');
    await waitFor(
      'two backups',
      async () => (await succeedOn(master, 'backup', 'list')).match(/ full /g)?.length === 2,
      90_000,
    );
  });
});

describe('a differential backup from a PostgreSQL standby', () => {
  it('restores the data and the settings on three new hosts', async () => {
    const copy = mkdtempSync(join(tmpdir(), 'quorate-repository-'));
    let path = '';
    const prepare = async (hosts: readonly Files[]) => void ({ path } = await Repository.create(hosts));
    let lab = await openPostgresLab({
      ...ARCHIVING,
      prepare,
      pgbackrest: { backup_standby: true, full_interval: '7d' },
      postgres: { parameters: { work_mem: '9MB' } },
    });
    try {
      const master = await lab.settle();
      // The hosts share a file system, so pgBackRest needs no SSH.
      appendFileSync(
        join(lab.host(3).server.home, 'pgbackrest.conf'),
        `pg2-path=${master.server.dataDir}\npg2-socket-path=${master.server.home}\n`,
      );
      expect(await succeedOn(master, 'backup')).to.contain(`of ${lab.host(3).name}`);
      await succeedOn(master, 'backup');
      expect((await succeedOn(master, 'backup', 'list')).match(/full|diff/g)).to.deep.equal(['full', 'diff']);
      await addRow(master, 1);
      await archiveAll(master.server);
      await runCommand('cp', ['-aT', path, copy]);
      lab.close();

      lab = await openPostgresLab({
        ...ARCHIVING,
        pgbackrest: {},
        group: { auth: { password: 'of the new hosts' } },
        prepare: async (hosts) => {
          await prepare(hosts);
          await runCommand('cp', ['-aT', copy, path]);
        },
      });
      await lab.shows(lab.host(1), /\.2 ok; \S+ ok/, 60_000);
      expect(await succeedOn(lab.host(1), 'restore', 'latest', '--settings', '--yes')).to.contain('highest timeline');
      expect(await rowsIn(lab)).to.equal('1');
      await waitFor('the parameter', async () => firstValue(await lab.host(2).server.sql('show work_mem')) === '9MB');
      await succeedOn(lab.host(1), 'backup', '--verify');
    } catch (error) {
      process.stderr.write(lab.logTail());
      throw error;
    } finally {
      lab.close();
      rmSync(copy, { recursive: true });
    }
  });
});

async function archiveOnceUp({ server }: Files): Promise<void> {
  await waitFor('a primary', () => server.sql('select pg_switch_wal()').then(() => true));
  await archiveAll(server);
}
