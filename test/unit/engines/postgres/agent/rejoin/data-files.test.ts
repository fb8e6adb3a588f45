import {
  existsSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import {
  finishInterruptedMove,
  linksOf,
  putDataBack,
  removeData,
  setDataAside,
  useWalDirectory,
} from '../../../../../../src/engines/postgres/agent/rejoin/data-files.js';
import { useSites } from '../../kit.js';

describe('a database with a tablespace and a separate WAL directory', () => {
  const siteOf = useSites();

  function create() {
    const site = siteOf();
    const top = dirname(site.dataDir);
    for (const file of ['data/PG_VERSION', 'wal/segment', 'fast/PG_15_1/table', 'fast/PG_14_1/table']) {
      mkdirSync(dirname(join(top, file)), { recursive: true });
      writeFileSync(join(top, file), '15');
    }
    mkdirSync(join(site.dataDir, 'pg_tblspc'));
    symlinkSync(join(top, 'fast'), join(site.dataDir, 'pg_tblspc/1'));
    symlinkSync(join(top, 'wal'), join(site.dataDir, 'pg_wal'));
    return { site, top };
  }

  it('is removed without the files of another version, and leaves its WAL directory to the next', async () => {
    const { site, top } = create();
    await removeData(site);
    mkdirSync(join(site.dataDir, 'pg_wal/archive_status'), { recursive: true });
    await useWalDirectory(site, site.dataDir);
    expect(['fast', 'wal'].flatMap((name) => readdirSync(join(top, name)))).to.deep.equal([
      'PG_14_1',
      'archive_status',
    ]);
    expect(readlinkSync(join(site.dataDir, 'pg_wal'))).to.equal(join(top, 'wal'));
  });

  it('is set aside as a whole, even after an interruption', async () => {
    const { site, top } = create();
    renameSync(site.dataDir, join(site.workDir, 'replacing'));
    await finishInterruptedMove(site);
    for (const name of ['fast', 'wal']) rmSync(join(top, name), { recursive: true });
    const [aside = ''] = readdirSync(site.workDir);
    for (const file of ['pg_wal/segment', 'pg_tblspc/1/PG_15_1/table'])
      expect(existsSync(join(site.workDir, aside, file)), file).to.equal(true);
  });

  it('is put back with its WAL and its tablespace, after a clone has taken their places', async () => {
    const { site, top } = create();
    const [aside, links] = [join(top, 'aside'), linksOf(site.dataDir)];
    await setDataAside(site, aside);
    mkdirSync(join(site.dataDir, 'pg_wal/of-the-clone'), { recursive: true });
    writeFileSync(join(site.dataDir, 'PG_VERSION'), '15');
    await useWalDirectory(site, site.dataDir);
    await putDataBack(site, aside, links);
    expect(linksOf(site.dataDir)).to.deep.equal(links);
    expect(['wal', 'fast/PG_15_1', 'data'].map((name) => readdirSync(join(top, name)))).to.deep.equal([
      ['segment'],
      ['table'],
      ['PG_VERSION', 'pg_tblspc', 'pg_wal'],
    ]);
  });

  it('stays where it is if its data directory is a link', async () => {
    const { site, top } = create();
    symlinkSync(site.dataDir, join(top, 'link'));
    expect(await removeData({ ...site, dataDir: join(top, 'link') }).catch(String)).to.contain('is a symbolic link');
  });
});
