import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ROOT } from '../../../tools/root.js';
import { waitFor } from '../../kit/wait-for.js';
import { Site } from '../../kit/process/site.js';

describe('manual recovery when Quorate cannot decide', () => {
  let site: Site;

  const write = (n: number, key: string) =>
    waitFor(`server ${n} takes a write`, async () => (await site.server(n).cli('SET', key, 'x')) === 'OK');

  async function cutPower(...hosts: number[]): Promise<void> {
    for (const n of hosts) site.monitor(n).kill('SIGKILL');
    await Promise.all(hosts.flatMap((n) => [site.monitor(n).ended(), site.server(n).kill('SIGKILL')]));
  }

  async function powerOn(...hosts: number[]): Promise<void> {
    await Promise.all(hosts.map((n) => site.server(n).restart()));
    await Promise.all(hosts.map((n) => site.startMonitor(n)));
  }

  before(async () => {
    site = new Site();
    const managed = readFileSync(join(ROOT, 'conf/redis-managed.conf'), 'utf8').split('\n');
    const fence = managed.filter((line) => line.startsWith('min-replicas-'));
    await site.startServers({ args: ['appendonly yes', 'appendfsync always', ...fence] });
    await site.startMonitors();
    await site.settle();
  });

  after(() => site.close());

  it('ts failover --force promotes a replica that has started from its append-only file', async () => {
    await write(1, 'old');
    for (const n of [2, 3]) {
      await site.server(n).waitForValue('old', 'x');
      const isLogging = async () =>
        /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/.test(await site.server(n).cli('INFO'));
      await waitFor(`the append-only file of server ${n}`, isLogging);
    }
    await cutPower(1, 2, 3);
    await powerOn(2, 3);
    await site.waitFor('the way out', 2, ({ notes }) => notes.some(({ text }) => /unknown age.*--force/.test(text)));
    await waitFor('the status of server 3', async () => (await site.status(3, 2)) === 'data of unknown age');
    const { stdout, stderr } = await site.ts(2, 'failover', site.address(3), '--force', '--yes');
    expect(stdout, stderr).to.include(`${site.address(3)}:6379 is the master now`);
    await write(3, 'new');
    await site.server(2).waitForValue('new', 'x');
    expect(await site.server(3).cli('GET', 'old')).to.equal('x');
    expect((await site.ts(2, 'lost', 'list')).stdout).to.include(site.address(2));
  });
});
