import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { serverId, type ServerId } from '../../../sentinel/index.js';
import { SingleProcess } from '../../../src/host/fence/server-process.js';
import { openLineCoprocess, type LineCoprocess } from '../../../src/platform/processes/coprocess.js';
import { launcherFor } from '../../../src/platform/processes/launcher.js';
import { uptimeAfter } from '../../../src/platform/processes/uptime.js';
import { systemTimers } from '../../../src/platform/timers.js';
import { done } from '../../kit/contract/engine-contract.js';
import { waitFor } from '../../kit/wait-for.js';
import { freshHost } from '../../kit/servers/loopback.js';
import { startRedis, stopAllRedis, freshRedis } from '../../kit/servers/redis-server.js';

describe('the process of a server', () => {
  afterEach(stopAllRedis);

  let program: LineCoprocess;
  beforeEach(
    () => void (program = openLineCoprocess({ launcher: launcherFor('quorate-process'), timers: systemTimers })),
  );
  afterEach(() => program.close());

  const processOf = (server: ServerId) =>
    new SingleProcess(server, { open: () => program, uptimeAfter, isStopping: async () => false });
  const kill = async (its: SingleProcess, timeoutMs: number) => {
    const result = await its.signal('kill', timeoutMs);
    if (result.isDone) return { result: 'done', detail: result.text };
    return { result: result.isForbidden === true ? 'skipped' : 'failed', detail: result.reason };
  };
  const startKnown = async (...args: string[]) => {
    const server = await freshRedis(...args);
    const its = processOf(server.id);
    its.learn(server.pid);
    return { server, its, activity: async () => (await its.inspect(5000)).activity };
  };

  it('keeps its data while it is suspended', async () => {
    const { server, its } = await startKnown();
    await server.cli('SET', 'key', 'x');
    done(await its.signal('suspend', 5000));
    await waitFor('the process is stopped', () => /\) T /.test(readFileSync(`/proc/${server.pid}/stat`, 'utf8')));
    expect(await its.inspect(5000)).to.include({ activity: 'unknown', isStopped: true });
    done(await its.signal('wake', 5000));
    expect(await server.cli('GET', 'key')).to.equal('x');
  });

  it('shows a slow command', async () => {
    const { server, activity } = await startKnown();
    await waitFor('an idle server', async () => (await activity()) === 'unknown');
    void server.cli('EVAL', 'while true do end', '0').catch(String);
    await waitFor('the slow command', async () => (await activity()) === 'slow-command');
  });

  it('shows a save, and is not killed in it', async () => {
    const { server, its, activity } = await startKnown('rdb-key-save-delay 30000000');
    await server.cli('SET', 'key', 'x');
    void server.cli('SAVE').catch(String);
    await waitFor('the save', async () => (await activity()) === 'saving');
    expect(await kill(its, 5000)).to.deep.equal({
      result: 'skipped',
      detail: `process ${server.pid} is saving its data`,
    });
    expect(server.isAlive()).to.equal(true);
  });

  it('shows that the next process is loading its data', async () => {
    const { server, activity } = await startKnown('key-load-delay 30000000');
    await server.cli('SET', 'key', 'x');
    await server.save();
    void server.restart().catch(String);
    await waitFor('the load', async () => (await activity()) === 'loading');
  });

  it('shows whether it listens on a Unix socket', async () => {
    const [plain, local] = [await startKnown(), await startKnown('unixsocket local.sock')];
    expect(await plain.its.inspect(5000)).to.include({ hasOtherListener: false });
    expect(await local.its.inspect(5000)).to.include({ hasOtherListener: true });
  });

  it('is killed, even if it is stopped', async () => {
    const { server, its } = await startKnown();
    await server.kill('SIGSTOP');
    const { pid } = server;
    expect(await kill(its, 5000)).to.deep.equal({ result: 'done', detail: `process ${pid} was killed` });
    expect(await kill(its, 5000)).to.deep.include({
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
    expect((await kill(its, 5000)).result).to.equal('done');
  });

  it('is not killed if the server never reported its PID', async () => {
    expect((await kill(processOf((await freshRedis()).id), 5000)).result).to.equal('skipped');
  });

  it('is never killed for a server on another host', async () => {
    const server = await freshRedis();
    const its = processOf(serverId('192.0.2.1:6379'));
    its.learn(server.pid);
    expect(await kill(its, 5000)).to.deep.equal({
      result: 'skipped',
      detail: 'it is not on this host',
    });
    expect(await server.cli('PING')).to.equal('PONG');
  });

  it('is never this process, nor process 1, nor one that does not exist', async () => {
    const its = processOf((await freshRedis()).id);
    for (const pid of [process.pid, 0, 1, -1, 2 ** 30]) {
      its.learn(pid);
      expect((await kill(its, 5000)).result, String(pid)).to.equal('skipped');
    }
  });

  it('is not killed if it listens at another address', async () => {
    const [server, other] = [await freshRedis(), await freshRedis()];
    const its = processOf(server.id);
    its.learn(other.pid);
    expect((await kill(its, 5000)).detail).to.include('does not hold the listening socket');
    expect(await other.cli('PING')).to.equal('PONG');
  });

  it('is not killed if another process has replaced it', async () => {
    const { server, its } = await startKnown();
    await server.restart();
    expect((await kill(its, 5000)).detail).to.include('another process is listening');
    expect(await server.cli('PING')).to.equal('PONG');
  });

  it('is not killed after the timeout', async () => {
    const { server, its } = await startKnown();
    expect((await kill(its, 0)).result).to.equal('failed');
    expect(await server.cli('PING')).to.equal('PONG');
  });
});
