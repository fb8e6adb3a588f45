import { connect } from 'node:net';
import { expect } from 'chai';
import { serverId } from '../../../../../sentinel/index.js';
import { pause, systemTimers as timers } from '../../../../../src/platform/timers.js';
import { freshRedis, type RedisProcess } from '../../../../kit/servers/redis-server.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { copyInto } from '../../../../kit/servers/diverged-writes.js';
import { TIMEOUT_MS, attach } from '../../../../kit/servers/redis-engine.js';
import { closeAll } from '../redis-bed.js';

const FOR_EVER = '2147483647';
const OPEN = { timeoutMs: TIMEOUT_MS };

describe('full syncs of a Redis server in a group with leases', () => {
  afterEach(closeAll);

  const startFenced = () => freshRedis('min-replicas-to-write 1000000', 'repl-diskless-sync-delay 5');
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
    const [master, server] = await Promise.all([freshRedis(), freshRedis()]);
    const toServer = led(server);
    await toServer.follow(master.id, { keepsClients: true, timeoutMs: TIMEOUT_MS });
    expect(await delayOf(server)).to.equal(FOR_EVER);
    await waitFor('no delay', async () => (await toServer.probe(TIMEOUT_MS)) && (await delayOf(server)) === '0');
    expect(await toServer.promote(OPEN)).to.include({ isDone: true });
    expect(await delayOf(server)).to.equal('0');
    await server.restart();
    expect(await delayOf(server)).to.equal(FOR_EVER);
  });

  describe('on a replica that looks the same at every probe', () => {
    const isLinked = async (server: RedisProcess) => (await server.cli('INFO')).includes('master_link_status:up');
    async function startReplica() {
      const [master, server] = await Promise.all([freshRedis(), freshRedis()]);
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
      const client = await freshRedis(`replicaof ${server.id.replace(':', ' ')}`);
      await probeUntil('a full sync', () => isLinked(client));
    });
  });

  it('are not served to a waiting client by a fenced master or by a replica without a link', async () => {
    const delay = `repl-diskless-sync-delay ${FOR_EVER}`;
    const server = await freshRedis('min-replicas-to-write 1000000', delay);
    const toServer = led(server);
    await freshRedis(`replicaof ${server.id.replace(':', ' ')}`);
    await waitFor('a waiting client', async () => (await server.cli('INFO')).includes('state=wait_bgsave'));
    const delayAfterProbes = async () => {
      for (const _ of [1, 2, 3]) await toServer.probe(TIMEOUT_MS);
      return delayOf(server);
    };
    expect(await delayAfterProbes()).to.equal(FOR_EVER);
    await toServer.follow((await freshRedis(delay)).id, { keepsClients: true, timeoutMs: TIMEOUT_MS });
    expect(await delayAfterProbes()).to.equal(FOR_EVER);
  });

  it('are withheld from an unknown address while it may be that of a member that is ahead', async () => {
    const server = await freshRedis(`repl-diskless-sync-delay ${FOR_EVER}`);
    const toServer = led(server);
    await freshRedis(`replicaof ${server.id.replace(':', ' ')}`);
    await waitFor('a waiting client', async () => (await server.cli('INFO')).includes('state=wait_bgsave'));
    const lineage = /master_replid:(\w+)/.exec(await server.cli('INFO'))?.[1] ?? null;
    const delayUnder = async (unknownWaitMs: number) => {
      const withheldFrom = [serverId('192.0.2.1:6379')];
      toServer.limitFullSyncs?.({ lineage, withheldFrom, needsBarrier: false, servedTo: [], unknownWaitMs });
      for (const _ of [1, 2, 3]) await toServer.probe(TIMEOUT_MS);
      return delayOf(server);
    };
    expect(await delayUnder(Number.POSITIVE_INFINITY)).to.equal(FOR_EVER);
    expect(await delayUnder(60_000)).to.equal(FOR_EVER);
    await delayUnder(0);
    await waitFor('a full sync', async () => (await server.cli('INFO')).includes('state=online'));
  });

  describe('while a member that is ahead asks for one at every moment', () => {
    const AHEAD = serverId('192.0.2.1:6379');
    const HANDSHAKE = 'REPLCONF ip-address 192.0.2.1 listening-port 6379 capa eof\r\n';
    let stop: () => Promise<number>;

    /** Asks again and again, and withdraws each request after `waitMs`. `stop` tells how many were served. */
    function askAsAhead({ id }: RedisProcess, waitMs: number): void {
      let [isOver, served] = [false, 0];
      const askOnce = async (): Promise<void> => {
        const socket = connect(6379, id.split(':')[0] ?? '').on('error', () => undefined);
        socket.on('data', (bytes) => void (served += Number(bytes.includes('+FULLRESYNC'))));
        const closed = new Promise((resolve) => socket.once('close', resolve));
        socket.write(HANDSHAKE);
        await Promise.race([new Promise((resolve) => socket.once('data', resolve)), closed]);
        socket.write('PSYNC ? -1\r\n');
        await Promise.race([pause(timers, waitMs), closed]);
        socket.destroy();
      };
      const asking = (async () => {
        while (!isOver) await askOnce().then(() => pause(timers, 40));
        return served;
      })();
      stop = () => ((isOver = true), asking);
    }

    afterEach(() => stop());

    it('are served to another replica alone', async () => {
      const server = await freshRedis(`repl-diskless-sync-delay ${FOR_EVER}`);
      const toServer = led(server);
      const replica = await freshRedis(`replicaof ${server.id.replace(':', ' ')}`);
      await waitFor('a waiting client', async () => (await server.cli('INFO')).includes('state=wait_bgsave'));
      const lineage = /master_replid:(\w+)/.exec(await server.cli('INFO'))?.[1] ?? null;
      const rule = { lineage, withheldFrom: [AHEAD], servedTo: [replica.id], unknownWaitMs: 0 };
      toServer.limitFullSyncs?.({ ...rule, needsBarrier: true });
      // Most checks fall between two of its requests.
      askAsAhead(server, 5);
      const isServed = async () =>
        (await toServer.probe(TIMEOUT_MS)) && (await replica.cli('INFO')).includes('master_link_status:up');
      await waitFor('a full sync', isServed, 100_000);
      expect(await stop()).to.equal(0);
      expect(await delayOf(server)).to.equal(FOR_EVER);
    });

    it('are served to lost and found alone, after a save that is in progress', async () => {
      const server = await freshRedis(`repl-diskless-sync-delay ${FOR_EVER}`, 'rdb-key-save-delay 500000');
      await server.cli('SET', 'k', 'v');
      await server.cli('CONFIG', 'SET', 'min-replicas-to-write', '1000000');
      await server.cli('BGSAVE');
      askAsAhead(server, 1000);
      expect(await copyInto(new Map(), led(server))).to.include({ kind: 'copied' });
      expect(await stop()).to.equal(0);
      expect(await delayOf(server)).to.equal(FOR_EVER);
    });
  });
});
