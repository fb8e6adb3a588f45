import { mkdirSync, readFileSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { SubmissionDocument } from '../../../src/api/operation.js';
import { Bed } from '../../kit/process/bed.js';
import { GROUP } from '../../kit/process/site.js';
import { waitFor } from '../../kit/wait-for.js';

describe('the backups of a Redis group', () => {
  let bed: Bed;
  const uploads = () => join(bed.dir, 'uploads');
  before(async () => {
    bed = new Bed();
    mkdirSync(uploads());
    await bed.start({
      group: { backup: { keep: 2, upload_command: ['cp', '-r', '{directory}', `${uploads()}/{id}`] } },
    });
  });
  beforeEach(() => bed.settle());
  after(() => bed.close());

  const ts = (...args: string[]) => bed.run(1, ...args);
  const master = async () => bed.addresses.indexOf((await bed.document(1)).master ?? '') + 1;
  const set = async (value: string) => {
    await waitFor('a write', async () => (await bed.redis(await master(), 'SET', 'key', value)) === 'OK');
    await expectEverywhere(value);
  };
  async function expectEverywhere(value: string): Promise<void> {
    for (const n of [1, 2, 3])
      await waitFor(`${value} on server ${n}`, async () => (await bed.redis(n, 'GET', 'key')) === value);
  }
  function backupIn(printed: string) {
    const [, id = '', directory = ''] = /Backup (\S+) of .* is in (\S+) on/.exec(printed) ?? [];
    return { id, path: join(directory, id) };
  }
  const listed = async () => (await ts('backup', 'list')).match(/\d{8}T\d{9}Z/g) ?? [];

  it('are taken once on a replica, sent elsewhere and verified by the schedule', async () => {
    await set('first');
    await ts('config', 'set', 'backup.interval', '300d');
    await waitFor('a verified backup', async () => /s, verified/.test(await ts('status')));
    expect(await ts('backup', 'list')).to.match(new RegExp(`full .* ${bed.address(3)} +verified`));
    expect(await listed())
      .to.deep.equal(readdirSync(uploads()))
      .and.to.have.length(1);
    expect(await (await fetch(`http://${bed.address(2)}:8379/metrics`)).text()).to.match(
      /^quorate_backup_timestamp_seconds\S+ \d{10}/m,
    );
    expect(await ts('backup', 'config')).to.contain('interval: 300d');
  });

  it('are kept while new ones fail, and then expire by count @long', async () => {
    const [first] = await listed();
    rmSync(uploads(), { recursive: true });
    for (const _ of [1, 2])
      await waitFor('a failure', async () => (await bed.ts(1, 'backup')).stderr.includes('upload_command failed'));
    await waitFor('a finding', async () => (await bed.ts(1, 'status')).stdout.includes('upload_command failed'));
    await waitFor('an event', async () => /the backup failed: .*upload_command/.test(await ts('history')));
    expect(await listed())
      .to.include(first)
      .and.to.have.length(3);
    mkdirSync(uploads());
    await ts('backup', '--verify');
    await waitFor('two backups', async () => (await listed()).length === 2);
    expect(await listed()).not.to.include(first);
    await ts('config', 'unset', 'backup', '--yes');
  });

  it('are refused if they are damaged, truncated or of another group @long', async () => {
    const { id, path } = backupIn(await ts('backup'));
    await set('present');
    const [{ version }, file, manifest] = [await bed.document(1), join(path, 'dump.rdb'), join(path, 'manifest.json')];
    const refusal = async () => (await bed.ts(1, 'restore', id, '--yes')).stderr;
    writeFileSync(file, readFileSync(file).fill(0, 100, 104));
    expect(await refusal()).to.contain('dump.rdb has a wrong checksum');
    await bed.ts(1, 'backup', 'verify', id);
    await waitFor('an event', async () => (await ts('history')).includes(`verification of backup ${id} failed`));
    truncateSync(file, 50);
    expect(await refusal()).to.match(/dump.rdb has 50 of \d+ bytes/);
    writeFileSync(manifest, readFileSync(manifest, 'utf8').replace(GROUP, 'sessions'));
    expect(await refusal()).to.contain('belongs to the redis group sessions');
    expect(await bed.document(1)).to.include({ version });
    await expectEverywhere('present');
    await ts('backup', '--verify');
    await waitFor('the finding to end', async () => (await bed.ts(1, 'status')).code === 0);
  });

  it('are refused if the server beside them is down, while writes continue @long', async () => {
    const printed = await ts('backup');
    const n = bed.addresses.findIndex((address) => printed.includes(` on ${address}.`)) + 1;
    await bed.server(n).kill('SIGTERM');
    await bed.waitForStatus(n, /down/, n);
    for (const command of [
      ['restore', backupIn(printed).id],
      ['adopt', bed.address(n)],
    ])
      expect((await bed.ts(1, ...command, '--yes')).stderr).to.contain('is not running');
    expect(await bed.redis(await master(), 'SET', 'key', 'present')).to.equal('OK');
    await bed.server(n).restart();
  });

  it('replace the data of all servers, which is saved first and can be restored in turn', async () => {
    await set('old');
    await ts('backup');
    await set('new');
    expect(await bed.ts(1, 'restore', 'latest')).to.include({ code: 1 });
    expect(await ts('restore', 'latest', '--dry-run')).to.contain('The present data is saved');
    const before = await master();
    const saved = backupIn(await ts('restore', 'latest', '--yes'));
    await expectEverywhere('old');
    await bed.settle();
    expect((await ts('backup', 'list')).match(/ saved /g), 'the replicas need no copy').to.have.length(1);
    expect(await master()).to.equal(before);
    await ts('restore', saved.id, '--yes');
    await expectEverywhere('new');
    await set('later');
    expect(await ts('lost', 'list')).to.contain('No diverged writes');
  });

  it('stop writes and failovers during a restore, which can be cancelled, and goes on without ts @long', async () => {
    await set('old');
    const { id } = backupIn(await ts('backup'));
    /** Returns the ID of the operation, which then waits for the master to save its data. */
    const begin = async (): Promise<string> => {
      await set('new');
      await bed.redis(await master(), 'CONFIG', 'SET', 'rdb-key-save-delay', '3000000');
      const body = JSON.stringify({ kind: 'restore', backup: id, yes: true });
      const submitted = await ts('request', 'POST', '/api/v1/operations/submit', '--data', body);
      await bed.waitForStatus(await master(), /down \(restore\)/, 1);
      expect(await bed.redis(await master(), 'SET', 'key', 'lost').catch(String)).to.contain('NOREPLICAS');
      return String((JSON.parse(submitted) as SubmissionDocument).operation?.id);
    };
    const first = await begin();
    expect((await bed.ts(1, 'failover')).stderr).to.contain('a restore is in progress');
    expect(await ts('operation', 'cancel', first)).to.contain('no data was replaced');
    await bed.settle();
    await expectEverywhere('new');
    await ts('operation', 'show', await begin(), '--follow');
    for (const n of [1, 2, 3]) await bed.redis(n, 'CONFIG', 'SET', 'rdb-key-save-delay', '0');
    await expectEverywhere('old');
  });

  it('are not undone if an operator puts one in place, and ts adopt accepts it @long', async () => {
    await set('old');
    const snapshot = readFileSync(join(backupIn(await ts('backup')).path, 'dump.rdb'));
    // An hour old. A checksum of zero is not verified.
    snapshot.writeInt32LE(Math.floor(Date.now() / 1000) - 3600, snapshot.indexOf('ctime') + 6);
    await set('new');
    const n = await master();
    await bed.server(n).kill('SIGTERM');
    await waitFor('a failover', async () => (await master()) !== n);
    writeFileSync(join(bed.server(n).dir, 'dump.rdb'), snapshot.fill(0, snapshot.length - 8));
    await bed.server(n).restart();
    await bed.waitForStatus(n, /restored by hand/, 1);
    expect((await bed.ts(1, 'show', 'server')).stdout).to.contain(`ts adopt ${bed.address(n)}`);
    await ts('adopt', bed.address(n), '--yes');
    await expectEverywhere('old');
  });

  it('are not needed to rebuild a replica @long', async () => {
    const n = ((await master()) % 3) + 1;
    await bed.redis(n, 'CONFIG', 'SET', 'replica-read-only', 'no');
    await bed.redis(n, 'SET', 'stray', '1');
    await bed.redis(n, 'CONFIG', 'SET', 'replica-read-only', 'yes', 'maxmemory-policy', 'allkeys-lru');
    expect((await bed.ts(1, 'reinit', bed.address(await master()), '--yes')).stderr).to.contain('E_IS_MASTER');
    await ts('reinit', bed.address(n), '--yes');
    expect(await bed.redis(n, 'EXISTS', 'stray')).to.equal(0);
    await waitFor('a notice', async () =>
      (await ts('status')).includes(`${bed.address(n)}:6379 differs from the other servers in maxmemory-policy.`),
    );
  });
});

describe('a group without backup settings @long', () => {
  let bed: Bed;
  before(async () => {
    bed = new Bed();
    await bed.start();
  });
  after(() => bed.close());

  it('starts a new schedule at once, even if its backups have just been listed', async () => {
    expect((await bed.ts(1, 'backup', 'list')).stdout).to.contain('There are no backups');
    expect(await bed.ts(1, 'config', 'set', 'backup.interval', '300d')).to.include({ code: 0 });
    await waitFor('a verified backup', async () => /s, verified/.test((await bed.ts(1, 'status')).stdout));
  });
});
