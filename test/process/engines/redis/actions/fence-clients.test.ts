import { expect } from 'chai';
import type { EngineServer } from '../../../../../src/engines/contract/engine.js';
import { done } from '../../../../kit/contract/engine-contract.js';
import { freshRedis, type RedisProcess } from '../../../../kit/servers/redis-server.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { attach, TIMEOUT_MS } from '../../../../kit/servers/redis-engine.js';
import { closeAll, connectTo } from '../redis-bed.js';

describe('the clients of a fenced Redis server', () => {
  let server: RedisProcess;
  let quorate: EngineServer;

  beforeEach(async () => {
    server = await freshRedis();
    quorate = attach(server.id);
  });

  afterEach(closeAll);
  const fence = async (): Promise<void> => {
    done(await quorate.fence({ timeoutMs: TIMEOUT_MS }));
  };
  const dismiss = async (): Promise<void> => {
    done(await quorate.dismiss(TIMEOUT_MS));
  };

  it('cannot finish transactions that they began before', async () => {
    const client = await connectTo(server);
    await client.call('MULTI');
    await client.call('SET', 'key', 'x');
    await fence();
    const answer = await client.call('EXEC').then(String, String);
    expect(answer).to.include('EXECABORT').and.to.include('NOREPLICAS');
    expect(await server.cli('EXISTS', 'key')).to.equal('0');
  });

  it('can still read in a transaction', async () => {
    const client = await connectTo(server);
    await client.call('MULTI');
    await client.call('GET', 'key');
    await fence();
    expect(await client.call('EXEC')).to.deep.equal([null]);
  });

  const waits: readonly [string, readonly [string, ...string[]]][] = [
    ['a list', ['BLPOP', 'list', '0']],
    ['a move between lists', ['BLMOVE', 'list', 'other', 'LEFT', 'LEFT', '0']],
    ['a stream', ['XREAD', 'BLOCK', '0', 'STREAMS', 'stream', '$']],
    ['a replica', ['WAIT', '1', '0']],
  ];
  for (const [what, [command, ...words]] of waits) {
    it(`stop waiting for ${what} when they are disconnected`, async () => {
      const client = await connectTo(server);
      await client.set('key', 'x');
      const waiting = client.call(command, ...words).then(String, (error: Error) => error.message);
      await waitFor('the client waits', async () => (await blockedClients(server)) === '1');
      await fence();
      await dismiss();
      expect(await waiting).to.include('closed');
      expect(await blockedClients(server)).to.equal('0');
    });
  }

  it('lose their subscriptions when they are disconnected', async () => {
    const client = await connectTo(server);
    await client.subscribe('channel');
    await fence();
    await dismiss();
    await waitFor('the subscriber is disconnected', () => client.status === 'end');
  });

  it('can reconnect and read', async () => {
    await server.cli('SET', 'key', 'x');
    await fence();
    await dismiss();
    const client = await connectTo(server);
    expect(await client.get('key')).to.equal('x');
    expect(await client.set('key', 'y').then(String, String)).to.include('NOREPLICAS');
  });

  it('are disconnected without the connection of the monitor', async () => {
    let lost = 0;
    quorate.onConnectionLost(() => (lost += 1));
    await fence();
    await dismiss();
    await quorate.probe(TIMEOUT_MS);
    expect(lost).to.equal(0);
  });
});

async function blockedClients(server: RedisProcess): Promise<string | undefined> {
  return /blocked_clients:(\d+)/.exec(await server.cli('INFO', 'clients'))?.[1];
}
