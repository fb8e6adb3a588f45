import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { Site } from '../../kit/process/site.js';
import { failedWritesDuring } from '../../kit/process/strict-writer.js';
import { waitFor } from '../../kit/wait-for.js';
import { MANAGED } from '../../kit/servers/redis-server.js';

const HOSTS = [1, 2, 3];
const WAIT_MS = 60_000;
const OWN = {
  'min-replicas-to-write': '0',
  'min-replicas-max-lag': '17',
  'repl-diskless-sync': 'no',
  'repl-diskless-sync-delay': '1',
  'repl-backlog-ttl': '7200',
};

describe('ts release, for Redis', () => {
  const site = new Site();
  const fileOf = (n: number): string => join(site.server(n).dir, 'redis.conf');
  const ownLines = Object.entries(OWN).map((pair) => pair.join(' '));
  const settings = { group: { down_after: '5s' } };
  const release = (n: number, ...args: string[]) => site.ts(n, 'release', ...args);
  const write = (n: number, key: string) => site.server(n).cli('SET', key, 'value');

  async function settingsOf(n: number): Promise<object> {
    const read = async (name: string) => (await site.server(n).cli('CONFIG', 'GET', name)).split('\n');
    return Object.fromEntries(await Promise.all(Object.keys(OWN).map(read)));
  }

  before(async () => {
    await site.startServers({ args: ownLines });
    // Host 1 is prepared as by ts setup, with a restart. The others have not restarted since they got the include.
    writeFileSync(`${fileOf(1)}.before-quorate`, readFileSync(fileOf(1)));
    for (const n of HOSTS) writeFileSync(fileOf(n), `${MANAGED}\n`, { flag: 'a' });
    await site.server(1).restart();
    await site.startMonitors(settings);
    await site.settle();
    // Both servers have now rewritten their files, over the operator's values.
    expect(await site.ts(1, 'switchover', site.address(2))).to.include({ code: 0 });
    await site.waitForMaster(2, 3);
    await site.settle();
  });
  after(() => site.close());

  it('shows what it would do, and does nothing without confirmation', async () => {
    const [preview, unconfirmed] = [await release(3, '--dry-run'), await release(3)];
    expect([preview.code, unconfirmed.code]).to.deep.equal([0, 1]);
    for (const text of [preview.stdout, unconfirmed.stderr])
      expect(text).to.include(`${site.server(2).id} stays master`);
    expect(await release(3, '--group', 'cache', '--yes')).to.include({ code: 64 });
    expect(await site.server(1).cli('CONFIG', 'GET', 'min-replicas-to-write')).to.include('1000000');
  });

  it("restores the operator's settings without a failed write", async () => {
    const failures = await failedWritesDuring(site.server(2), async () => {
      const { code, stdout, stderr } = await release(3, '--yes');
      expect(code, stdout + stderr).to.equal(0);
      expect(stdout).to.match(/(is released\.\n.*){3}Quorate no longer manages any group\.\n$/);
    });
    expect(failures).to.deep.equal([]);
    for (const n of HOSTS) expect(await settingsOf(n), `host ${n}`).to.deep.equal(OWN);
    expect(JSON.parse((await release(1, '--json')).stdout)).to.include({ done: true });
  });

  it('leaves plain replication after a restart of all servers, and of the monitors with the same files', async () => {
    for (const n of HOSTS) await site.monitor(n).stop(5000);
    for (const n of [2, 1, 3]) await site.server(n).restart();
    await site.startMonitors(settings);
    await waitFor('the monitors', async () => (await site.ts(1, 'config', 'show')).code === 0, WAIT_MS);
    expect(await write(2, 'restarted')).to.equal('OK');
    for (const n of HOSTS) {
      await waitFor('replication', async () => (await site.server(n).cli('EXISTS', 'restarted')) === '1', WAIT_MS);
      expect(await settingsOf(n)).to.deep.equal(OWN);
      expect(readFileSync(fileOf(n), 'utf8')).not.to.include('redis-managed');
    }
  });

  describe('when the group was added again, and the host of its master loses power @long', () => {
    before(async () => {
      for (const n of HOSTS) writeFileSync(fileOf(n), `${MANAGED}\n`, { flag: 'a' });
      const servers = site.addresses.join(',');
      const add = () => site.ts(1, 'add', 'group', 'telemetry', '--servers', servers, '--set', 'down_after=5s');
      await waitFor('the addition', async () => (await add()).code === 0, WAIT_MS);
      await site.settle();
      expect(await site.ts(1, 'pause', '--for', '1h', '--reason', 'a test')).to.include({ code: 0 });
      site.monitor(2).kill('SIGKILL');
      await site.monitor(2).ended();
      await site.server(2).save();
      await site.server(2).restart();
      await site.waitFor('the loss of a monitor', 1, ({ monitors }) => monitors.some(({ is_live }) => !is_live));
    });

    it('refuses, and changes nothing', async () => {
      const { code, stderr } = await release(1, '--yes');
      expect(code).to.equal(1);
      expect(stderr).to.include(`the monitor on ${site.address(2)} is unreachable [E_NOT_READY]`);
      expect((await site.document(1)).master).to.equal(site.address(2));
    });

    it('releases the other servers if it is forced', async () => {
      const { code, stdout } = await release(1, '--yes', '--force');
      expect(code).to.equal(1);
      expect(stdout).to.include(`${site.server(2).id} is not released yet: its monitor is unreachable`);
      for (const n of [1, 3]) expect(await settingsOf(n)).to.deep.equal(OWN);
      expect(await write(2, 'fenced')).to.include('NOREPLICAS');
    });

    it('unfences the master when its monitor returns, and reports a redis.conf that cannot be replaced', async () => {
      mkdirSync(`${fileOf(2)}.quorate`);
      await site.startMonitor(2, settings);
      const problem = `would start fenced: ${fileOf(2)} cannot be replaced`;
      await waitFor('the problem', async () => (await release(3, '--dry-run')).stdout.includes(problem), WAIT_MS);
      expect(await write(2, 'returned')).to.equal('OK');
    });

    it('finishes after that is repaired, although the monitor was killed meanwhile', async () => {
      site.monitor(2).kill('SIGKILL');
      await site.monitor(2).ended();
      rmSync(`${fileOf(2)}.quorate`, { recursive: true });
      await site.startMonitor(2, settings);
      await waitFor('the end of the release', async () => (await release(3)).code === 0, WAIT_MS);
      await site.server(2).restart();
      expect([await write(2, 'finished'), await settingsOf(2)]).to.deep.equal(['OK', OWN]);
    });
  });
});
