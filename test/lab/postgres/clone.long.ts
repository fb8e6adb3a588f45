import {
  chownSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  renameSync,
  statSync,
  statfsSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { pause, systemTimers } from '../../../src/platform/timers.js';
import { answered } from '../../kit/contract/engine-contract.js';
import { waitFor } from '../../kit/wait-for.js';
import { runTool } from '../../kit/lab/hosts/system-tool.js';
import { useAgentGroups, type AgentGroup } from '../../kit/lab/postgres/agent-group.js';
import type { AgentHost } from '../../kit/lab/postgres/agent-host.js';
import { forkAndFollow, promote } from '../../kit/lab/postgres/commands.js';

const MB = 1024 * 1024;
const slowly = (rate: string) => ({ pg_basebackup: `set -- --no-sync --max-rate=${rate} "$@"` });

/** About 60 MB that stay as they are, and a table that a test changes all the time. */
const TABLES = `create table public.still as select n, repeat(md5(n::text), 30) as text from generate_series(1, 60000) as n;
  create table public.busy as select n, 0 as count from generate_series(1, 20000) as n;
  create index on public.busy (count, n);
  create table public.doomed as select n from generate_series(1, 1000) as n;
  create extension amcheck;`;

const SUMS = `select (select sum(hashtext(n || text)) from public.still) as still, (select sum(hashtext(n || ' ' || count)) from public.busy) as busy,
  (select count(bt_index_check(indexrelid, true)) from pg_index join pg_class on oid = indexrelid where relpersistence = 'p') as indexes`;

describe('a clone of PostgreSQL', () => {
  const groupOf = useAgentGroups();
  const sizeOf = (file: string): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  const fileOf = async ({ files }: AgentHost, table: string): Promise<string> =>
    (await files.sql(`select pg_relation_filepath('public.${table}') as path`))[0]?.['path'] ?? '';
  const amountOf = (host: AgentHost, name: 'reusedBytes' | 'fetchedBytes'): number =>
    Number(new RegExp(`${name}\\D+(\\d+)`).exec(host.agentLog())?.[1]);

  /** Kills the agent of the second host when it has 40 MB of the large table. `pg_basebackup` is left running. */
  async function interruptClone(group: AgentGroup): Promise<readonly [AgentHost, AgentHost]> {
    const master = await group.startMaster(TABLES);
    await master.files.sql('vacuum freeze');
    const [standby, file] = [await group.beginClone(group.hosts[1], master), await fileOf(master, 'still')];
    await waitFor('most of the table', () => sizeOf(standby.inWorkDir(`clone/${file}`)) > 40 * MB);
    await standby.killAgent();
    expect(readdirSync(standby.files.dataDir)).to.deep.equal([]);
    return [master, standby];
  }

  async function expectSameData(master: AgentHost, standby: AgentHost): Promise<void> {
    await standby.answers();
    await master.files.sql("insert into public.keys values ('last')");
    await waitFor('the last row', () => standby.has('last'));
    expect(await standby.files.sql(SUMS)).to.deep.equal(await master.files.sql(SUMS));
  }

  /** Changes rows, creates and drops tables, and writes checkpoints, until the returned function is called. */
  function keepBusy({ files }: AgentHost): () => Promise<void> {
    const control = new AbortController();
    const work = (async () => {
      for (let round = 0; !control.signal.aborted; round += 1) {
        await files.sql(`update public.busy set count = count + 1 where n % 20 = ${round % 20};
          drop table if exists public.brief; create table public.brief as select generate_series(1, 5000)`);
        await files.sql(round % 2 === 0 ? 'vacuum public.busy' : 'checkpoint');
        await pause(systemTimers, 300);
      }
    })();
    return () => (control.abort(), work);
  }

  it('resumes after its agent was killed, while the master is busy', async () => {
    const group = groupOf({ before: slowly('20M') });
    const [master, standby] = await interruptClone(group);
    const stop = keepBusy(master);
    await group.beginClone(standby, master);
    await standby.answers().then(stop);
    await expectSameData(master, standby);
    expect(amountOf(standby, 'reusedBytes')).to.be.above(38 * MB);
  });

  it('does not trust local files: damaged, changed and dropped files are repaired', async () => {
    const group = groupOf({ before: slowly('20M') });
    const [master, standby] = await interruptClone(group);
    const [still, doomed] = [await fileOf(master, 'still'), await fileOf(master, 'doomed')];
    const damaged = standby.inWorkDir(`clone/${still}`);
    writeFileSync(damaged, readFileSync(damaged).fill(0, 3 * MB, 3 * MB + 8192), { flag: 'r+' });
    writeFileSync(standby.inWorkDir(`clone/${doomed}`), 'left over');
    await master.files.sql("update public.still set text = 'changed' where n = 1; drop table public.doomed");
    await master.files.sql('checkpoint');
    await group.beginClone(standby, master);
    await expectSameData(master, standby);
    expect(existsSync(join(standby.files.dataDir, doomed))).to.equal(false);
  });

  it('reports its progress', async () => {
    const group = groupOf({ before: slowly('20M') });
    const server = (await group.beginClone(group.hosts[1], await group.startMaster(TABLES))).attach();
    await waitFor('the progress', async () => {
      const copy = answered(await server.probe(1000)).upstream?.copy;
      return copy?.method === 'cloning' && Number(copy.percent) > 10 && Number(copy.percent) < 90;
    }).finally(() => void server.close());
  });

  it('continues with another master', async () => {
    const group = groupOf({ before: slowly('20M') });
    const [master, standby] = await interruptClone(group);
    const successor = await group.beginClone(group.hosts[2], master);
    await successor.answers();
    await master.close();
    await promote(successor);
    await group.beginClone(standby, successor);
    await expectSameData(successor, standby);
    expect(amountOf(standby, 'reusedBytes')).to.be.above(38 * MB);
  });

  it('replaces the data of an agent that died in a rewind, which are not served meanwhile', async () => {
    const group = groupOf({ before: { pg_rewind: 'kill -KILL $PPID' } });
    const [former, master] = await group.startPair();
    await forkAndFollow(former, master);
    await waitFor('the end of the agent', async () => (await former.send({ kind: 'ended' })).kind === 'absent');
    await former.restartAgent({});
    await former.reports('no data', ({ hasData }) => !hasData);
    await former.send({ kind: 'follow', master: master.id, mayDiscard: false });
    await former.answers();
    expect([await former.has('kept'), await former.has('lost')]).to.deep.equal([true, false]);
    expect(former.agentLog()).to.include('server cloned');
  });

  it('fetches only the differences after a rewind was interrupted', async () => {
    const group = groupOf();
    const master = await group.startMaster(TABLES);
    await master.files.sql('vacuum freeze');
    const standby = await group.beginClone(group.hosts[1], master);
    await standby.answers();
    await standby.close();
    writeFileSync(standby.inWorkDir('unusable'), '');
    await master.files.sql('update public.busy set count = 1');
    await group.beginClone(standby, master);
    await expectSameData(master, standby);
    expect(amountOf(standby, 'fetchedBytes')).to.be.below(15 * MB);
  });

  for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
    it(`continues with the successor if the master gets ${signal} while the differences are fetched`, async () => {
      const group = groupOf();
      const master = await group.startMaster(TABLES);
      const [standby, successor] = [group.hosts[1], await group.beginClone(group.hosts[2], master)];
      await successor.answers();
      const file = standby.inWorkDir(`clone/${await fileOf(master, 'still')}`);
      mkdirSync(standby.inWorkDir('clone'), { recursive: true });
      const { uid, gid } = statSync(standby.files.dataDir);
      for (const name of ['.', 'clone']) chownSync(standby.inWorkDir(name), uid, gid);
      await master.killAgent();
      await group.beginClone(standby, master);
      await waitFor('a part of the table', () => sizeOf(file) > 2 * MB);
      master.files.signal(signal);
      expect(readdirSync(standby.files.dataDir)).to.deep.equal([]);
      await promote(successor);
      await standby.send({ kind: 'follow', master: successor.id, mayDiscard: false });
      await expectSameData(successor, standby);
      expect(amountOf(standby, 'reusedBytes')).to.be.above(MB);
      master.files.signal('SIGKILL');
    });
  }

  it('works if pg_wal is a link on both hosts, and keeps its own WAL directory', async () => {
    const group = groupOf();
    const master = await group.startMaster(TABLES);
    const linkWal = async (host: AgentHost): Promise<string> => {
      await host.close();
      const [link, target] = [join(host.files.dataDir, 'pg_wal'), `${host.files.dataDir}.wal`];
      renameSync(link, target);
      symlinkSync(target, link);
      return target;
    };
    await linkWal(master);
    await master.startAgent();
    await master.answers();
    await promote(master);
    const standby = await group.beginClone(group.hosts[1], master);
    await expectSameData(master, standby);
    const target = await linkWal(standby);
    writeFileSync(join(target, 'stale'), '');
    writeFileSync(standby.inWorkDir('unusable'), '');
    await master.files.sql('delete from public.keys; update public.busy set count = 1');
    await group.beginClone(standby, master);
    await expectSameData(master, standby);
    expect(amountOf(standby, 'reusedBytes')).to.be.above(0);
    expect(readlinkSync(join(standby.files.dataDir, 'pg_wal'))).to.equal(target);
    expect(readdirSync(target)).not.to.include('stale');
  });

  it('starts over if the role is missing the privileges to continue', async () => {
    const group = groupOf({ before: slowly('20M') });
    const [master, standby] = await interruptClone(group);
    await master.killAgent();
    await master.files.sql('revoke execute on function pg_stat_file(text, boolean) from quorate');
    await group.beginClone(standby, master);
    await expectSameData(master, standby);
    expect(standby.agentLog()).to.include('permission denied for function pg_stat_file');
  });

  it('starts over if the master has a loop of links', async () => {
    const [master, standby] = await groupOf().startPair();
    await standby.close();
    writeFileSync(standby.inWorkDir('unusable'), '');
    symlinkSync('.', join(master.files.dataDir, 'pg_twophase', 'loop'));
    await standby.startAgent();
    await standby.send({ kind: 'follow', master: master.id, mayDiscard: false });
    await standby.answers();
    expect(standby.agentLog()).to.include('clone cannot reuse local data');
  });

  it('can be promoted although an index of an unlogged table was being built meanwhile', async () => {
    const group = groupOf();
    const master = await group.startMaster(`create unlogged table public.cache as select 1 as n;
      create function public.late(int) returns int immutable language sql as 'select $1 from pg_advisory_xact_lock(1)'`);
    const holder = master.connect();
    await holder.query('select pg_advisory_lock(1)');
    const building = master.files.sql('create index on public.cache (public.late(n))');
    const standby = await group.beginClone(group.hosts[1], master);
    await standby.answers().finally(() => holder.close());
    await building;
    await master.write('last');
    await waitFor('the last row', () => standby.has('last'));
    await master.close();
    await promote(standby);
    expect(await standby.write('next')).to.equal(true);
  });

  it('frees a disk that is too small, reports the shortfall, and continues when there is space', async function () {
    const group = groupOf();
    const [, standby] = group.hosts;
    const { home } = standby.files;
    runTool('cp', ['-a', home, `${home}.copy`]);
    runTool('mount', ['-t', 'tmpfs', '-o', 'size=50m', 'tmpfs', home]);
    try {
      runTool('cp', ['-aT', `${home}.copy`, home]);
      const master = await group.startMaster(TABLES);
      await group.beginClone(standby, master);
      await waitFor('the advice', () => /needs another [\d.]+ M\w+: free up space/.test(standby.agentLog()));
      const { bavail, bsize } = statfsSync(home);
      expect(bavail * bsize).to.be.above(45 * MB);
      runTool('mount', ['-o', 'remount,size=300m', home]);
      await expectSameData(master, standby);
    } finally {
      await standby.close();
      runTool('umount', ['--lazy', home]);
    }
  });

  it('is removed if it is no longer needed', async () => {
    const [, standby] = await groupOf().startPair();
    await standby.killAgent();
    mkdirSync(standby.inWorkDir('clone'));
    await standby.startAgent();
    await waitFor('the removal', () => !existsSync(standby.inWorkDir('clone')));
  });

  it('does not write into a tablespace that has other files', async () => {
    const group = groupOf();
    const master = await group.startMaster();
    const location = join(master.files.home, 'tablespace');
    mkdirSync(location);
    chownSync(location, master.files.owner.uid, master.files.owner.gid);
    await master.files.sql(`create tablespace fast location '${location}'`);
    // All hosts of this test share their files, so the standby finds those of the master there.
    const standby = await group.beginClone(group.hosts[1], master);
    await waitFor('the refusal', () => standby.agentLog().includes(`the tablespace ${location} is not empty`));
    mkdirSync(standby.inWorkDir('clone'));
    chownSync(standby.inWorkDir('clone'), master.files.owner.uid, master.files.owner.gid);
    const refusals = (): number => standby.agentLog().split('is not empty').length;
    const before = refusals();
    await waitFor('a refusal to continue', () => refusals() > before + 1);
    expect(readdirSync(standby.inWorkDir('clone'))).to.deep.equal([]);
  });

  it('acknowledges no commit while it is incomplete', async () => {
    const group = groupOf({ before: slowly('1M'), postgres: { acknowledgements: 1 } });
    const master = await group.startMaster();
    const standby = await group.beginClone(group.hosts[1], master);
    const streams = () =>
      master.files.sql("select application_name from pg_stat_replication where state = 'streaming'");
    await waitFor('the stream of the clone', async () => (await streams()).length > 0);
    // PostgreSQL knows its synchronous standbys only by this name.
    expect(await streams()).to.not.deep.include({ application_name: standby.id });
  });
});
