import { execFile } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { LabHost } from '../../kit/lab/hosts/lab-host.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import type { Lab } from '../../kit/lab/lab.js';
import { useLab } from '../../kit/lab/use-lab.js';
import { SOON_MS } from '../../kit/soon.js';
import { waitFor } from '../../kit/wait-for.js';

/** For a client that must not get through. A replica tries to connect once a second. */
const GIVE_UP_MS = 1500;

describe('a Redis that restarts empty, as a writable master that serves full syncs at once', () => {
  let lab: Lab;
  let master: LabHost;
  let replica: LabHost;

  useLab({ program: { ...quoratedProgram(), redisLines: [] } }, (opened) => (lab = opened));

  beforeEach(async () => {
    master = await lab.master();
    replica = lab.host((master.number % 3) + 1);
    await waitFor('a write', async () => (await ask(master, SOON_MS, 'SET', 'kept', 'yes')) === 'OK');
    await expectKept();
  });

  /** From the host of the clients. Empty if there is no response. */
  function ask({ address }: LabHost, withinMs: number, ...command: string[]): Promise<string> {
    const words = [...lab.network.inside(lab.clientHost), 'timeout', String(withinMs / 1000), 'redis-cli'];
    return new Promise((resolve) =>
      execFile('ip', [...words, '-h', address, ...command], (_, out) => resolve(out.trim())),
    );
  }

  async function expectKept(): Promise<void> {
    for (const host of lab.hosts)
      await waitFor(`the data on ${host.address}`, async () => (await ask(host, SOON_MS, 'GET', 'kept')) === 'yes');
  }

  async function restartStock(host: LabHost): Promise<void> {
    const [file, server] = [join(host.dir, 'redis.conf'), lab.server(host.number)];
    server.kill('SIGKILL');
    await server.ended();
    const own = readFileSync(file, 'utf8').match(/^(?:bind|port|protected-mode|dir|replica-announce-ip)\b.*$/gm) ?? [];
    writeFileSync(file, [...own, 'save ""', 'repl-diskless-sync-delay 0', ''].join('\n'));
    rmSync(join(host.dir, 'dump.rdb'), { force: true });
    await server.restart();
  }

  const awaitStart = (host: LabHost) =>
    waitFor('the server', async () => (await host.ask('redis', 'PING').catch(() => null)) === 'PONG');

  it('gets no write and overwrites no replica, if it was the master and its monitor has the lease', async () => {
    // The replicas get there first.
    master.monitor.kill('SIGSTOP');
    await restartStock(master);
    await awaitStart(master);
    expect(await ask(master, GIVE_UP_MS, 'SET', 'lost', 'yes')).to.equal('');
    master.monitor.kill('SIGCONT');
    await waitFor('a refusal', async () => {
      const answer = await ask(master, SOON_MS, 'SET', 'lost', 'yes');
      expect(answer).not.to.equal('OK');
      return answer.startsWith('READONLY');
    });
    await lab.settle();
    await expectKept();
  });

  it('is closed until its dead monitor returns, if it was a replica, which served reads until then @long', async () => {
    replica.monitor.kill('SIGKILL');
    await replica.monitor.ended();
    expect(await ask(replica, SOON_MS, 'GET', 'kept')).to.equal('yes');
    await restartStock(replica);
    await awaitStart(replica);
    expect(await ask(replica, GIVE_UP_MS, 'SET', 'lost', 'yes')).to.equal('');
    await lab.repair();
    await lab.settle();
    await expectKept();
    expect(await lab.master()).to.equal(master);
  });

  it('is opened for reads, but serves neither writes nor full syncs, while there is no quorum @long', async () => {
    for (const host of lab.hosts) if (host !== master) host.monitor.kill('SIGKILL');
    await restartStock(master);
    await waitFor('a read', async () => (await ask(master, SOON_MS, 'EXISTS', 'kept')) === '0');
    expect(await ask(master, SOON_MS, 'SET', 'lost', 'yes')).to.match(/^NOREPLICAS/);
    await waitFor('waiting replicas', async () =>
      /wait_bgsave[^]*wait_bgsave/.test(await ask(master, SOON_MS, 'INFO')),
    );
    await lab.repair();
    await lab.settle();
    await expectKept();
  });
});
