import { expect } from 'chai';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { countLostWrites } from '../../../tools/local-hosts/writer/writer.js';
import { waitFor } from '../../kit/wait-for.js';
import { Bed } from '../../kit/process/bed.js';
import { successorOf } from '../../kit/process/successor.js';

describe('three hosts with real servers', () => {
  let bed: Bed;

  beforeEach(async () => {
    bed = new Bed(50);
    await bed.start();
  });

  afterEach(() => bed.close());

  it('promotes a replica when the master is killed, and makes the old master a replica when it returns', async () => {
    const writer = bed.writer();
    await waitFor('a first write', () => writer.log.acknowledged.length > 20);
    await bed.server(1).kill('SIGKILL');
    const master = await successorOf(bed, 1, [3]);
    await bed.waitForStatus(1, /^down \(refused\)$/, 3);
    const before = writer.log.acknowledged.length;
    await waitFor('writes at the new master', () => writer.log.acknowledged.length > before + 50);
    expect((await bed.ts(3, 'show', 'server')).code).to.equal(1);
    await bed.server(1).restart();
    await bed.settle();
    expect(await bed.redis(1, 'ROLE')).to.deep.include('slave');
    const shown = await bed.ts(1, 'show', 'server');
    expect(shown.code).to.equal(0);
    expect(shown.stdout).to.match(new RegExp(String.raw`127\.0\.50\.1 {2}replica {2}127\.0\.50\.${master} {2}- +ok`));
  });

  it('promotes a replica when the master hangs, and kills the old master before it can wake up as a second one', async () => {
    await bed.server(1).kill('SIGSTOP');
    await successorOf(bed, 1, [2]);
    await bed.waitForStatus(1, /^down /, 2);
    await waitFor('the end of the hung server', () => !bed.server(1).isAlive());
    await bed.server(1).restart();
    await bed.settle();
    expect(await bed.redis(1, 'ROLE')).to.deep.include('slave');
  });

  it('ends the process of the leader after SENTINEL SIMULATE-FAILURE', async () => {
    for (const n of [1, 2, 3])
      expect(await bed.operator(n, 'SENTINEL', 'SIMULATE-FAILURE', 'crash-after-election')).to.equal('OK');
    await bed.server(1).kill('SIGKILL');
    expect(await Promise.race([1, 2, 3].map((n) => bed.monitor(n).ended()))).to.equal(99);
  });

  it('never promotes a replica of priority 0', async () => {
    await bed.redis(2, 'CONFIG', 'SET', 'replica-priority', '0');
    await waitFor('the priority in the table', async () => (await bed.document(3)).servers[1]?.priority === 0);
    await bed.server(1).kill('SIGKILL');
    await bed.waitForMaster(3, 2);
    expect(await bed.redis(2, 'ROLE')).to.deep.include('slave');
  });

  for (const [priority, successor] of [
    [200, 3],
    [0, 2],
  ] as const) {
    it(`keeps the writes that only a replica of priority ${priority} has`, async () => {
      await bed.redis(3, 'CONFIG', 'SET', 'replica-priority', String(priority));
      await waitFor('the priority in the table', async () => (await bed.document(2)).servers[2]?.priority === priority);
      // Server 2 cannot reconnect as a user that only server 3 knows.
      await bed.redis(3, 'ACL', 'SETUSER', 'second', 'on', 'nopass', '+@all');
      await bed.redis(2, 'CONFIG', 'SET', 'masteruser', 'second');
      await bed.redis(2, 'CONFIG', 'SET', 'masterauth', 'any');
      await bed.redis(2, 'CLIENT', 'KILL', 'TYPE', 'master');
      await bed.redis(1, 'SET', 'k', 'v');
      await waitFor('the key on server 3', async () => (await bed.redis(3, 'GET', 'k')) === 'v');
      expect(await bed.redis(2, 'GET', 'k')).to.equal(null);
      await bed.server(1).kill('SIGKILL');
      await bed.waitForMaster(successor, 2);
      expect(await bed.redis(successor, 'GET', 'k')).to.equal('v');
      await bed.waitForStatus(5 - successor, /^ok$/, 2);
      expect(await bed.redis(5 - successor, 'ROLE')).to.deep.include('slave');
      expect((await bed.ts(2, 'history')).stdout).not.to.include('may have been lost');
    });
  }

  it('never promotes a replica without a copy of the data', async () => {
    await bed.redis(1, 'SET', 'k', 'v');
    await waitFor('the key on server 3', async () => (await bed.redis(3, 'GET', 'k')) === 'v');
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
    const order = ['127.0.50.2', '127.0.50.1', '127.0.50.3'];
    const moved = await bed.ts(3, 'add', 'server', ...order);
    expect(moved.stderr).to.equal('');
    expect(moved.code).to.equal(0);
    expect(moved.stdout).to.match(/127\.0\.50\.2.* is the master now \(was 127\.0\.50\.1/);
    await bed.waitForMaster(2, 1);
    const { epoch, version } = await bed.document(1);
    for (const n of [1, 2, 3]) expect((await bed.ts(n, 'add', 'server', ...order)).code).to.equal(0);
    expect(await bed.document(1)).to.include({ epoch, version });
    await waitFor('writes at the new master', () => writer.log.acknowledged.at(-1)?.server === '127.0.50.2:6379');
    writer.close();
    expect(new Set(writer.log.redirects.map(({ kind }) => kind))).to.satisfy((kinds: Set<string>) =>
      [...kinds].every((kind) => ['READONLY', 'closed'].includes(kind)),
    );
    await bed.settle();
    const server = { address: '127.0.50.2', port: 6379 };
    expect(await countLostWrites({ server, writes: writer.log.acknowledged, keyPrefix: 'w:' })).to.equal(0);
  });
});
