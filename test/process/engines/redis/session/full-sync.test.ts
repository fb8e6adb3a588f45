import { expect } from 'chai';
import { serverId } from '../../../../../sentinel/index.js';
import { freshHost } from '../../../../kit/servers/loopback.js';
import { startRedis, stopAllRedis, type RedisProcess } from '../../../../kit/servers/redis-server.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { copyInto } from '../../../../kit/servers/diverged-writes.js';
import { TIMEOUT_MS, attach, closeAttached } from '../../../../kit/servers/redis-engine.js';

const FOR_EVER = '2147483647';
const OPEN = { timeoutMs: TIMEOUT_MS };

describe('full syncs of a Redis server in a group with leases', () => {
  afterEach(async () => {
    await closeAttached();
    await stopAllRedis();
  });

  const start = (...args: string[]) => startRedis({ host: freshHost(), port: 6379, args });
  const startFenced = () => start('min-replicas-to-write 1000000', 'repl-diskless-sync-delay 5');
  const led = ({ id }: RedisProcess) => attach(id, { hasLeases: true });
  const delayOf = async (server: RedisProcess) =>
    (await server.cli('CONFIG', 'GET', 'repl-diskless-sync-delay')).split('\n')[1];

  it('are withheld by a master that starts fenced until it is unfenced, and from the start of its next process', async () => {
    const server = await startFenced();
    const toServer = led(server);
    await toServer.probe(TIMEOUT_MS);
    await waitFor('an endless delay', async () => (await delayOf(server)) === FOR_EVER);
    expect(await toServer.unfence(OPEN)).to.include({ isDone: true });
    expect(await delayOf(server)).to.equal('0');
    await server.restart();
    expect(await delayOf(server)).to.equal(FOR_EVER);
    expect(await server.cli('SET', 'k', 'v')).to.include('NOREPLICAS');
  });

  it('are served by a replica once it is linked, and by a successor immediately, but not by its next process', async () => {
    const [master, server] = await Promise.all([start(), start()]);
    const toServer = led(server);
    await toServer.follow(master.id, { keepsClients: true, timeoutMs: TIMEOUT_MS });
    expect(await delayOf(server)).to.equal(FOR_EVER);
    await waitFor('no delay', async () => (await toServer.probe(TIMEOUT_MS)) && (await delayOf(server)) === '0');
    expect(await toServer.promote({ ...OPEN, unfences: false })).to.include({ isDone: true });
    expect(await delayOf(server)).to.equal('0');
    await server.restart();
    expect(await delayOf(server)).to.equal(FOR_EVER);
  });

  describe('on a replica that looks the same at every probe', () => {
    const isLinked = async (server: RedisProcess) => (await server.cli('INFO')).includes('master_link_status:up');
    async function startReplica() {
      const [master, server] = await Promise.all([start(), start()]);
      const toServer = led(server);
      const probeUntil = (what: string, isMet: () => Promise<boolean>) =>
        waitFor(what, async () => (await toServer.probe(TIMEOUT_MS)) && isMet(), 10_000);
      await toServer.follow(master.id, { keepsClients: true, timeoutMs: TIMEOUT_MS });
      await waitFor('a link', () => isLinked(server));
      await probeUntil('no delay', async () => (await delayOf(server)) === '0');
      return { master, server, toServer, probeUntil };
    }

    it('are served again after a reinit that ended between two probes', async () => {
      const { master, server, toServer, probeUntil } = await startReplica();
      const control = { signal: new AbortController().signal, onPercent: () => undefined };
      await toServer.runJob?.({ kind: 'reinit', master: master.id }, control);
      await waitFor('a link', () => isLinked(server));
      expect(await delayOf(server)).to.equal(FOR_EVER);
      await probeUntil('no delay', async () => (await delayOf(server)) === '0');
    });

    it('are served to a waiting client, even if another program has withheld them', async () => {
      const { server, probeUntil } = await startReplica();
      await server.cli('CONFIG', 'SET', 'repl-diskless-sync-delay', FOR_EVER);
      const client = await start(`replicaof ${server.id.replace(':', ' ')}`);
      await probeUntil('a full sync', () => isLinked(client));
    });
  });

  it('are not served to a waiting client by a fenced master or by a replica without a link', async () => {
    const delay = `repl-diskless-sync-delay ${FOR_EVER}`;
    const server = await start('min-replicas-to-write 1000000', delay);
    const toServer = led(server);
    await start(`replicaof ${server.id.replace(':', ' ')}`);
    await waitFor('a waiting client', async () => (await server.cli('INFO')).includes('state=wait_bgsave'));
    const delayAfterProbes = async () => {
      for (const _ of [1, 2, 3]) await toServer.probe(TIMEOUT_MS);
      return delayOf(server);
    };
    expect(await delayAfterProbes()).to.equal(FOR_EVER);
    await toServer.follow((await start(delay)).id, { keepsClients: true, timeoutMs: TIMEOUT_MS });
    expect(await delayAfterProbes()).to.equal(FOR_EVER);
  });

  it('are withheld from an unknown address while it may be that of a member that is ahead', async () => {
    const server = await start(`repl-diskless-sync-delay ${FOR_EVER}`);
    const toServer = led(server);
    await start(`replicaof ${server.id.replace(':', ' ')}`);
    await waitFor('a waiting client', async () => (await server.cli('INFO')).includes('state=wait_bgsave'));
    const lineage = /master_replid:(\w+)/.exec(await server.cli('INFO'))?.[1] ?? null;
    const delayUnder = async (unknownWaitMs: number) => {
      toServer.limitFullSyncs?.({ lineage, withheldFrom: [serverId('192.0.2.1:6379')], servedTo: [], unknownWaitMs });
      for (const _ of [1, 2, 3]) await toServer.probe(TIMEOUT_MS);
      return delayOf(server);
    };
    expect(await delayUnder(Number.POSITIVE_INFINITY)).to.equal(FOR_EVER);
    expect(await delayUnder(60_000)).to.equal(FOR_EVER);
    await delayUnder(0);
    await waitFor('a full sync', async () => (await server.cli('INFO')).includes('state=online'));
  });

  it('are withheld again after the data was saved to lost and found', async () => {
    const server = await start(`repl-diskless-sync-delay ${FOR_EVER}`);
    await server.cli('SET', 'k', 'v');
    expect(await copyInto(new Map(), led(server))).to.include({ kind: 'copied' });
    expect(await delayOf(server)).to.equal(FOR_EVER);
  });
});
