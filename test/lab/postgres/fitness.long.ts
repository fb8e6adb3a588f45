import {
  appendFileSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { firstValue } from '../../../src/engines/postgres/sql/session.js';
import { APP } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { runTool } from '../../kit/lab/hosts/system-tool.js';
import { succeedOn, tsOn } from '../../kit/lab/hosts/ts-command.js';
import type { PostgresLab, PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';

describe("a PostgreSQL standby whose host is unlike the master's", () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  usePostgresLab({}, (opened, found) => ([lab, master] = [opened, found]));
  const set = async ({ server }: PostgresLabHost, name: string, value: string): Promise<void> => {
    await server.sql(`alter system set ${name} = '${value}'`);
    await server.sql('select pg_reload_conf()');
  };
  const directoryOf = async (name: string): Promise<string> =>
    firstValue(await master.server.sql(`select setting from pg_config where name = '${name}'`)) ?? '';

  it('is not promotable until it has the libraries, rules and settings that the application uses', async () => {
    const [fit, unfit] = lab.others(master);
    const library = join(await directoryOf('PKGLIBDIR'), 'citext.so');
    const provide = async (host: PostgresLabHost): Promise<void> => {
      const { home, hbaFile, dataDir } = host.server;
      const [key, certificate] = [join(home, 'server.key'), join(home, 'server.crt')];
      mkdirSync(join(home, 'lib'));
      copyFileSync(library, join(home, 'lib/ours.so'));
      appendFileSync(hbaFile, 'host shop shop 10.9.0.0/16 scram-sha-256\nhost shop bob fd00::/64 ident map=staff\n');
      writeFileSync(join(dataDir, 'pg_ident.conf'), 'staff robert bob\n');
      const request = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', `/CN=${host.number}`];
      runTool('openssl', [...request, '-keyout', key, '-out', certificate]);
      runTool('chown', ['postgres', key]);
      const settings = { dynamic_library_path: `$libdir:${home}/lib`, session_preload_libraries: 'auto_explain' };
      for (const [name, value] of Object.entries({
        ...settings,
        ssl_key_file: key,
        ssl_cert_file: certificate,
        ssl: 'on',
      }))
        await set(host, name, value);
    };
    for (const host of [master, fit]) await provide(host);
    await master.server.sql(
      "create function public.same(text, text) returns bool language c as 'ours', 'citext_eq'",
      APP,
    );
    await master.server.sql('create table public.names (name text collate "de-x-icu")', APP);
    for (const part of [
      'lacks the library ours',
      'auto_explain in session_preload_libraries; ssl = on',
      '"host shop shop 10.9.0.0/16 scram-sha-256"; "host shop bob fd00::/64 ident"',
    ])
      await lab.shows(master, new RegExp(`${fit.address} ok.*${unfit.address} not promotable.*${part}`));
    expect((await tsOn(master, 'switchover', unfit.address)).code).to.equal(1);
    await provide(unfit);
    writeFileSync(join(unfit.server.dataDir, 'pg_ident.conf'), '');
    await lab.shows(master, /runs without "staff robert bob" in pg_ident.conf\. /);
    writeFileSync(join(unfit.server.dataDir, 'pg_ident.conf'), 'staff robert bob\n');
    await lab.settle();
  });

  it("is not promotable while it rejects the application's group, or differs in one of its settings", async () => {
    const [fit, unfit] = lab.others(master);
    await master.server.sql('create role apps; create role shop login in role apps');
    const rules = readFileSync(unfit.server.hbaFile, 'utf8');
    writeFileSync(unfit.server.hbaFile, rules.replace('host shop shop', 'host all +apps all reject\n$&'));
    await lab.shows(master, new RegExp(`${unfit.address} not promotable.*"host shop shop`));
    writeFileSync(unfit.server.hbaFile, rules);
    const provide = ({ server, address }: PostgresLabHost, secret: string) =>
      appendFileSync(join(server.dataDir, 'postgresql.auto.conf'), `app.secret = ${secret}\napp.host = '${address}'\n`);
    for (const host of [master, fit]) provide(host, 'x');
    await lab.shows(master, new RegExp(`${unfit.address} not promotable.*runs without .*the setting app\\.secret`));
    provide(unfit, 'y');
    await lab.shows(master, new RegExp(`${unfit.address} not promotable.*than the master for app\\.secret\\.`));
    await succeedOn(master, 'config', 'set', 'postgres.per_host_parameters', '[app.secret]');
    await lab.settle();
    provide(unfit, 'x');
    await lab.settle();
  });

  it('is not ok while its WAL receiver is suspended', async () => {
    const [, standby] = lab.others(master);
    const pid = Number(firstValue(await standby.server.sql('select pid from pg_stat_wal_receiver')));
    process.kill(pid, 'SIGSTOP');
    await lab.shows(master, new RegExp(`${standby.address} receiver hangs.*process ${pid}`));
    process.kill(pid, 'SIGCONT');
    await lab.settle();
  });

  it('is not promotable while a library of the data cannot be loaded, and its server is unharmed', async () => {
    const [fit, unfit] = lab.others(master);
    const [helper, trace] = [join(lab.dir, 'libhelper.so'), join(unfit.server.home, 'trace')];
    const compile = (file: string, source: string, ...options: string[]): void => {
      writeFileSync(`${file}.c`, source);
      runTool('gcc', ['-shared', '-fPIC', '-o', `${file}.new`, `${file}.c`, '-Wl,--no-as-needed', ...options]);
      renameSync(`${file}.new`, file);
    };
    // The magic block is that of citext, on which this library depends.
    const citext = join(await directoryOf('PKGLIBDIR'), 'citext.so');
    const sound =
      'static const int version = 1; const int *pg_finfo_one(void) { return &version; } long one(void) { return 1; }';
    const install = ({ server }: PostgresLabHost, source: string, ...options: string[]) =>
      compile(join(server.home, 'counting.so'), source, citext, ...options);
    for (const host of lab.hosts) {
      install(host, sound);
      await set(host, 'dynamic_library_path', `$libdir:${host.server.home}/lib:${host.server.home}`);
    }
    await master.server.sql("create function public.one() returns int language c as 'counting'", APP);
    const onLoad = (code: string) => `#include <stdio.h>\n${sound} void _PG_init(void) { ${code}; }`;
    const plugin = join(unfit.server.home, 'plugin.so');
    compile(plugin, onLoad(`fopen("${trace}", "w")`), citext);
    await master.server.sql(`create role guest; alter role guest set local_preload_libraries = '${plugin}'`);
    const [pid] = unfit.server.pids();
    const session = unfit.server.connect({});
    lab.untilRepaired(() => session.close());
    const expectUnfit = (text: string) =>
      lab.shows(master, new RegExp(`${fit.address} ok.*${unfit.address} not promotable.*it lacks ${text}`));

    install(
      unfit,
      `${sound} const int *Pg_magic_func(void) { static const int magic[32] = { 28, 1200 }; return magic; }`,
    );
    await expectUnfit('a library counting that can be loaded .version mismatch.*library is version 12');
    install(unfit, onLoad('*(volatile int *) 0 = 1'));
    await expectUnfit('a library counting that can be loaded .it ends the process with SIGSEGV');
    install(unfit, 'int other;');
    await expectUnfit('the function one in the library counting');
    compile(helper, 'int helper;');
    compile(join(unfit.server.home, 'next.so'), sound, citext, helper);
    rmSync(helper);
    renameSync(join(unfit.server.home, 'next.so'), join(unfit.server.home, 'counting.so'));
    await expectUnfit('a library counting that can be loaded .libhelper.so: cannot open shared object file');
    expect((await tsOn(master, 'switchover', unfit.address)).code).to.equal(1);
    compile(helper, 'int helper;');
    await lab.settle();
    expect(firstValue(await unfit.server.sql('select public.one()', APP))).to.equal('1');
    expect(firstValue(await session.query('select 1')), 'a session from before').to.equal('1');
    expect(unfit.server.pids()[0]).to.equal(pid);
    expect(existsSync(trace), "a role's own library was run").to.equal(false);
  });

  it("lists the extensions, text search files and locales that its host lacks, but stays ok if the master's does too", async () => {
    const [standby, third] = lab.others(master);
    const share = await directoryOf('SHAREDIR');
    const empty = join(lab.dir, 'empty');
    await master.server.sql(
      `create extension citext schema public; create text search dictionary public.names (template = synonym, synonyms = synonym_sample);
       create collation public.ours (locale = 'C.utf8'); create table public.sorted (name text collate public.ours);
       update pg_collation set collcollate = 'xx_XX', collctype = 'xx_XX' where collname = 'ours'`,
      APP,
    );
    mkdirSync(empty);
    // Each host has a mount namespace, which its agent and its server share.
    const hide = ({ server }: PostgresLabHost): void => {
      const inside = ['--mount', '--target', String(server.pids()[0])];
      for (const directory of ['extension', 'tsearch_data'].map((name) => join(share, name))) {
        runTool('nsenter', [...inside, 'mount', '--bind', empty, directory]);
        lab.untilRepaired(() => void runTool('nsenter', [...inside, 'umount', directory]));
      }
    };
    hide(standby);
    await lab.shows(
      master,
      /not promotable.*it lacks the extension citext; the extension plpgsql; the text search file/,
    );
    for (const host of [master, third]) hide(host);
    await lab.settle();
    expect(readFileSync(join(standby.server.dataDir, 'pg_stat_tmp/quorate-profile.json'), 'utf8'))
      .to.include('text search file synonym_sample.syn')
      .and.include('locale of the collation public.ours');
  });

  it('is named if its shutdown does not end, and returns after the advised command', async () => {
    const [standby] = lab.others(master);
    const session = standby.server.connect({});
    lab.untilRepaired(() => session.close());
    await session.ready;
    await standby.server.run(['pg_ctl', 'stop', '-W', '-m', 'smart', '-D', standby.server.dataDir]);
    await lab.shows(master, /has been shutting down for over a minute/, 100_000);
    const command = /run on its host: (.*?-D \S*\w)/.exec(
      (await lab.table(master)).notes.map(({ text }) => text).join(' '),
    );
    runTool('sh', ['-c', `cd / && ${command?.[1]}`]);
    await lab.settle();
  });

  it('is passed over in a failover, although the master can no longer be asked', async () => {
    const [unfit, fit] = lab.others(master);
    await set(unfit, 'default_transaction_read_only', 'on');
    await lab.shows(fit, /not promotable.*without default_transaction_read_only = off/);
    await lab.crash(master);
    await lab.shows(fit, new RegExp(`master ${fit.address}.*${unfit.address} not promotable`));
  });
});
