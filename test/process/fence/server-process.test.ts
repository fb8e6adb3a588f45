import { expect } from 'chai';
import { serverId, type ServerId } from '../../../sentinel/index.js';
import { createServerProcess } from '../../../src/host/fence/escalation.js';
import { openLineCoprocess, type LineCoprocess } from '../../../src/platform/processes/coprocess.js';
import { launcherFor } from '../../../src/platform/processes/launcher.js';
import { systemTimers } from '../../../src/platform/timers.js';
import { freshHost } from '../../kit/servers/loopback.js';
import { startRedis, stopAllRedis } from '../../kit/servers/redis-server.js';

describe('the process of a server', () => {
  afterEach(stopAllRedis);

  let program: LineCoprocess;
  beforeEach(
    () => void (program = openLineCoprocess({ launcher: launcherFor('quorate-process'), timers: systemTimers })),
  );
  afterEach(() => program.close());

  const start = () => startRedis({ host: freshHost(), port: 6379 });
  const processOf = (server: ServerId) => createServerProcess(server, () => program);

  it('is killed, even if it is stopped', async () => {
    const server = await start();
    const its = processOf(server.id);
    its.learn(server.pid);
    await server.kill('SIGSTOP');
    const { pid } = server;
    expect(await its.stop(1000)).to.deep.equal({ result: 'done', detail: `process ${pid} was killed` });
    expect(await its.stop(1000)).to.deep.include({
      result: 'done',
      detail: `process ${pid} has exited, and nothing is listening`,
    });
  });

  it('is found if the server listens on all addresses', async () => {
    const host = freshHost();
    const port = 20_000 + (process.pid % 10_000);
    const server = await startRedis({ host, port, args: ['bind 0.0.0.0'] });
    const its = processOf(server.id);
    its.learn(server.pid);
    expect((await its.stop(1000)).result).to.equal('done');
  });

  it('is not killed if the server never reported its PID', async () => {
    expect((await processOf((await start()).id).stop(1000)).result).to.equal('skipped');
  });

  it('is never killed for a server on another host', async () => {
    const server = await startRedis({ host: freshHost(), port: 6379 });
    const its = processOf(serverId('192.0.2.1:6379'));
    its.learn(server.pid);
    expect(await its.stop(1000)).to.deep.equal({
      result: 'skipped',
      detail: 'it is not on this host',
    });
    expect(await server.cli('PING')).to.equal('PONG');
  });

  it('is never this process, nor process 1, nor one that does not exist', async () => {
    const its = processOf((await start()).id);
    for (const pid of [process.pid, 0, 1, -1, 2 ** 30]) {
      its.learn(pid);
      expect((await its.stop(1000)).result, String(pid)).to.equal('skipped');
    }
  });

  it('is not killed if it listens at another address', async () => {
    const [server, other] = [await start(), await start()];
    const its = processOf(server.id);
    its.learn(other.pid);
    expect((await its.stop(1000)).detail).to.include('does not hold the listening socket');
    expect(await other.cli('PING')).to.equal('PONG');
  });

  it('is not killed if another process has replaced it', async () => {
    const server = await start();
    const its = processOf(server.id);
    its.learn(server.pid);
    await server.restart();
    expect((await its.stop(1000)).detail).to.include('another process is listening');
    expect(await server.cli('PING')).to.equal('PONG');
  });

  it('is not killed after the timeout', async () => {
    const server = await start();
    const its = processOf(server.id);
    its.learn(server.pid);
    expect((await its.stop(0)).result).to.equal('failed');
    expect(await server.cli('PING')).to.equal('PONG');
  });
});
