import { expect } from 'chai';
import { APP } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { waitFor } from '../../kit/wait-for.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { succeedOn, tsOn, warningsOn } from '../../kit/lab/hosts/ts-command.js';
import type { PostgresLab, PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { agentLogDuring, expectSound, replaced, usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';

describe('one PostgreSQL with stock settings, and two empty directories', () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  let plan = '';
  usePostgresLab(
    {
      prepare: async ([first]) => {
        if (first !== undefined) plan = await warningsOn(first);
      },
    },
    (opened, found) => ([lab, master] = [opened, found]),
  );

  it('become a cluster, as `ts check config` predicted', async () => {
    for (const part of [
      'will get the role quorate',
      'will get wal_log_hints = on',
      'lines at the top of',
      'replication slots',
    ]) {
      expect(plan).to.include(part);
    }
    expect(master.number).to.equal(1);
    expect(await warningsOn(master)).to.equal('');
    expect(await master.server.sql("select rolsuper from pg_roles where rolname = 'quorate'")).to.deep.equal([
      { rolsuper: 'f' },
    ]);
    const verified = await tsOn(master, 'check', 'replication');
    expect([verified.code, verified.stdout.match(/^PASS/gm)?.length], verified.stdout).to.deep.equal([0, 6]);
    // A standby gets its slots from its agent, and a monitor sees them in a later report.
    await waitFor('the details of a standby', async () => {
      expect((await tsOn(master, 'show', 'server', lab.host(2).address)).stdout).to.match(
        /Timeline: +1\n[^]*Lag seconds: +\d[^]*Slots: +quorate_/,
      );
      return true;
    });
    expect(await lab.metrics(master))
      .to.match(/^quorate_server_timeline\{.*\} 1$/m)
      .and.match(/^quorate_replica_lag_seconds\{.*\} \d/m)
      .and.match(/^quorate_server_retained_wal_bytes\{.*\} \d/m);
  });

  it('name what a switchover would leave behind, and print no command @long', async () => {
    const next = lab.host(2);
    const dryRun = async () => (await tsOn(lab.host(3), 'switchover', next.address, '--dry-run')).stdout;
    const run = async (...queries: readonly string[]) => {
      for (const query of [...queries, 'select pg_reload_conf()']) await master.server.sql(query, APP);
    };
    await waitFor('a preview without a loss', async () => {
      expect(await dryRun()).to.include('none would be lost');
      return true;
    });
    await run(
      'create unlogged table public.cache (n int)',
      "alter system set restore_command = 'false watchword'",
      "alter system set work_mem = '7MB'",
    );
    await waitFor('the table in the preview', async () => (await dryRun()).includes('emptied: app.public.cache.'));
    const [preview, warnings] = [await dryRun(), await warningsOn(master)];
    await run('drop table public.cache', 'alter system reset restore_command', 'alter system reset work_mem');
    expect(preview)
      .to.match(/These settings .*: restore_command, work_mem\./)
      .and.not.include('none would be lost');
    expect(warnings)
      .to.match(/unlogged tables.*: app\.public\.cache/)
      .and.include('for: restore_command, work_mem')
      .and.include('postgresql.auto.conf, line');
    expect(preview + warnings).to.not.include('watchword');
  });

  it('are not ok while a new client cannot log in, or cannot write @long', async () => {
    const [other] = lab.others(master);
    const admin = master.server.connect({});
    await admin.query('alter role quorate connection limit 0');
    await lab.shows(other, /^no-writes.* no new connections;.*all connections are in use/);
    await admin.query('alter role quorate connection limit -1');
    await admin.query('alter system set default_transaction_read_only = on');
    await admin.query('select pg_reload_conf()');
    await lab.shows(other, /^no-writes.* read-only;.*default_transaction_read_only/);
    await admin.query(`alter database ${APP} set default_transaction_read_only = on`);
    await admin.query('alter system reset default_transaction_read_only');
    await admin.query('select pg_reload_conf()');
    await lab.shows(other, /^no-writes.* read-only;.*Each database/);
    await admin.query('set default_transaction_read_only = off');
    await admin.query(`alter database ${APP} reset default_transaction_read_only`).finally(() => admin.close());
  });

  it('can be checked although transactions are serializable by default, which a standby refuses', async () => {
    await master.server.sql('alter role quorate set default_transaction_isolation = serializable');
    const query = "select rolname from pg_roles where rolconfig::text ~ 'serializable'";
    for (const { server } of lab.others(master))
      await waitFor('the default on a standby', async () => (await server.sql(query)).length > 0);
    const { code, stdout, stderr } = await tsOn(master, 'check', 'replication');
    await master.server.sql('alter role quorate reset default_transaction_isolation');
    expect(code, stdout + stderr).to.equal(0);
  });

  it('lose nothing in a switchover, and need no rewind', async () => {
    await lab.startWriters(master, { isHostile: true });
    const output = await agentLogDuring(master, async () => {
      const sinceMs = sharedNowMs();
      expect((await tsOn(master, 'switchover')).code).to.equal(0);
      await replaced(lab, master, sinceMs);
      expect((await expectSound(lab)).lost).to.deep.equal([]);
    });
    expect(output).not.to.match(/rewound|cloned|cloning/);
  });

  it('replace a master that is partitioned, save its rows, and rewind it', async () => {
    await lab.startWriters(master, { isHostile: true });
    const output = await agentLogDuring(master, async () => {
      await replaced(lab, master, lab.cutOff(master));
      expect((await expectSound(lab)).lost).to.have.length.above(0);
    });
    expect(output).to.include('server rewound');
    const [{ id, tables }] = JSON.parse((await tsOn(master, 'lost', 'list', '--json')).stdout).lost;
    expect((await tsOn(master, 'lost', 'show', id)).stdout).to.match(
      new RegExp(`^app +public.writes +${tables[0].rows} +0$`, 'm'),
    );
    expect((await tsOn(master, 'lost', 'show', id, '--csv', 'writes')).stdout).to.match(/^client,value\n\w+-\d+,\d+\n/);
    const statements = (await tsOn(master, 'lost', 'show', id, '--sql')).stdout.replace(/^\\connect.*/, '');
    const counted = await (await lab.master()).server.sql(`${statements} select count(*) from public.writes`, APP);
    expect(counted).to.deep.equal([{ count: String(tables[0].rows) }]);
  });

  it('lose no commit in a crash of the master, once they require an acknowledgement', async () => {
    await succeedOn(master, 'config', 'set', 'postgres.acknowledgements', '1');
    await waitFor('a synchronous standby', async () =>
      JSON.stringify(await master.server.sql('show synchronous_standby_names')).includes('ANY 1 '),
    );
    await lab.settle();
    await lab.startWriters(master, { isHostile: false });
    const sinceMs = sharedNowMs();
    master.server.signal('SIGKILL');
    await replaced(lab, master, sinceMs);
    expect((await expectSound(lab)).lost).to.deep.equal([]);
  });
});
