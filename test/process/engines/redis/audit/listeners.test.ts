import { expect } from 'chai';
import type { EngineServer } from '../../../../../src/engines/contract/engine.js';
import { systemTimers } from '../../../../../src/platform/timers.js';
import { askRedis } from '../../../../../tools/local-hosts/redis-client.js';
import { answered, done } from '../../../../kit/contract/engine-contract.js';
import { freshHost } from '../../../../kit/servers/loopback.js';
import { attach, resolverOf, TIMEOUT_MS } from '../../../../kit/servers/redis-engine.js';
import { freshRedis, type RedisProcess } from '../../../../kit/servers/redis-server.js';
import { forwardTo, type TcpStub } from '../../../../kit/servers/tcp-stub.js';
import { closeAll } from '../redis-bed.js';

describe('the listeners of a Redis server', () => {
  let skippedMs = 0;
  const led = { hasLeases: true, timers: { ...systemTimers, nowMs: () => systemTimers.nowMs() + skippedMs } };
  const forwarders: TcpStub[] = [];

  /** The report of a probe one second later. */
  async function reportOf(server: EngineServer) {
    skippedMs += 1000;
    return answered(await server.probe(TIMEOUT_MS));
  }

  async function forwarded(
    server: Pick<RedisProcess, 'host' | 'port'>,
    options: Parameters<typeof attach>[1] = {},
  ): Promise<EngineServer> {
    const host = freshHost();
    const forwarder = await forwardTo(server, host);
    forwarders.push(forwarder);
    return attach(forwarder.id, { ...led, resolver: resolverOf(host), ...options });
  }

  afterEach(async () => {
    await closeAll();
    await Promise.all(forwarders.splice(0).map((each) => each.close()));
  });

  it('leave it without a watchdog, and fenced, while its port is another one than at its start', async () => {
    const master = await freshRedis();
    const server = attach(master.id, { ...led, resolver: resolverOf(master.host) });
    const unfence = () => server.unfence({ timeoutMs: TIMEOUT_MS });
    await reportOf(server);
    await master.cli('CONFIG', 'SET', 'port', String(master.port + 1));
    expect((await reportOf(server)).watchdog).to.equal('lost');
    expect(await unfence()).to.include({ isDone: false });
    const command = ['CONFIG', 'SET', 'port', String(master.port)] as const;
    await askRedis({ address: master.host, port: master.port + 1, command, timeoutMs: TIMEOUT_MS });
    expect(answered(await server.probe(TIMEOUT_MS)).watchdog).to.equal(undefined);
    done(await unfence());
  });

  it('do the same while its port is forwarded, which only its local monitor reports', async () => {
    const master = await freshRedis();
    const local = await forwarded(master, { isAudited: true });
    expect(await reportOf(local)).to.include({ watchdog: 'lost', isUnpromotable: true });
    expect(await local.unfence({ timeoutMs: TIMEOUT_MS })).to.include({ isDone: false });
    expect((await local.findBypass?.(TIMEOUT_MS))?.problem).to.include(`is forwarded to ${master.id}`);
    const remote = await forwarded(master, { resolver: resolverOf(freshHost()) });
    expect((await reportOf(remote)).watchdog).to.equal(undefined);
  });

  it('may be forwarded in a group that does without a watchdog', async () => {
    const server = await forwarded(await freshRedis(), { isAudited: true, isWatchdogOff: true });
    const { watchdog, concerns } = await reportOf(server);
    expect([watchdog, concerns, server.hasOtherListener?.()]).to.deep.equal(['failing', undefined, true]);
    done(await server.unfence({ timeoutMs: TIMEOUT_MS }));
  });

  it('count as forwarded while the ACL hides them, unless its process is seen to have the port', async () => {
    const master = await freshRedis('user default on nopass ~* +@all -client|info');
    const direct = attach(master.id, { ...led, resolver: resolverOf(master.host) });
    expect([(await reportOf(direct)).watchdog, direct.hasOtherListener?.()]).to.deep.equal([undefined, false]);
    await master.cli('CONFIG', 'SET', 'port', '6390');
    const server = await forwarded({ ...master, port: 6390 }, { isAudited: true });
    expect(await reportOf(server)).to.include({ watchdog: 'lost' });
    const command = ['ACL', 'SETUSER', 'default', '+client|info'] as const;
    await askRedis({ address: master.host, port: 6390, command, timeoutMs: TIMEOUT_MS });
    expect((await reportOf(server)).concerns?.at(-1)?.text).to.include(`is forwarded to ${master.host}:6390`);
  });

  it('include a Unix socket that the ACL has hidden at first, on a port that has not moved', async () => {
    const master = await freshRedis('unixsocket local.sock', 'user default on nopass ~* +@all -config|get');
    const server = attach(master.id, { ...led, resolver: resolverOf(master.host) });
    await reportOf(server);
    expect(server.hasOtherListener?.()).to.equal(null);
    await master.cli('ACL', 'SETUSER', 'default', '+config|get');
    expect([(await reportOf(server)).watchdog, server.hasOtherListener?.()]).to.deep.equal([undefined, true]);
  });
});
