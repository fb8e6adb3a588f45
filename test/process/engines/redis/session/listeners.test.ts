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

  async function forwarded(server: RedisProcess, options: Parameters<typeof attach>[1] = {}): Promise<EngineServer> {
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

  it('bypass its watchdog if its port is forwarded, which only its local monitor reports', async () => {
    const master = await freshRedis();
    const [local, remote] = [await forwarded(master), await forwarded(master, { resolver: resolverOf(freshHost()) })];
    expect([(await reportOf(local)).watchdog, local.hasOtherListener?.()]).to.deep.equal(['bypassed', true]);
    expect((await reportOf(remote)).watchdog).to.equal(undefined);
  });

  it('make a forwarded replica misconfigured, unless the group does without a watchdog', async () => {
    const replica = await freshRedis(`replicaof ${freshHost()} 6379`);
    const report = await reportOf(await forwarded(replica, { isAudited: true }));
    expect(report.refusal).to.equal('misconfigured');
    expect(report.concerns).to.have.length(1);
    expect(report.concerns?.[0]).to.include({ word: 'misconfigured' }).and.not.have.property('isNotice');
    const accepted = await reportOf(await forwarded(replica, { isAudited: true, isWatchdogOff: true }));
    expect([accepted.refusal, accepted.concerns]).to.deep.equal([null, undefined]);
  });

  it('are unknown while the ACL hides them, and are noticed once it no longer does', async () => {
    const master = await freshRedis('user default on nopass ~* +@all -client|info');
    const server = await forwarded(master);
    expect([(await reportOf(server)).watchdog, server.hasOtherListener?.()]).to.deep.equal([undefined, null]);
    await master.cli('ACL', 'SETUSER', 'default', '+client|info');
    expect((await reportOf(server)).watchdog).to.equal('bypassed');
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
