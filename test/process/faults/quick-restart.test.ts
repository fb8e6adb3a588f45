import { expect } from 'chai';
import { waitFor } from '../../kit/wait-for.js';
import { ROOT } from '../../kit/process/programs.js';
import { Site } from '../../kit/process/site.js';
import { successorOf } from '../../kit/process/successor.js';

const HOSTS = [1, 2, 3];

describe('a master that is back from its RDB snapshot before any monitor notices the outage', function () {
  this.timeout(60_000);
  let site: Site;

  afterEach(() => site.close());

  it('serves its replicas no full sync, and is replaced by one that has the writes since the snapshot', async () => {
    site = new Site(107);
    await site.startServers({ args: [`include ${ROOT}/conf/redis-managed.conf`] });
    // The default. A 1 s lease would expire during the stop below, and leave the fence 90 ms before it kills the server.
    await site.startMonitors({ group: { down_after: '5s' } });
    await site.settle();
    const master = site.server(1);
    await waitFor('a write', async () => (await master.cli('SET', 'saved', 'x')) === 'OK');
    await master.cli('SAVE');
    await master.cli('SET', 'unsaved', 'x');
    for (const n of [2, 3])
      await waitFor('the write on a replica', async () => (await site.server(n).cli('GET', 'unsaved')) === 'x');
    for (const n of HOSTS) site.monitor(n).kill('SIGSTOP');
    await master.restart();
    await waitFor('both replicas wait for a copy', async () => {
      return (await master.cli('INFO', 'replication')).match(/state=wait_bgsave/g)?.length === 2;
    });
    expect(await master.cli('CONFIG', 'GET', 'repl-diskless-sync-delay')).to.include('2147483647');
    for (const n of HOSTS) site.monitor(n).kill('SIGCONT');
    const successor = await successorOf(site, 1, [2]);
    expect(await site.server(successor).cli('GET', 'unsaved')).to.equal('x');
    await waitFor('the write on the old master', async () => (await master.cli('GET', 'unsaved')) === 'x', 15_000);
  });
});
