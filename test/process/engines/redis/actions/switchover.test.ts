import { expect } from 'chai';
import { answered, done } from '../../../../kit/contract/engine-contract.js';
import { startRedis, freshRedis, type RedisProcess } from '../../../../kit/servers/redis-server.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { attach, TIMEOUT_MS, PROMOTE } from '../../../../kit/servers/redis-engine.js';
import { closeAll, connectTo, startPair, waitUntilLinked } from '../redis-bed.js';

const WRITERS = 5;

describe('a switchover between Redis servers', () => {
  afterEach(closeAll);

  it('answers waiting writes with READONLY, loses no write, and needs no second full sync', async () => {
    const { master, replica, toMaster, toReplica } = await startPair();
    const writers = await Promise.all(Array.from({ length: WRITERS }, () => connectTo(master)));
    await Promise.all(writers.map((writer, place) => writer.set(`acknowledged-${place}`, 'x')));

    const held = done(await toMaster.hold(TIMEOUT_MS, TIMEOUT_MS));
    const waiting = writers.map((writer, place) => writer.set(`waiting-${place}`, 'x').then(String, String));
    await waitFor('all writers wait', async () => (await infoOf(master, 'blocked_clients')) === String(WRITERS));
    await waitFor('the replica holds everything', async () => {
      return (answered(await toReplica.probe(TIMEOUT_MS)).position?.offset ?? -1) >= (held?.offset ?? 0);
    });
    done(await toMaster.follow(replica.id, { keepsClients: true, timeoutMs: TIMEOUT_MS }));
    const promoted = done(await toReplica.promote(PROMOTE));
    done(await toMaster.resume({ disconnectsClients: true, timeoutMs: TIMEOUT_MS }));

    for (const answer of await Promise.all(waiting)) expect(answer).to.include('READONLY');
    expect(promoted?.ancestors[0]?.lineage).to.equal(held?.lineage);
    await waitFor('clients were disconnected', () => writers.every((writer) => writer.status === 'end'));
    await waitUntilLinked(toMaster);
    expect(Number(await replica.cli('EXISTS', ...keys('acknowledged')))).to.equal(WRITERS);
    expect(Number(await replica.cli('EXISTS', ...keys('waiting')))).to.equal(0);
    expect(await infoOf(master, 'sync_full')).to.equal('1');
    expect(await infoOf(replica, 'sync_full')).to.equal('0');
    expect(await infoOf(replica, 'sync_partial_ok')).to.not.equal('0');
  });

  it('can be undone: after resume alone, the waiting writes are executed', async () => {
    const { master, toMaster } = await startPair();
    const writer = await connectTo(master);
    done(await toMaster.hold(TIMEOUT_MS, TIMEOUT_MS));
    const waiting = writer.set('waiting', 'x');
    await waitFor('the writer waits', async () => (await infoOf(master, 'blocked_clients')) === '1');
    done(await toMaster.resume({ disconnectsClients: false, timeoutMs: TIMEOUT_MS }));
    expect(await waiting).to.equal('OK');
    expect(writer.status).to.equal('ready');
  });

  it('disconnects clients with follow, but not its own connection, and none if the server already follows', async () => {
    const { master, replica, toReplica } = await startPair();
    let lost = 0;
    toReplica.onConnectionLost(() => (lost += 1));
    const reader = await connectTo(replica);
    done(await toReplica.follow(master.id, { keepsClients: false, timeoutMs: TIMEOUT_MS }));
    expect(await reader.ping()).to.equal('PONG');
    const other = await freshRedis();
    done(await toReplica.follow(other.id, { keepsClients: false, timeoutMs: TIMEOUT_MS }));
    await waitFor('the reader is disconnected', () => reader.status === 'end');
    expect(lost).to.equal(0);
  });

  it('keeps the connections of readers on the promoted replica', async () => {
    const { replica, toReplica } = await startPair();
    const reader = await connectTo(replica);
    done(await toReplica.promote(PROMOTE));
    done(await toReplica.unfence({ timeoutMs: TIMEOUT_MS }));
    expect(await reader.set('key', 'x')).to.equal('OK');
  });

  it('keeps the new roles after a restart', async () => {
    const { master, replica, toMaster, toReplica } = await startPair();
    done(await toReplica.promote(PROMOTE));
    done(await toMaster.follow(replica.id, { keepsClients: false, timeoutMs: TIMEOUT_MS }));
    await Promise.all([master.restart(), replica.restart()]);
    expect(answered(await toReplica.probe(TIMEOUT_MS)).role).to.equal('master');
    expect(answered(await toMaster.probe(TIMEOUT_MS)).upstream?.master).to.equal(replica.id);
  });

  it('works with a master at an IPv6 address', async () => {
    const port = 20_000 + (process.pid % 10_000);
    const master = await startRedis({ host: '::1', port });
    const replica = await freshRedis();
    const toReplica = attach(replica.id);
    done(await toReplica.follow(master.id, { keepsClients: false, timeoutMs: TIMEOUT_MS }));
    expect(answered(await toReplica.probe(TIMEOUT_MS)).upstream?.master).to.equal(`[::1]:${port}`);
    answered(await attach(master.id).probe(TIMEOUT_MS));
  });

  it('shows the priority of master and replica', async () => {
    const { master, replica } = await startPair();
    await master.cli('CONFIG', 'SET', 'replica-priority', '10');
    await replica.cli('CONFIG', 'SET', 'replica-priority', '0');
    expect(answered(await attach(master.id).probe(TIMEOUT_MS)).priority).to.equal(10);
    expect(answered(await attach(replica.id).probe(TIMEOUT_MS)).priority).to.equal(0);
  });
});

function keys(name: string): string[] {
  return Array.from({ length: WRITERS }, (_, place) => `${name}-${place}`);
}

async function infoOf(server: RedisProcess, field: string): Promise<string | undefined> {
  const line = (await server.cli('INFO', 'everything')).split('\r\n').find((text) => text.startsWith(`${field}:`));
  return line?.slice(field.length + 1);
}
