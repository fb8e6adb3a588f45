import { expect } from 'chai';
import { serverId } from '../../../../../sentinel/index.js';
import { systemTimers as timers } from '../../../../../src/platform/timers.js';
import { startStandIns } from '../../../../../tools/bench/scale/stand-in/host.js';
import { askRedis } from '../../../../../tools/local-hosts/redis-client.js';
import { answered, done } from '../../../../kit/contract/engine-contract.js';
import { freshHost } from '../../../../kit/servers/loopback.js';
import { attach, closeAttached, TIMEOUT_MS } from '../../../../kit/servers/redis-engine.js';
import { waitFor } from '../../../../kit/wait-for.js';

const PORT = 10_000;
const LIMIT = { timeoutMs: TIMEOUT_MS };

describe('stand-in servers', () => {
  const hosts: { close(): void }[] = [];
  const changes: string[] = [];

  const start = async (name: string, master: string | null) => {
    const address = freshHost();
    const onWritable = (_port: number, isWritable: boolean) => changes.push(`${name} ${isWritable}`);
    const plan = { address, ports: [PORT], replicationPort: PORT - 1, master, startsFenced: true };
    hosts.push(await startStandIns({ ...plan, timers, onWritable }));
    const engine = attach(serverId(`${address}:${PORT}`), { minReplicas: 1, hasLeases: true });
    const ask = (...command: [string, ...string[]]) =>
      askRedis({ address, port: PORT, command, ...LIMIT }).catch(String);
    const report = async () => answered(await engine.probe(TIMEOUT_MS));
    const linked = () => waitFor(`${name} is linked`, async () => (await report()).upstream?.isLinked === true);
    return { address, engine, ask, report, linked };
  };

  after(async () => {
    await closeAttached();
    for (const host of hosts) host.close();
  });

  it('go through a failover under the Redis engine, and tell when they accept writes', async () => {
    const a = await start('a', null);
    const [b, c] = [await start('b', a.address), await start('c', a.address)];
    const processIds: number[] = [];
    a.engine.onProcess?.((id) => processIds.push(id));
    await Promise.all([b.linked(), c.linked()]);
    expect(await a.ask('SET', 'k', 'v')).to.include('NOREPLICAS');
    done(await a.engine.unfence(LIMIT));
    expect(await a.ask('SET', 'k', 'v')).to.equal('OK');
    expect(await b.ask('SET', 'k', 'v')).to.include('READONLY');
    done(await a.engine.fence(LIMIT));
    const { position } = await a.report();
    await a.ask('SHUTDOWN');
    await waitFor('b has lost its master', async () => (await b.report()).upstream?.isLinked === false);
    expect(await a.engine.ping(TIMEOUT_MS)).to.deep.equal({ kind: 'refused' });

    done(await b.engine.promote(LIMIT));
    done(await b.engine.unfence(LIMIT));
    expect(await b.report()).to.include({ role: 'master', refusal: 'few-replicas' });
    expect((await b.report()).position?.ancestors[0]?.lineage).to.equal(position?.lineage);
    done(await c.engine.follow(b.engine.server, { ...LIMIT, keepsClients: false }));
    await c.linked();
    expect(await b.ask('SET', 'k', 'v')).to.equal('OK');
    done(await b.engine.hold(60_000, TIMEOUT_MS));
    expect(changes).to.deep.equal(['a true', 'a false', 'b true', 'b false']);
    expect(processIds).to.deep.equal([]);
  });
});
