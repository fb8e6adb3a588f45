import { expect } from 'chai';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { countLostWrites } from '../../../tools/local-hosts/writer/writer.js';
import { waitForEqual } from '../../kit/servers/diverged-writes.js';
import { waitFor } from '../../kit/wait-for.js';
import { Bed } from '../../kit/process/bed.js';

const SESSIONS = "for i = 1, 50000 do redis.call('SET', 'session:' .. i, 'x', 'PX', 4000) end";

describe('three hosts with real servers', () => {
  let bed: Bed;

  before(async () => {
    bed = new Bed();
    await bed.start();
  });

  beforeEach(async () => {
    await bed.recover();
    await bed.redis(1, 'FLUSHALL');
    for (const n of [2, 3]) await bed.redis(n, 'CONFIG', 'SET', 'replica-priority', '100');
    await bed.waitFor('equal priorities', 2, ({ servers }) => servers.every(({ priority }) => priority === 100));
  });
  after(() => bed.close());

  async function setDownAfter(value: string): Promise<void> {
    const { code, stderr } = await bed.ts(1, 'config', 'set', 'down_after', value, '--yes');
    expect(code, stderr).to.equal(0);
  }

  it('promotes a replica when the master is killed, and makes the old master a replica when it returns', async () => {
    const writer = bed.writer();
    await waitFor('a first write', () => writer.log.acknowledged.length > 20);
    await bed.server(1).kill('SIGKILL');
    const master = await bed.waitForSuccessor(1, [3]);
    await bed.waitForStatus(1, /^down \(refused\)$/, 3);
    const before = writer.log.acknowledged.length;
    await waitFor('writes at the new master', () => writer.log.acknowledged.length > before + 50);
    expect((await bed.ts(3, 'show', 'server')).code).to.equal(1);
    await bed.server(1).restart();
    await bed.settle();
    expect(await bed.redis(1, 'ROLE')).to.deep.include('slave');
    const shown = await bed.ts(1, 'show', 'server');
    expect(shown.code).to.equal(0);
    expect(shown.stdout).to.match(new RegExp(String.raw`127\.0\.5\.1 {2}replica {2}127\.0\.5\.${master} {2}- +ok`));
  });

  it('promotes a replica when the master hangs, and kills the old master before it can wake up as a second one', async () => {
    await bed.server(1).kill('SIGSTOP');
    await bed.waitForSuccessor(1, [2]);
    await bed.waitForStatus(1, /^down /, 2);
    await waitFor('the end of the hung server', () => !bed.server(1).isAlive());
    await bed.server(1).restart();
    await bed.settle();
    expect(await bed.redis(1, 'ROLE')).to.deep.include('slave');
  });

  // If server 3 answers late, server 2 fetches its writes and is promoted instead.
  for (const [priority, eligible] of [
    [200, [2, 3]],
    [0, [2]],
  ] as const) {
    it(`keeps the writes that only a replica of priority ${priority} has`, async () => {
      await bed.redis(3, 'CONFIG', 'SET', 'replica-priority', String(priority));
      await waitFor('the priority in the table', async () => (await bed.document(2)).servers[2]?.priority === priority);
      // Server 2 cannot reconnect as a user that the master lacks.
      for (const n of [2, 3]) await bed.redis(n, 'ACL', 'SETUSER', 'second', 'on', 'nopass', '+@all');
      await bed.redis(2, 'CONFIG', 'SET', 'masteruser', 'second');
      await bed.redis(2, 'CONFIG', 'SET', 'masterauth', 'any');
      await bed.redis(2, 'CLIENT', 'KILL', 'TYPE', 'master');
      await bed.redis(1, 'SET', 'k', 'v');
      await bed.server(3).waitForValue('k', 'v');
      expect(await bed.redis(2, 'GET', 'k')).to.equal(null);
      for (const n of [1, 2, 3])
        await bed.waitFor('server 3 ahead', n, ({ servers: [, second, third] }) => {
          return (third?.position?.offset ?? 0) > (second?.position?.offset ?? Number.POSITIVE_INFINITY);
        });
      await bed.server(1).kill('SIGKILL');
      const successor = await bed.waitForSuccessor(1, [2]);
      expect(successor).to.be.oneOf(eligible);
      expect(await bed.redis(successor, 'GET', 'k')).to.equal('v');
      await bed.waitForStatus(5 - successor, /^ok$/, 2);
      expect(await bed.redis(5 - successor, 'ROLE')).to.deep.include('slave');
      expect((await bed.ts(2, 'history')).stdout).not.to.include('may have been lost');
      await bed.redis(2, 'CONFIG', 'SET', 'masteruser', '', 'masterauth', '');
      // Server 1 could not be promoted without that user.
      for (const n of [successor, 5 - successor]) {
        await bed.redis(n, 'ACL', 'DELUSER', 'second');
        await bed.redis(n, 'CONFIG', 'REWRITE');
      }
    });
  }

  it('never promotes a replica without a copy of the data @long', async () => {
    await bed.redis(1, 'SET', 'k', 'v');
    await bed.server(3).waitForValue('k', 'v');
    await bed.redis(1, 'CONFIG', 'SET', 'repl-diskless-sync', 'yes');
    await bed.redis(1, 'CONFIG', 'SET', 'repl-diskless-sync-delay', '600');
    await bed.server(2).kill('SIGKILL');
    rmSync(join(bed.server(2).dir, 'dump.rdb'), { force: true });
    await bed.server(2).restart();
    await bed.waitForStatus(2, /^(syncing|link down)$/, 1);
    await bed.server(1).kill('SIGKILL');
    await bed.waitForMaster(3, 2);
    expect(await bed.redis(3, 'GET', 'k')).to.equal('v');
    await bed.server(1).restart();
    await bed.settle();
    expect(await bed.redis(2, 'GET', 'k')).to.equal('v');
  });

  it('switches over by command without a lost write, and the command can be repeated on every host', async () => {
    const writer = bed.writer();
    await waitFor('a first write', () => writer.log.acknowledged.length > 50);
    const order = ['127.0.5.2', '127.0.5.1', '127.0.5.3'];
    const moved = await bed.ts(3, 'add', 'server', ...order);
    expect(moved.stderr).to.equal('');
    expect(moved.code).to.equal(0);
    expect(moved.stdout).to.match(/127\.0\.5\.2.* is the master now \(was 127\.0\.5\.1/);
    await bed.waitForMaster(2, 1);
    const { epoch, version } = await bed.document(1);
    for (const n of [1, 2, 3]) expect((await bed.ts(n, 'add', 'server', ...order)).code).to.equal(0);
    expect(await bed.document(1)).to.include({ epoch, version });
    await waitFor('writes at the new master', () => writer.log.acknowledged.at(-1)?.server === '127.0.5.2:6379');
    writer.close();
    expect(new Set(writer.log.redirects.map(({ kind }) => kind))).to.satisfy((kinds: Set<string>) =>
      [...kinds].every((kind) => ['READONLY', 'closed'].includes(kind)),
    );
    await bed.settle();
    const server = { address: '127.0.5.2', port: 6379 };
    expect(await countLostWrites({ server, writes: writer.log.acknowledged, keyPrefix: 'w:' })).to.equal(0);
  });

  it('saves nothing of a master whose keys expire while it is restarted, although the deletions overrun its backlog @long', async () => {
    const logged = bed.log(1).length;
    const master = bed.server(1);
    await master.cli('SET', 'kept', 'x');
    await master.cli('EVAL', SESSIONS, '0');
    await master.save();
    for (const n of [2, 3]) await waitForEqual(master, bed.server(n));
    await master.kill('SIGKILL');
    const successor = bed.server(await bed.waitForSuccessor(1, [2]));
    await waitFor('the expiry', async () => (await successor.cli('DBSIZE')) === '1');
    await master.restart();
    await bed.settle();
    expect(bed.log(1).slice(logged)).not.to.include('saving diverged writes');
  });

  it('replaces a master that is back from its snapshot before any monitor notices, and lets it serve no full sync', async () => {
    // The stopped monitors use up the lease. With too little left, a fence on a busy machine ends in a suspension.
    await setDownAfter('30s');
    await bed.waitFor('the longer lease', 1, ({ lease }) => (lease.remaining_ms ?? 0) > 10_000);
    const master = bed.server(1);
    await waitFor('a write', async () => (await master.cli('SET', 'saved', 'x')) === 'OK');
    await master.save();
    await master.cli('SET', 'unsaved', 'x');
    for (const n of [2, 3]) await bed.server(n).waitForValue('unsaved', 'x');
    for (const n of [1, 2, 3]) bed.monitor(n).kill('SIGSTOP');
    await master.restart();
    await waitFor('both replicas wait for a copy', async () => {
      return (await master.cli('INFO', 'replication')).match(/state=wait_bgsave/g)?.length === 2;
    });
    expect(await master.cli('CONFIG', 'GET', 'repl-diskless-sync-delay')).to.include('2147483647');
    for (const n of [1, 2, 3]) bed.monitor(n).kill('SIGCONT');
    const successor = await bed.waitForSuccessor(1, [2]);
    expect(await bed.server(successor).cli('GET', 'unsaved')).to.equal('x');
    const hasWrite = async () => (await master.cli('GET', 'unsaved')) === 'x';
    await waitFor('the write on the old master', hasWrite, 15_000).catch((cause: unknown) => {
      throw new Error(bed.log(1).split('\n').slice(-30).join('\n'), { cause });
    });
    await setDownAfter('5s');
  });

  it('keeps a master fenced that restarts from an old snapshot during a pause, and saves its replicas if it is forced', async () => {
    const master = bed.server(1);
    await waitFor('a write', async () => (await master.cli('SET', 'k', 'old')) === 'OK');
    await master.save();
    await master.cli('SET', 'k', 'new');
    for (const n of [2, 3]) await bed.server(n).waitForValue('k', 'new');
    expect((await bed.ts(1, 'pause', '--for', '5m', '--reason', 'test')).code).to.equal(0);
    await master.kill('SIGKILL');
    await master.restart();
    // Any monitor may be the one that decides, and it refuses a server that it has not seen since the restart.
    for (const n of [1, 2, 3])
      await bed.waitFor('the way out', n, ({ notes }) => notes.some(({ text }) => /newer data.*ts resume/.test(text)));
    expect(await bed.server(2).cli('GET', 'k')).to.equal('new');

    const { code, stderr } = await bed.ts(1, 'failover', bed.address(1), '--force', '--yes');
    expect(code, stderr).to.equal(0);
    for (const n of [2, 3]) await bed.server(n).waitForValue('k', 'old');
    const { stdout } = await bed.ts(1, 'lost', 'list');
    for (const n of [2, 3]) expect(stdout).to.include(bed.address(n));
    await bed.ts(1, 'resume');
  });

  it('ends the process of the leader after SENTINEL SIMULATE-FAILURE', async () => {
    for (const n of [1, 2, 3])
      expect(await bed.operator(n, 'SENTINEL', 'SIMULATE-FAILURE', 'crash-after-election')).to.equal('OK');
    await bed.server(1).kill('SIGKILL');
    expect(await Promise.race([1, 2, 3].map((n) => bed.monitor(n).ended()))).to.equal(99);
  });
});
