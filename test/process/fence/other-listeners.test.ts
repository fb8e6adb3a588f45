import { expect } from 'chai';
import { createRedisEngine } from '../../../src/engines/redis/engine.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { makeCertificates } from '../../kit/certificates.js';
import { resolverOf } from '../../kit/servers/redis-engine.js';
import { freshRedis, stopAllRedis } from '../../kit/servers/redis-server.js';

describe('the first probe of a Redis server', () => {
  after(stopAllRedis);

  /** Whether the engine has announced another listener by the end of the probe, and whether the server has one. */
  async function findingsWith(...lines: readonly string[]): Promise<readonly unknown[]> {
    const { id, host } = await freshRedis(...lines);
    const access = { auth: { user: null, password: null }, tls: null, clientName: 'test' };
    const engine = createRedisEngine({
      ...access,
      replicaTimeoutSeconds: 10,
      timers,
      hasLeases: true,
      resolver: resolverOf(host),
    });
    const named: string[] = [];
    engine.onOtherListener?.((server) => named.push(server));
    const server = engine.attach(id);
    try {
      expect((await server.ping(5000)).kind).to.equal('answered');
      return [named.includes(id), server.hasOtherListener?.()];
    } finally {
      await server.close();
    }
  }

  it('finds no other listener by default', async () => {
    expect(await findingsWith()).to.deep.equal([false, false]);
  });

  it('finds a Unix socket', async () => {
    expect(await findingsWith('unixsocket local.sock')).to.deep.equal([true, true]);
  });

  it('finds a second port', async () => {
    const certificates = await makeCertificates(['127.0.0.1']);
    expect(await findingsWith('tls-port 6380', ...certificates.redisLines)).to.deep.equal([true, true]);
    await certificates.remove();
  });
});
