import {
  chownSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  rmSync,
  statfsSync,
  symlinkSync,
  truncateSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import type { SubmissionDocument } from '../../../src/api/operation.js';
import { firstValue } from '../../../src/engines/postgres/sql/session.js';
import { APP } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { runTool } from '../../kit/lab/hosts/system-tool.js';
import { succeedOn, tsOn } from '../../kit/lab/hosts/ts-command.js';
import { mountDisk } from '../../kit/lab/postgres/disks.js';
import { addRow, rowsIn } from '../../kit/lab/postgres/numbered-rows.js';
import { Repository, archiveAll } from '../../kit/lab/postgres/pgbackrest.js';
import type { Files, PostgresLab, PostgresLabHost } from '../../kit/lab/postgres/postgres-lab.js';
import { usePostgresLab } from '../../kit/lab/postgres/use-postgres-lab.js';
import { waitFor } from '../../kit/wait-for.js';

describe('a delta restore of PostgreSQL', () => {
  let lab: PostgresLab;
  let master: PostgresLabHost;
  let repository: Repository;
  // Before the lab removes its directories.
  after(() => lab.hosts.forEach(({ server }) => runTool('umount', ['--lazy', server.home])));
  usePostgresLab(
    {
      lines: ['archive_mode = on'],
      pgbackrest: {},
      postgres: { acknowledgements: 1 },
      prepare: async (hosts) => {
        const [first] = hosts as readonly [Files];
        await first.server.run(['pg_ctl', 'stop', '-D', first.server.dataDir]);
        for (const host of hosts) mountDisk(host, host.server.home, 3000);
        await first.server.start(first.inside);
        repository = await Repository.create(hosts);
      },
    },
    (opened, found) => ([lab, master] = [opened, found]),
  );
  let backup: string;
  beforeEach(async () => {
    await master.server.sql('truncate public.writes', APP);
    backup = /^Backup (\S+)/.exec(await succeedOn(master, 'backup'))?.[1] ?? '';
  });
  const walOf = ({ dir }: Files): string => join(dir, 'wal');
  const isTaken = ({ server }: Files): boolean => existsSync(`${server.dataDir}.quorate/scratch/data`);
  const keptCopies = () =>
    lab.hosts.flatMap(({ server }) =>
      readdirSync(`${server.dataDir}.quorate`).filter((name) => name.startsWith('replaced')),
    );
  const countOn = async ({ server }: Files) => firstValue(await server.sql('select count(*) from public.large', APP));
  const ownDirectory = (path: string): string => {
    mkdirSync(path, { mode: 0o700 });
    chownSync(path, master.server.owner.uid, master.server.owner.gid);
    return path;
  };

  /** Each host has a mount namespace, in which the location of the tablespace is a directory of its own. */
  async function addTablespaceAndWalDirectories(): Promise<void> {
    const location = ownDirectory(join(dirname(master.dir), 'fast'));
    for (const { agent, dir } of lab.hosts) {
      const inside = ['--mount', '--target', String(agent.pid())];
      runTool('nsenter', [...inside, 'mount', '--bind', ownDirectory(join(dir, 'fast')), location]);
    }
    for (const host of lab.others(master)) {
      const wal = join(host.server.dataDir, 'pg_wal');
      host.agent.kill('SIGSTOP');
      host.server.signal('SIGKILL');
      await waitFor('its end', () => host.server.pids().length === 0);
      runTool('mv', [wal, walOf(host)]);
      symlinkSync(walOf(host), wal);
      host.agent.kill('SIGCONT');
    }
    await lab.settle();
    await master.server.sql(`create tablespace fast location '${location}'`);
    await master.server.sql('create table public.large tablespace fast as select generate_series(1, 50000)', APP);
  }

  it('needs no room for a second copy, keeps tablespaces and WAL directories, and can be undone', async () => {
    await addTablespaceAndWalDirectories();
    await master.server.sql("create table public.bulk as select repeat('x', 1000) from generate_series(1, 40000)", APP);
    await succeedOn(master, 'backup');
    const time = await addRow(master, 1);
    await addRow(master, 2);
    await master.server.sql('delete from public.large', APP);
    await lab.awaitSameRows(master);
    for (const { server } of lab.hosts) {
      const [{ bavail, bsize }, filler] = [statfsSync(server.home), join(server.home, 'filler')];
      // A restore leaves 256 MB free, and the database has 70 MB.
      runTool('fallocate', ['--length', String(bavail * bsize - 320_000_000), filler]);
      lab.untilRepaired(() => rmSync(filler, { force: true }));
    }
    expect((await tsOn(master, 'restore', '--time', time, '--yes')).stderr).to.match(/too little disk space.*--delta/);
    const asked = await tsOn(master, 'restore', '--time', time, '--delta');
    expect(asked.stdout + asked.stderr).to.match(/will be overwritten first[^]*only in the WAL archive/);
    expect(asked.code).not.to.equal(0);

    const said = await succeedOn(master, 'restore', '--time', time, '--delta', '--yes');
    expect(said).not.to.match(/may lack|was not|highest timeline/);
    expect(await rowsIn(lab)).to.equal('1');
    expect(await lab.settle()).to.equal(master);
    for (const host of lab.hosts) expect(await countOn(host)).to.equal('50000');
    for (const host of lab.others(master))
      expect(readlinkSync(join(host.server.dataDir, 'pg_wal'))).to.equal(walOf(host));

    for (const { server } of lab.hosts) rmSync(join(server.home, 'filler'));
    await succeedOn(master, ...(/To return to it: ts (.*)/.exec(said)?.[1]?.split(' ') ?? []), '--yes');
    expect(await rowsIn(lab)).to.equal('1 2');
    expect(await countOn(master)).to.equal('0');
    expect(keptCopies()).to.deep.equal([]);
  });

  it('leaves the master alone if the trial fails, and has the replica cloned from what is left', async () => {
    const logs = () => lab.hosts.map(({ dir }) => readFileSync(join(dir, 'agent.log'), 'utf8')).join();
    const reuses = () => logs().split('clone reused local data').length;
    const [{ epoch }, before] = [await lab.table(master), reuses()];
    const bundles = join(repository.path, 'backup/main', backup, 'bundle');
    for (const name of readdirSync(bundles)) truncateSync(join(bundles, name), 10);
    await addRow(master, 1);
    const { stdout, stderr } = await tsOn(master, 'restore', backup, '--delta', '--yes');
    expect(stdout + stderr).to.match(/ERROR[^]*The group keeps its data/);
    expect(await rowsIn(lab)).to.equal('1');
    expect(reuses()).to.be.above(before);
    expect(await lab.table(master)).to.include({ epoch });
    // A host that is restarted loses its mount.
    await master.server.sql('drop table if exists public.large, public.bulk', APP);
    await master.server.sql('drop tablespace if exists fast');
  });

  it("keeps the master's files if the archive lacks some of its data", async () => {
    const time = await addRow(master, 1);
    await addRow(master, 2);
    await archiveAll(master.server);
    repository.setAvailable(false);
    lab.untilRepaired(() => repository.setAvailable(true));
    // A master that cannot archive does not count as healthy.
    const restore = tsOn(master, 'restore', '--time', time, '--delta', '--force', '--yes');
    await waitFor('a copy', () => keptCopies().length > 0, 150_000).finally(() => repository.setAvailable(true));
    await archiveAll((await lab.master()).server).catch(() => undefined);
    const { stdout, stderr } = await restore;
    expect(stdout + stderr)
      .to.include('its files are kept')
      .and.include('The former data of');
    expect(await rowsIn(lab)).to.equal('1');
  });

  it('is undone if it is cancelled after a power cut of the replica that it was overwriting', async () => {
    const body = JSON.stringify({ kind: 'restore', backup: 'latest', delta: true, yes: true });
    const submitted = await succeedOn(master, 'request', 'POST', '/api/v1/operations/submit', '--data', body);
    const { operation } = JSON.parse(submitted) as SubmissionDocument;
    await waitFor('the overwrite', () => lab.hosts.some(isTaken));
    const target = lab.hosts.find(isTaken) as PostgresLabHost;
    await lab.crash(target);
    await addRow(master, 1);
    await tsOn(master, 'operation', 'cancel', String(operation?.id));
    await lab.repair();
    await lab.shows(master, /ts restore --delta has its files/);
    await lab.settle(120_000);
    expect(await rowsIn(lab)).to.equal('1');
  });

  it('continues after such a power cut otherwise', async () => {
    const time = await addRow(master, 1);
    await addRow(master, 2);
    const restore = tsOn(master, 'restore', '--time', time, '--delta', '--yes');
    await waitFor('the overwrite', () => lab.hosts.some(isTaken));
    const target = lab.hosts.find(isTaken) as PostgresLabHost;
    await lab.crash(target);
    await lab.repair();
    const { code, stdout, stderr } = await restore;
    expect(code, stdout + stderr).to.equal(0);
    expect(await rowsIn(lab)).to.equal('1');
  });
});
