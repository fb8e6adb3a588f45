import { expect } from 'chai';
import type { Socket } from 'node:net';
import { serverId } from '../../../../../sentinel/index.js';
import { bulk, masterReplies, serverInfo, startRedisStub } from '../../../../kit/servers/redis-stub.js';
import { listenAs, type TcpStub } from '../../../../kit/servers/tcp-stub.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { systemTimers } from '../../../../../src/platform/timers.js';
import { attach, closeAttached, TIMEOUT_MS, PROMOTE } from '../../../../kit/servers/redis-engine.js';

describe('Redis session', () => {
  let stub: TcpStub | undefined;

  afterEach(async () => {
    await closeAttached();
    await stub?.close();
  });

  it('uses one connection for all probes', async () => {
    const names: string[] = [];
    stub = await startRedisStub({ replies: recording(names) });
    const server = attach(stub.id);
    const results = await Promise.all([1, 2, 3].map(() => server.probe(TIMEOUT_MS)));
    await server.probe(TIMEOUT_MS);
    expect(results.map(({ kind }) => kind)).to.deep.equal(['answered', 'answered', 'answered']);
    expect(names.filter((name) => name === 'CLIENT SETNAME quorate-test')).to.have.length(1);
  });

  for (const [version, requests] of [
    ['6.2.7', 3],
    ['7.0.0', 1],
  ] as const) {
    it(`reads memory, disk and keys of Redis ${version} with ${requests} INFO`, async () => {
      const sent: string[] = [];
      const changes = {
        'INFO server': serverInfo({ redis_version: version }),
        'INFO keyspace': bulk('db0:keys=1\r\n'),
      };
      const write = (socket: Socket, reply: string) => void (sent.push(reply), socket.write(reply));
      stub = await startRedisStub({ replies: masterReplies(changes), write });
      expect(await attach(stub.id).probe(TIMEOUT_MS)).to.include({ hasData: true });
      // The others: two for the greeting, PING, INFO replication, the priority and the limits.
      expect(sent).to.have.length(6 + requests);
    });
  }

  it('reconnects after a probe that took too long', async () => {
    const names: string[] = [];
    let isMute = false;
    const replies = recording(names);
    stub = await startRedisStub({ replies: (command) => (isMute ? undefined : replies(command)) });
    const server = attach(stub.id);
    await server.probe(TIMEOUT_MS);
    isMute = true;
    expect(await server.probe(30)).to.deep.equal({ kind: 'silent' });
    isMute = false;
    expect((await server.probe(TIMEOUT_MS)).kind).to.equal('answered');
    expect(names.filter((name) => name === 'CLIENT SETNAME quorate-test')).to.have.length(2);
  });

  it('retries once when the connection is closed during a probe', async () => {
    let connections = 0;
    stub = await startRedisStub({
      replies: (command) => (command === 'PING' && ++connections === 1 ? 'close' : masterReplies()(command)),
      write: closing,
    });
    expect((await attach(stub.id).probe(TIMEOUT_MS)).kind).to.equal('answered');
    expect(connections).to.equal(2);
  });

  it('reports a server that closes every connection as silent', async () => {
    let connections = 0;
    stub = await listenAs((socket) => {
      connections += 1;
      socket.destroy();
    });
    expect(await attach(stub.id).probe(TIMEOUT_MS)).to.deep.equal({ kind: 'silent' });
    expect(connections).to.equal(3);
  });

  it('reports a lost connection only when the other side has closed it', async () => {
    const sockets: Socket[] = [];
    stub = await startRedisStub({
      replies: masterReplies(),
      write: (socket, reply) => void (sockets.push(socket), socket.write(reply)),
    });
    let lost = 0;
    const first = attach(stub.id);
    first.onConnectionLost(() => (lost += 1));
    await first.probe(TIMEOUT_MS);
    await first.close();
    expect(lost).to.equal(0);
    const second = attach(stub.id);
    second.onConnectionLost(() => (lost += 1));
    await second.probe(TIMEOUT_MS);
    sockets.at(-1)?.destroy();
    await waitFor('the loss is reported', () => lost === 1);
  });

  it('sends no command if this process was suspended since the action began, even before a timer detects it', async () => {
    const asked: string[] = [];
    stub = await startRedisStub({ replies: recording(asked) });
    const pausedMs = () => TIMEOUT_MS * asked.filter((command) => command === 'INFO replication').length;
    const timers = { ...systemTimers, nowMs: () => systemTimers.nowMs() + pausedMs() };
    const result = await attach(stub.id, { timers }).follow(serverId('10.0.0.9:6379'), {
      keepsClients: true,
      timeoutMs: TIMEOUT_MS,
    });
    expect(result.isDone).to.equal(false);
    expect(asked.filter((command) => command.startsWith('REPLICAOF'))).to.deep.equal([]);
    expect(asked).to.include('INFO replication');
  });

  it('does not close the connection of an action when a probe takes too long', async () => {
    const held: (() => void)[] = [];
    let isSlow = false;
    stub = await startRedisStub({
      replies: masterReplies(),
      write: (socket, reply) => void (isSlow ? held.push(() => socket.write(reply)) : socket.write(reply)),
    });
    const server = attach(stub.id);
    await server.probe(TIMEOUT_MS);
    isSlow = true;
    const promoted = server.promote({ ...PROMOTE, isReturn: true });
    expect(await server.probe(30)).to.deep.equal({ kind: 'silent' });
    for (const release of held) release();
    expect((await promoted).isDone).to.equal(true);
  });

  it('reports a host name as silent, and does not use DNS', async () => {
    const server = attach(serverId('redis.example:6379'));
    expect(await server.probe(TIMEOUT_MS)).to.deep.equal({ kind: 'silent' });
    const result = await server.promote(PROMOTE);
    expect(result.isDone ? '' : result.reason).to.include('redis.example');
  });

  it('limits the number of unanswered requests', async () => {
    stub = await listenAs(() => undefined);
    const server = attach(stub.id);
    const probes = Array.from({ length: 64 }, () => server.probe(TIMEOUT_MS));
    const oldest = probes[0]?.then(() => 'the oldest has timed out');
    expect(await Promise.race([oldest, server.probe(TIMEOUT_MS)])).to.deep.equal({ kind: 'silent' });
    await server.close();
    await Promise.all(probes);
  });
});

function recording(names: string[]) {
  const replies = masterReplies();
  return (command: string) => {
    names.push(command);
    return replies(command);
  };
}

function closing(socket: Socket, reply: string): void {
  if (reply === 'close') socket.destroy();
  else if (!socket.destroyed) socket.write(reply);
}
