import { expect } from 'chai';
import { waitFor } from '../../kit/wait-for.js';
import { ROOT } from '../../kit/process/programs.js';
import { Site } from '../../kit/process/site.js';

describe('a master that restarts from an old snapshot during a pause', function () {
  this.timeout(120_000);
  let site: Site;

  afterEach(() => site.close());

  it('stays fenced, and when it is forced, overwrites its replicas only after their writes are saved', async () => {
    site = new Site(107);
    await site.startServers({ args: [`include ${ROOT}/conf/redis-managed.conf`] });
    await site.startMonitors();
    await site.settle();
    const master = site.server(1);
    const awaitValue = (n: number, key: string, value: string) =>
      waitFor(`${key} on server ${n}`, async () => (await site.server(n).cli('GET', key)) === value, 30_000);
    await waitFor('a write', async () => (await master.cli('SET', 'k', 'old')) === 'OK');
    await master.cli('SAVE');
    await master.cli('SET', 'k', 'new');
    for (const n of [2, 3]) await awaitValue(n, 'k', 'new');
    expect((await site.ts(1, 'pause', '--for', '5m', '--reason', 'test')).code).to.equal(0);
    await master.kill('SIGKILL');
    await master.restart();
    // Any monitor may be the one that decides, and it refuses a server that it has not seen since the restart.
    for (const n of [1, 2, 3])
      await site.waitFor('the way out', n, ({ notes }) => notes.some(({ text }) => /newer data.*ts resume/.test(text)));
    expect(await site.server(2).cli('GET', 'k')).to.equal('new');

    const { code, stderr } = await site.ts(1, 'failover', site.address(1), '--force', '--yes');
    expect(code, stderr).to.equal(0);
    for (const n of [2, 3]) await awaitValue(n, 'k', 'old');
    const { stdout } = await site.ts(1, 'lost', 'list');
    for (const n of [2, 3]) expect(stdout).to.include(site.address(n));
  });
});
