import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { firstValue } from '../../../src/engines/postgres/sql/session.js';
import { succeedOn, tsOn } from '../../kit/lab/hosts/ts-command.js';
import type { PostgresLab, PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { expectSound, replaced, usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';
import { waitFor } from '../../kit/wait-for.js';

describe('the shared settings of PostgreSQL', () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  usePostgresLab({ postgres: { acknowledgements: 1 } }, (opened, found) => ([lab, master] = [opened, found]));
  const set = (key: string, value: string) => succeedOn(master, 'config', 'set', `postgres.${key}`, value);
  const unset = (key: string) => succeedOn(master, 'config', 'unset', `postgres.${key}`, '--yes');
  const everywhere = (query: string, value: string) =>
    Promise.all(
      lab.hosts.map(({ server }) =>
        waitFor(`${query}: ${value}`, async () => firstValue(await server.sql(query)) === value),
      ),
    );

  it('reach all servers, outlast ALTER SYSTEM, and end when they are removed', async () => {
    await set('parameters', '{ work_mem: 9MB, TimeZone: Asia/Tokyo, log_line_prefix: "it\'s " }');
    await everywhere('show timezone', 'Asia/Tokyo');
    await master.server.sql("alter system set work_mem = '1MB'");
    await master.server.sql('select pg_reload_conf(), pg_sleep(0.1)');
    await everywhere('show work_mem', '9MB');
    await unset('parameters');
    await everywhere('show work_mem', '4MB');
  });

  it('may make transactions serializable, which a standby refuses', async () => {
    await set('parameters.default_transaction_isolation', 'serializable');
    await everywhere("select setting from pg_file_settings where name ~ 'isolation'", 'serializable');
    await succeedOn(master, 'switchover');
    await lab.settle();
    await unset('parameters');
    await everywhere("select count(*) from pg_file_settings where name ~ 'isolation'", '0');
  });

  it('need no restart any more once the change is withdrawn', async () => {
    await set('parameters.max_files_per_process', '900');
    await lab.shows(master, /pending restart/);
    await unset('parameters');
    await waitFor('no pending restart', async () => !(await tsOn(master, 'show', 'server')).stdout.includes('pending'));
  });

  it('are reported if the server refuses them, or if they could name a file', async () => {
    await set('parameters', '{ checkpoint_segments: 32, work_mem: much, krb_server_keyfile: /tmp/x }');
    await lab.shows(
      master,
      /^degraded.*checkpoint_segments is not applied.*krb_server_keyfile is not applied.*invalid value/,
    );
    await unset('parameters');
  });

  it('stop a restart at the first server that cannot start, which returns with its former value', async () => {
    await set('parameters.shared_buffers', '7TB');
    const { code, stderr } = await tsOn(master, 'restart');
    expect([code, stderr.match(/^Step \d+ of \d+: Restarting/gm)?.length], stderr).to.deep.equal([1, 1]);
    expect(stderr).to.match(/failed to start: FATAL/);
    expect(await lab.settle()).to.equal(master);
    await unset('parameters');
    await everywhere("select count(*) from pg_file_settings where name = 'shared_buffers'", '1');
  });

  it('include pg_hba.conf rules, which stay below the fence', async () => {
    const rules = "select count(*) from pg_hba_file_rules where database = '{shop}'";
    await set('pg_hba', '[host shop app 10.1.0.0/16 scram-sha-256]');
    await everywhere(rules, '1');
    expect(readFileSync(master.server.hbaFile, 'utf8')).to.match(/host all all all reject[^]*host shop[^]*# END/);
    await succeedOn(master, 'switchover');
    await everywhere(rules, '1');
    await unset('pg_hba');
    await everywhere(rules, '0');
  });

  it('can keep a standby asynchronous, whose promotion loses no acknowledged write', async () => {
    const [remote, near] = lab.others(master);
    // As the master, the other one would have no synchronous standby, and its commits would wait.
    await succeedOn(master, 'config', 'set', 'never_promote', `[${near.address}]`);
    await succeedOn(master, 'config', 'set', 'postgres.never_synchronous', `[${remote.address}]`, '--force');
    const counted = "select string_agg(application_name, ' ') from pg_stat_replication where sync_state = 'quorum'";
    await waitFor('one synchronous standby', async () => firstValue(await master.server.sql(counted)) === near.name);
    expect((await tsOn(master, 'restart', near.address, '--dry-run')).stderr).to.contain('E_UNSAFE');
    await lab.startWriters(master, { isHostile: false });
    await lab.crash(master);
    expect((await replaced(lab, master, 0)).next).to.equal(remote);
    expect((await expectSound(lab)).lost).to.have.length(0);
  });

  it('are compared with those of the master', async () => {
    const [{ server, name }] = lab.others(master);
    await server.sql("alter system set work_mem = '1MB'");
    await server.sql('select pg_reload_conf()');
    await lab.shows(master, new RegExp(`^ok.*${name} differs from the master in work_mem\\.`), 45_000);
  });
});
