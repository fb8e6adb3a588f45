import { readFile } from 'node:fs/promises';
import { expect } from 'chai';
import { Redis } from 'ioredis';
import { answered, done, notDone } from '../../../../kit/contract/engine-contract.js';
import { freshHost } from '../../../../kit/servers/loopback.js';
import { startRedis, stopAllRedis, type RedisProcess } from '../../../../kit/servers/redis-server.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { attach, closeAttached, TIMEOUT_MS } from '../../../../kit/servers/redis-engine.js';

const FENCED = { timeoutMs: TIMEOUT_MS, unfences: false };
const OPENED = { timeoutMs: TIMEOUT_MS, unfences: true };

describe('a fenced promotion of a Redis server', () => {
  afterEach(async () => {
    await closeAttached();
    await stopAllRedis();
  });

  const startPair = async () => {
    const master = await startRedis({ host: freshHost(), port: 6379 });
    const replica = await startRedis({ host: freshHost(), port: 6379, replicaOf: master });
    const quorate = attach(replica.id);
    await waitFor('the replica is linked', async () => {
      return answered(await quorate.probe(TIMEOUT_MS)).upstream?.isLinked === true;
    });
    return { master, replica, quorate };
  };

  it('lets no write through at any moment, however often a client tries', async () => {
    const { replica, quorate } = await startPair();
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
    done(await quorate.promote(FENCED));
    await waitFor('the client is refused by the fence', () => (answers.get('NOREPLICAS') ?? 0) > 100);
    expect(answered(await quorate.probe(TIMEOUT_MS))).to.deep.include({ role: 'master', isFenced: true });
    expect([...answers.keys()].toSorted()).to.deep.equal(['NOREPLICAS', 'READONLY']);
    done(await quorate.unfence({ timeoutMs: TIMEOUT_MS }));
    await waitFor('writes flow', () => (answers.get('OK') ?? 0) > 100);
    isOver = true;
    await writing;
    client.disconnect();
  });

  it('unfences the server immediately on request, with the limits of the group', async () => {
    const { replica, quorate } = await startPair();
    done(await quorate.fence({ timeoutMs: TIMEOUT_MS }));
    done(await attach(replica.id, { replicaTimeoutSeconds: 4 }).promote(OPENED));
    expect(await replica.cli('SET', 'key', 'x')).to.equal('OK');
    expect(await limitsOf(replica)).to.equal('0/4');
  });

  for (const order of [FENCED, OPENED]) {
    it(`makes a server that is promoted ${order.unfences ? 'unfenced' : 'fenced'} start fenced the next time`, async () => {
      const { replica, quorate } = await startPair();
      done(await quorate.promote(order));
      await replica.restart();
      expect(answered(await quorate.probe(TIMEOUT_MS))).to.deep.include({ role: 'master', isFenced: true });
      expect(await readFile(`${replica.dir}/redis.conf`, 'utf8')).to.include('min-replicas-to-write 1000000');
    });
  }

  it('changes nothing on a master that never lost its role', async () => {
    const { master } = await startPair();
    done(await attach(master.id).promote({ ...FENCED, isReturn: true }));
    expect(await master.cli('SET', 'key', 'x')).to.equal('OK');
  });

  it('fences or unfences a server that is already a master', async () => {
    const { master } = await startPair();
    const quorate = attach(master.id);
    done(await quorate.promote(FENCED));
    expect(await master.cli('SET', 'key', 'x')).to.include('NOREPLICAS');
    done(await quorate.promote(OPENED));
    expect(await master.cli('SET', 'key', 'x')).to.equal('OK');
  });

  it('fails if CONFIG SET is forbidden, but an unfenced promotion works', async () => {
    const { replica, quorate } = await startPair();
    await replica.cli('ACL', 'SETUSER', 'default', '-config|set');
    expect(notDone(await quorate.promote(FENCED))).to.include('NOPERM');
    expect(answered(await quorate.probe(TIMEOUT_MS)).role).to.equal('replica');
    done(await quorate.promote(OPENED));
    expect(await replica.cli('SET', 'key', 'x')).to.equal('OK');
  });
});

async function limitsOf(server: RedisProcess): Promise<string> {
  const [replicas, lag] = await Promise.all(
    ['min-replicas-to-write', 'min-replicas-max-lag'].map((name) => server.cli('CONFIG', 'GET', name)),
  );
  return `${replicas?.split('\n')[1]}/${lag?.split('\n')[1]}`;
}
