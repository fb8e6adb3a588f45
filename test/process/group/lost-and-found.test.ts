import { existsSync, mkdirSync, readdirSync, rmSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Manifest } from '../../../src/host/lost-and-found/manifest.js';
import { DEBIAN_SETTINGS } from '../../kit/servers/redis-server.js';
import { runCommand } from '../../kit/run-command.js';
import { waitFor } from '../../kit/wait-for.js';
import { GROUP, Site } from '../../kit/process/site.js';
import { keysIn, waitForLink } from '../../kit/servers/diverged-writes.js';

/** It writes every command to its append-only file, and starts fenced. */
const AOF = ['appendonly yes', 'appendfsync always', 'min-replicas-to-write 1000000'];
const SETTINGS = { group: { min_healthy_replicas: 0, replica_timeout: '2s' } };
const LONELY_KEYS = 50;

describe('a returning master with writes that no other server has', () => {
  let site: Site;

  async function start(prepare: () => Promise<unknown> | void = () => undefined): Promise<void> {
    site = new Site();
    await prepare();
    await site.startServers({ args: AOF });
    await site.startMonitors(SETTINGS);
    await site.settle();
    await waitFor('an open master', async () => (await site.server(1).cli('SET', 'shared', 'by all')) === 'OK');
  }

  afterEach(async () => {
    for (const n of [1, 2, 3]) await site.monitor(n).stop(3000);
    if (existsSync(disk())) await runCommand('umount', [disk()]).catch(() => undefined);
    await site.close();
  });

  const disk = (): string => join(site.dataDir(1), 'lost-and-found');

  /** Host 1 accepts writes that no replica gets, and another server becomes master. */
  async function loseWrites(): Promise<void> {
    const master = site.server(1);
    await master.cli('ACL', 'SETUSER', 'default', '-psync', '-sync');
    await master.cli('CLIENT', 'KILL', 'TYPE', 'replica');
    await waitFor('a master without replicas', async () =>
      (await master.cli('INFO', 'replication')).includes('connected_slaves:0'),
    );
    // One flush: on a busy disk, a flush for each key keeps the links down for too long to promote a replica.
    const pairs = Array.from({ length: LONELY_KEYS }, (_, n) => [`lonely:${n + 1}`, String(n + 1)]);
    expect(await master.cli('MSET', ...pairs.flat())).to.equal('OK');
    await master.kill('SIGKILL');
    await site.waitForSuccessor(1, [2]);
  }

  async function lost(): Promise<readonly (Manifest & { readonly monitor: string })[]> {
    const stdout = await site.run(3, 'lost', 'list', '--json');
    return (JSON.parse(stdout) as { lost: (Manifest & { monitor: string })[] }).lost;
  }

  const directoryOf = (id: string): string => join(disk(), GROUP, id);

  it('becomes a replica, and its diverged writes are in the saved RDB snapshot', async () => {
    await start();
    await loseWrites();
    await site.server(1).restart();
    await site.settle();
    const [entry, ...more] = await lost();
    if (entry === undefined) throw new Error('nothing was kept');
    expect(more).to.deep.equal([]);
    expect(entry).to.include({ monitor: site.address(1), group: GROUP, server: `${site.address(1)}:6379` });
    expect(entry.files.map(({ name }) => name)).to.deep.equal(['dump.rdb', 'appendonly.tail']);
    expect(entry.remarks).to.deep.equal([]);
    expect(readdirSync(directoryOf(entry.id)).toSorted()).to.deep.equal([
      'appendonly.tail',
      'dump.rdb',
      'manifest.json',
    ]);
    expect(await keysIn(readFileSync(join(directoryOf(entry.id), 'dump.rdb')))).to.include.members(
      Array.from({ length: LONELY_KEYS }, (_, n) => `lonely:${n + 1}`),
    );
    expect(await site.server(1).cli('EXISTS', 'lonely:1')).to.equal('0');
    expect(site.log(1)).to.contain('diverged-writes-saved');
    expect((await site.ts(2, 'lost', 'show', entry.id)).stdout).to.contain('dump.rdb');
    expect(await site.ts(1, 'lost', 'drop', entry.id)).to.include({ code: 0 });
    expect(await lost()).to.deep.equal([]);
  });

  it('is saved by the monitor of the new master if its local monitor is gone @long', async () => {
    await start();
    await loseWrites();
    site.monitor(1).kill('SIGKILL');
    await site.monitor(1).ended();
    await site.server(1).restart();
    await waitForLink(site.server(1));
    const kept = (await site.ts(2, 'lost', 'list', '--json')).stdout;
    expect(JSON.parse(kept)).to.have.nested.property('lost[0].server', `${site.address(1)}:6379`);
  });

  it('causes no copy after a switchover, or if it comes back empty @long', async () => {
    await start();
    await site.run(1, 'add', 'server', site.address(2), site.address(1), site.address(3));
    await site.settle();
    await site.server(2).kill('SIGKILL');
    await site.waitForSuccessor(2, [1]);
    rmSync(join(site.server(2).dir, 'appendonlydir'), { recursive: true });
    await site.server(2).restart();
    await site.settle();
    expect(await lost()).to.deep.equal([]);
  });

  it('causes no copy if the other servers have all its writes, even after several masters died with the settings of Debian @long', async () => {
    site = new Site();
    await site.startServers({ args: DEBIAN_SETTINGS });
    await site.startMonitors();
    await site.settle();
    for (let crash = 0; crash < 3; crash++) {
      const { master } = await site.document(2);
      const dying = site.addresses.indexOf(master ?? '') + 1;
      await waitFor('a write', async () => (await site.server(dying).cli('SET', `before:${crash}`, 'x')) === 'OK');
      expect(await site.server(dying).cli('WAIT', '2', '5000')).to.equal('2');
      await site.server(dying).restart();
      await site.waitForSuccessor(dying, [2]);
      await site.settle();
    }
    expect(await lost()).to.deep.equal([]);
  });

  describe('without enough disk space @long', () => {
    beforeEach(async () => {
      await start(async () => {
        mkdirSync(disk(), { recursive: true });
        await runCommand('mount', ['-t', 'tmpfs', '-o', 'size=16m', 'quorate-test', disk()]);
      });
      await loseWrites();
      await site.server(1).restart();
      await site.waitFor('why', 3, ({ servers, notes }) => {
        const returned = servers.find(({ host }) => host === site.address(1));
        return (
          returned?.status.text === 'diverged writes not saved' &&
          notes.some(({ text }) => text.includes('are free in'))
        );
      });
      expect(await site.server(1).cli('GET', 'lonely:1')).to.equal('1');
      expect(await site.server(1).cli('SET', 'more', '1')).to.contain('NOREPLICAS');
    });

    it('stays a fenced master, and becomes a replica automatically when there is space', async () => {
      await runCommand('mount', ['-o', 'remount,size=128m', disk()]);
      await site.settle();
      expect(await lost()).to.have.length(1);
    });

    it('becomes a replica when the operator discards its writes, but only after a confirmation', async () => {
      const unconfirmed = await site.ts(1, 'lost', 'discard', site.address(1));
      expect(unconfirmed).to.include({ code: 1 });
      expect(await site.status(1, 3)).to.equal('diverged writes not saved');
      await site.run(1, 'lost', 'discard', site.address(1), '--yes');
      await site.settle();
      expect(await lost()).to.deep.equal([]);
      expect(site.log(1)).to.contain('diverged-writes-discarded');
    });
  });
});
