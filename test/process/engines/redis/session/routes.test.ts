import { expect } from 'chai';
import type { EngineServer } from '../../../../../src/engines/contract/engine.js';
import { systemTimers } from '../../../../../src/platform/timers.js';
import { makeCertificates } from '../../../../kit/certificates.js';
import { answered, done } from '../../../../kit/contract/engine-contract.js';
import { waitForEqual, waitForLink } from '../../../../kit/servers/diverged-writes.js';
import { freshHost } from '../../../../kit/servers/loopback.js';
import { attacher, PROMOTE, TIMEOUT_MS } from '../../../../kit/servers/redis-engine.js';
import { startRedis, freshRedis, freshReplica, type RedisProcess } from '../../../../kit/servers/redis-server.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { closeAll } from '../redis-bed.js';

const FOLLOW = { keepsClients: true, timeoutMs: TIMEOUT_MS };

describe('the master that a Redis replica follows', () => {
  let skippedMs = 0;
  const timers = { ...systemTimers, nowMs: () => systemTimers.nowMs() + skippedMs };
  const upstreamOf = async (server: EngineServer) => answered(await server.probe(TIMEOUT_MS)).upstream;
  const targetOf = async (server: RedisProcess) => (await server.cli('ROLE')).split('\n').slice(1, 3).join(':');

  /** Probes the servers in this order, once a second of the engine's time. */
  async function pass(seconds: number, ...servers: readonly EngineServer[]): Promise<void> {
    for (let second = 0; second < seconds; second++, skippedMs += 1000)
      for (const server of servers) await server.probe(TIMEOUT_MS);
  }

  afterEach(closeAll);

  it('is recognized by its TLS port, which is also used after a failover', async () => {
    const hosts = [freshHost(), freshHost()] as const;
    const certificates = await makeCertificates(hosts);
    try {
      const args = ['tls-port 6380', 'tls-replication yes', ...certificates.redisLines];
      const first = await startRedis({ host: hosts[0], port: 6379, args });
      const second = await startRedis({ host: hosts[1], port: 6379, args, replicaOf: { host: hosts[0], port: 6380 } });
      await waitForLink(second);
      const attach = attacher({ hasLeases: true });
      const [toFirst, toSecond] = [attach(first.id), attach(second.id)];
      await pass(1, toSecond, toFirst);
      expect(await upstreamOf(toSecond)).to.include({ master: first.id, isLinked: true });
      expect(answered(await toFirst.probe(TIMEOUT_MS)).replicas).to.deep.equal([second.id]);
      done(await toSecond.promote(PROMOTE));
      done(await toFirst.follow(second.id, FOLLOW));
      await waitForLink(first);
      expect(await targetOf(first)).to.equal(`${second.host}:6380`);
    } finally {
      await certificates.remove();
    }
  });

  async function withSecondNetwork() {
    const [host, other] = [freshHost(), freshHost()];
    const master = await startRedis({ host, port: 6379, args: [`bind ${host} ${other}`] });
    const replica = await startRedis({ host: freshHost(), port: 6379, replicaOf: { host: other, port: 6379 } });
    await waitForEqual(master, replica);
    const attach = attacher({ hasLeases: true, timers });
    const [toMaster, toReplica] = [attach(master.id), attach(replica.id)];
    await pass(1, toMaster, toReplica);
    return { master, replica, toMaster, toReplica, other };
  }

  it('is recognized on another network by its replication ID, also after it has died', async () => {
    const { master, replica, toReplica, other } = await withSecondNetwork();
    done(await toReplica.follow(master.id, FOLLOW));
    expect(await targetOf(replica)).to.equal(`${other}:6379`);
    await master.kill('SIGKILL');
    await pass(20, toReplica);
    expect((await upstreamOf(toReplica))?.master).to.equal(master.id);
  });

  it('is followed at its own address once the other network has failed', async () => {
    const { master, replica, toMaster, toReplica } = await withSecondNetwork();
    await master.cli('CONFIG', 'SET', 'bind', master.host);
    await master.cli('CLIENT', 'KILL', 'TYPE', 'replica');
    await waitFor('the loss of the link', async () => (await upstreamOf(toReplica))?.isLinked === false);
    await pass(12, toMaster, toReplica);
    done(await toReplica.follow(master.id, FOLLOW));
    expect(await targetOf(replica)).to.equal(master.id);
  });

  it('is not a foreign server, however well that link works', async () => {
    const { master, replica, toMaster, toReplica } = await withSecondNetwork();
    const foreign = await freshRedis();
    await replica.cli('REPLICAOF', foreign.host, '6379');
    await waitForLink(replica);
    await pass(1, toMaster, toReplica);
    expect((await upstreamOf(toReplica))?.master)
      .to.equal(foreign.id)
      .and.not.equal(master.id);
  });

  it('is reached through another member again if the correction of that fails', async () => {
    const master = await freshRedis();
    const middle = await freshReplica(master);
    await waitForLink(middle);
    const last = await freshReplica(middle);
    await waitForLink(last);
    const attach = attacher({ hasLeases: true, timers });
    const [toMaster, toMiddle, toLast] = [attach(master.id), attach(middle.id), attach(last.id)];
    await pass(1, toMaster, toMiddle, toLast);
    expect((await upstreamOf(toLast))?.master).to.equal(middle.id);
    // Established connections remain.
    await master.cli('CONFIG', 'SET', 'port', '6390');
    done(await toLast.follow(master.id, FOLLOW));
    await pass(12, toMaster, toMiddle, toLast);
    expect((await upstreamOf(toLast))?.master).not.to.equal(master.id);
    expect(await toLast.follow(master.id, FOLLOW))
      .to.have.property('reason')
      .that.includes(`through ${middle.id}`);
    await waitForLink(last);
    await pass(2, toMaster, toMiddle, toLast);
    expect(await upstreamOf(toLast)).to.include({ master: master.id, isLinked: true });
    expect(await targetOf(last)).to.equal(middle.id);
  });
});
