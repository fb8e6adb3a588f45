import { readFile } from 'node:fs/promises';
import { expect } from 'chai';
import { Redis } from 'ioredis';
import { answered, done, notDone } from '../../../../kit/contract/engine-contract.js';
import { limitsOf } from '../../../../kit/servers/redis-server.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { attach, PROMOTE, TIMEOUT_MS } from '../../../../kit/servers/redis-engine.js';
import { startPair, closeAll } from '../redis-bed.js';

describe('the promotion of a Redis server', () => {
  afterEach(closeAll);

  it('lets no write through at any moment, however often a client tries', async () => {
    const { replica, toReplica } = await startPair();
    const client = new Redis({ host: replica.host, port: replica.port, retryStrategy: null });
    const answers = new Map<string, number>();
    let isOver = false;
    const write = async (): Promise<void> => {
      for (let place = 0; !isOver; place += 1) {
        const answer = await client
          .set(`key-${place}`, 'x')
          .then(String, (error: Error) => error.message.split(' ')[0]);
        answers.set(answer ?? '', (answers.get(answer ?? '') ?? 0) + 1);
      }
    };
    const writing = Promise.all(Array.from({ length: 20 }, write));
    await waitFor('the client is refused by the replica', () => (answers.get('READONLY') ?? 0) > 100);
    done(await toReplica.promote(PROMOTE));
    await waitFor('the client is refused by the fence', () => (answers.get('NOREPLICAS') ?? 0) > 100);
    expect(answered(await toReplica.probe(TIMEOUT_MS))).to.deep.include({ role: 'master', isFenced: true });
    expect([...answers.keys()].toSorted()).to.deep.equal(['NOREPLICAS', 'READONLY']);
    done(await toReplica.unfence({ timeoutMs: TIMEOUT_MS }));
    await waitFor('writes flow', () => (answers.get('OK') ?? 0) > 100);
    isOver = true;
    await writing;
    client.disconnect();
  });

  it('is followed by an unfence with the limits of the group, and the server still restarts fenced', async () => {
    const { replica, toReplica } = await startPair();
    done(await toReplica.fence({ timeoutMs: TIMEOUT_MS }));
    const server = attach(replica.id, { replicaTimeoutSeconds: 4 });
    done(await server.promote(PROMOTE));
    done(await server.unfence({ timeoutMs: TIMEOUT_MS }));
    expect(await replica.cli('SET', 'key', 'x')).to.equal('OK');
    expect(await limitsOf(replica)).to.equal('0/4');
    await replica.restart();
    expect(answered(await toReplica.probe(TIMEOUT_MS))).to.deep.include({ role: 'master', isFenced: true });
  });

  it('makes the server start fenced the next time', async () => {
    const { replica, toReplica } = await startPair();
    done(await toReplica.promote(PROMOTE));
    await replica.restart();
    expect(answered(await toReplica.probe(TIMEOUT_MS))).to.deep.include({ role: 'master', isFenced: true });
    expect(await readFile(`${replica.dir}/redis.conf`, 'utf8')).to.include('min-replicas-to-write 1000000');
  });

  it('changes nothing on a master that never lost its role', async () => {
    const { master, toMaster } = await startPair();
    done(await toMaster.promote({ ...PROMOTE, isReturn: true }));
    expect(await master.cli('SET', 'key', 'x')).to.equal('OK');
  });

  it('fences a server that is already a master', async () => {
    const { master, toMaster } = await startPair();
    done(await toMaster.promote(PROMOTE));
    expect(await master.cli('SET', 'key', 'x')).to.include('NOREPLICAS');
  });

  it('fails if CONFIG SET is forbidden', async () => {
    const { replica, toReplica } = await startPair();
    await replica.cli('ACL', 'SETUSER', 'default', '-config|set');
    expect(notDone(await toReplica.promote(PROMOTE))).to.include('NOPERM');
    expect(answered(await toReplica.probe(TIMEOUT_MS)).role).to.equal('replica');
  });
});
