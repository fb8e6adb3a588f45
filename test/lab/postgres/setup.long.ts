import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { postgresSetup } from '../../../src/engines/postgres/setup/setup.js';
import { AppError } from '../../../src/platform/errors.js';
import { applySteps, undoSteps } from '../../../src/platform/files/steps.js';
import { APP, POSTGRES_PORT } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { explainFailures, HOSTS } from '../../kit/fleet/fleet.js';
import { PostgresSetup } from '../../kit/fleet/postgres-setup.js';
import { BIN } from '../../kit/lab/hosts/ts-command.js';
import { waitFor } from '../../kit/wait-for.js';

const CLIENT = 4;
const SLOTS = "select string_agg(slot_name, ' ' order by 1) from pg_replication_slots where slot_name !~ '^quorate_'";
const SYNC = 'show synchronous_standby_names';

let site: PostgresSetup;

/** Plans in this process, which is much faster than the command. */
async function planSetup(n: number) {
  const [found] = await postgresSetup.find({ configFiles: [site.server(n).configFile], known: [] });
  if (found === undefined) throw new Error(`host ${n} has no server`);
  const host = {
    address: site.fleet.address(n),
    directory: site.fleet.home(n),
    currentPassword: null,
    isService: false,
  };
  return found.planMaster({ ...host, hasVirtualAddress: false, newPassword: 'new' });
}

function refusalOf(n: number): Promise<string> {
  return planSetup(n).then(
    () => 'accepted',
    (error: unknown) => (error instanceof AppError ? `${error.message} | ${error.hint}` : String(error)),
  );
}

/** Appends a line to a file of host 1 for a while. The function gets its place. */
async function withLine(file: string, line: string, test: (place: string) => Promise<void>): Promise<void> {
  const before = readFileSync(file, 'utf8');
  appendFileSync(file, `${line}\n`);
  await test(`${file}:${before.split('\n').length}`).finally(() => writeFileSync(file, before));
}

async function expectWritesTo(host: string, name: string): Promise<void> {
  await site.writers.start(name, { on: CLIENT, servers: [{ host, port: POSTGRES_PORT }], everyMs: 20 });
  await site.writers.acknowledged(name);
}

describe('a primary with two synchronous standbys, as repmgr leaves them', function () {
  this.timeout(180_000);
  this.bail(true);
  explainFailures(() => site?.fleet);
  const postmasters = () => HOSTS.map((n) => site.server(n).pids()[0]);
  let original: ReturnType<typeof postmasters>;

  async function expectReplay(): Promise<void> {
    const count = site.writers.writes().length;
    await waitFor('more writes', () => site.writers.writes().length > count + 5);
    const end = await site.value(1, 'select pg_current_wal_flush_lsn()');
    for (const n of [2, 3]) await site.awaitValue(n, `select pg_last_wal_replay_lsn() >= '${end}'`, 't');
    expect(new Set(site.writers.writes().map(({ outcome }) => outcome))).to.deep.equal(new Set(['acknowledged']));
    expect(postmasters()).to.deep.equal(original);
  }

  before(async () => {
    site = new PostgresSetup(["listen_addresses = '*'"]);
    const { fleet } = site;
    for (const n of HOSTS) appendFileSync(site.server(n).hbaFile, 'host replication postgres 10.0.0.0/24 trust\n');
    await site.server(1).create(fleet.inside(1));
    // One knows its primary by address, and the other by something that Quorate takes for another server.
    for (const [n, host] of [
      [2, '10.0.0.5'],
      [3, '167772165'],
    ] as const) {
      const source = `host=${host} user=postgres application_name=db${n}`;
      const options = ['-D', site.server(n).dataDir, '-R', '-C', '-S', `repmgr_slot_${n}`, '-c', 'fast', '-N'];
      await site.server(n).run(['pg_basebackup', '-d', source, ...options], fleet.inside(n));
      await site.server(n).start(fleet.inside(n));
    }
    for (const n of HOSTS) {
      appendFileSync(site.server(n).configFile, "synchronous_standby_names = 'FIRST 1 (db1, db2, db3)'\n");
      await site.server(n).sql('select pg_reload_conf()');
    }
    await site.awaitValue(1, "select count(*) from pg_stat_replication where sync_state <> 'async'", '2');
    original = postmasters();
  });
  after(() => site?.close());

  it('is not set up from a standby', async () => {
    expect(await refusalOf(2)).to.match(/postgresql\.auto\.conf:\d+: PostgreSQL on port 5432 is a standby/);
  });

  it('is refused while repmgrd runs, and accepted once it has stopped', async () => {
    const { uid, gid } = site.server(1).owner;
    const daemon = await site.fleet.start(1, 'repmgrd', [
      'setpriv',
      `--reuid=${uid}`,
      `--regid=${gid}`,
      '--clear-groups',
      'bash',
      '-c',
      'exec -a /usr/bin/repmgrd sleep 600',
    ]);
    await waitFor('the refusal', async () =>
      /supervised by repmgrd \(process .*systemctl stop repmgrd/.test(await refusalOf(1)),
    );
    await daemon.stop(1000);
    expect(await refusalOf(1)).to.equal('accepted');
  });

  for (const [value, problem] of [
    ['ANY 3 (db2, db3)', 'names too few standbys that are connected'],
    ['barman', 'names no standby that is connected'],
  ] as const) {
    it(`is refused with synchronous_standby_names = '${value}'`, async () => {
      await withLine(site.server(1).configFile, `synchronous_standby_names = '${value}'`, async (place) => {
        await site.server(1).sql('select pg_reload_conf()');
        await site.awaitValue(1, SYNC, value);
        await waitFor(problem, async () =>
          (await refusalOf(1)).startsWith(`${place}: synchronous_standby_names = '${value}' ${problem}`),
        );
      });
      await site.server(1).sql('select pg_reload_conf()');
      await site.awaitValue(1, "select count(*) from pg_stat_replication where sync_state <> 'async'", '2');
    });
  }

  it('is set up under a writer, without a restart, a higher limit or a failed commit', async () => {
    await expectWritesTo('10.0.0.5', 'steady');
    const said = await site.succeed(1, 'setup');
    expect(said).to.include('has the standbys db2 at 10.0.0.6, db3 at 10.0.0.7').and.include('is not restarted');
    expect(await site.value(1, "select count(*) from pg_file_settings where name = 'max_wal_senders'")).to.equal('0');
    expect(await site.value(1, SYNC)).to.equal('FIRST 1 (db1, db2, db3)');
    await expectReplay();
  });

  it('adopts the standbys as they run, and drops their former slots', async () => {
    await site.succeed(2, ...(await site.joinWords()));
    await site.awaitValue(1, SYNC, 'ANY 1 ("10.0.0.6:5432")');
    await expectReplay();
    await site.succeed(3, ...(await site.joinWords()));
    await site.awaitValue(1, "select count(*) from pg_stat_replication where sync_state = 'quorum'", '2');
    for (const n of HOSTS) await site.awaitValue(n, `select (${SLOTS}) is null`, 't');
    await expectReplay();
    await site.writers.stop();
  });

  it('applies the pending settings with ts restart, and commits synchronously after that switchover', async () => {
    for (const n of HOSTS)
      await site.awaitValue(n, "select pending_restart from pg_settings where name = 'max_wal_senders'", 't');
    await site.fleet.order(1, 'restart');
    const master = await site.fleet.settle('main', 60_000);
    expect(master).to.not.equal(1);
    await expectWritesTo(site.fleet.address(master), 'later');
    expect(await site.value(master, SYNC)).to.match(/^ANY 1 \("10\.0\.0\.5:5432", "10\.0\.0\.[67]:5432"\)$/);
    for (const n of HOSTS) expect(await site.value(n, 'show max_wal_senders')).to.equal('15');
  });
});

describe('three stock servers that listen only on loopback', function () {
  this.timeout(180_000);
  this.bail(true);
  explainFailures(() => site?.fleet);
  const walOf = (n: number): string => join(site.server(n).home, 'wal');

  before(async () => {
    site = new PostgresSetup([]);
    await site.server(1).create(site.fleet.inside(1));
    for (const n of [2, 3]) {
      const server = site.server(n);
      await server.run(['initdb', '--no-sync', '--no-locale', '--auth=peer', '-D', server.dataDir]);
      renameSync(join(server.dataDir, 'pg_wal'), walOf(n));
      symlinkSync(walOf(n), join(server.dataDir, 'pg_wal'));
      await server.start(site.fleet.inside(n));
    }
  });
  after(() => site?.close());

  for (const [file, line, reason] of [
    ['configFile', "shared_preload_libraries = 'absent'", 'could not access file "absent"'],
    ['configFile', 'shared_buffers = plenty', 'invalid value for parameter "shared_buffers"'],
    ['configFile', 'no_such_setting = 1', 'unrecognized configuration parameter'],
    ['configFile', "this is 'no setting", 'syntax error'],
    ['configFile', "include 'absent.conf'", 'could not open configuration file'],
    ['configFile', 'ssl = on', 'could not load server certificate file'],
    ['hbaFile', 'host all all 10.0.0.0/24 password123', 'invalid authentication method'],
  ] as const) {
    it(`are refused with the line ${line}`, () =>
      withLine(site.server(1)[file], line, async (place) => {
        expect(await refusalOf(1)).to.include(`would not start again: ${place}: ${reason}`);
      }));
  }

  it('are refused if they load Citus', async () => {
    const server = site.server(1);
    const restart = () =>
      server.run(['pg_ctl', 'restart', '-s', '-D', server.dataDir, '-l', server.logFile], site.fleet.inside(1));
    // Debian has no package of Citus, so another library gets its name.
    symlinkSync(
      join((await server.run(['pg_config', '--pkglibdir'])).trim(), 'auto_explain.so'),
      join(server.home, 'citus.so'),
    );
    await withLine(server.configFile, `shared_preload_libraries = '${server.home}/citus'`, async (place) => {
      await restart();
      expect(await refusalOf(1)).to.include(`${place}: PostgreSQL on port 5432 loads Citus`);
    });
    await restart();
  });

  it('are refused with a rule that would admit strangers without a password', async () => {
    const { code, said } = await site.run(1, 'setup');
    expect(said).to.include(`${site.server(1).hbaFile}:2: host app app all trust`);
    expect([code === 0, existsSync(site.fleet.configFile(1))]).to.deep.equal([false, false]);
  });

  it('get their files and their role back if the steps are undone after the agent has run', async () => {
    const [server, { fleet }] = [site.server(1), site];
    const state = () =>
      [server.hbaFile, join(server.dataDir, 'postgresql.auto.conf')].map((file) => readFileSync(file, 'utf8'));
    const [before, { steps }] = [state(), await planSetup(1)];
    await applySteps(steps);
    await fleet.startMonitors([{ ...server.groupKeys(), name: 'main', servers: [fleet.address(1)] }], [1]);
    const agent = await fleet.start(1, 'agent', [join(BIN, 'quorate-postgres'), '--config', fleet.configFile(1)]);
    await waitFor('the lease', () => existsSync(join(server.dataDir, 'standby.signal')), 60_000);
    agent.kill('SIGUSR2');
    await agent.ended();
    await fleet.monitors.get(1)?.stop(3000);
    await server.run(['pg_ctl', 'restart', '-s', '-D', server.dataDir, '-l', server.logFile], fleet.inside(1));
    expect(await undoSteps(steps)).to.deep.equal([]);
    expect(state()).to.deep.equal(before);
    expect(readdirSync(`${server.dataDir}.quorate`)).to.deep.equal(['server.log']);
    await server.run(['pg_ctl', 'restart', '-s', '-D', server.dataDir, '-l', server.logFile], fleet.inside(1));
    await server.sql("insert into public.writes values ('undone', 1)", APP);
    expect(await site.value(1, "select count(*) from pg_roles where rolname = 'quorate'")).to.equal('0');
    mkdirSync(join(fleet.home(1), 'undone'));
    for (const name of ['quorate', 'quorate.yaml'])
      renameSync(join(fleet.home(1), name), join(fleet.home(1), 'undone', name));
  });

  it('listen on their own addresses, and keep their WAL directories', async () => {
    await site.succeed(1, 'setup', '--allow-passwordless');
    for (const n of [2, 3]) await site.succeed(n, ...(await site.joinWords()), '--allow-passwordless');
    await site.fleet.settle('main', 60_000);
    for (const n of HOSTS)
      expect(await site.value(n, 'show listen_addresses')).to.equal(`localhost,${site.fleet.address(n)}`);
    const { dataDir } = site.server(2);
    expect(readlinkSync(join(dataDir, 'pg_wal'))).to.equal(walOf(2));
    expect(readdirSync(`${dataDir}.before-quorate/pg_wal`)).to.include('000000010000000000000001');
  });

  it('are not ok with a new virtual address until ts restart has made them listen there', async () => {
    const { fleet } = site;
    const { code, said } = await fleet.ts(1, 'add', 'address', '10.0.0.100');
    expect([code, said.includes('Run: ts restart')], said).to.deep.equal([1, true]);
    await fleet.shows(1, 'main', /(?:not listening.*\n.*){3}[^]*host app app all trust.*set listen_addresses yourself/);
    for (const n of HOSTS) await site.server(n).sql("alter system set listen_addresses = '*'");
    // The advice must also work after a restart that has stopped halfway.
    await fleet.order(1, 'restart', fleet.address(2));
    await fleet.shows(1, 'main', /^\.6 replica \.5 - ok /m);
    await fleet.order(1, 'restart');
    await fleet.settle('main', 60_000);
    await expectWritesTo('10.0.0.100', 'virtual');
  });
});
