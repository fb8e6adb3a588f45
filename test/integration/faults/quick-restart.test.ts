import { expect } from 'chai';
import { DEBIAN_SETTINGS } from '../../kit/servers/redis-server.js';
import { waitFor } from '../../kit/wait-for.js';
import { Site } from '../site.js';

const HOSTS = [1, 2, 3];

describe('a master that is back from its snapshot before any monitor has missed it', function () {
  this.timeout(60_000);
  let site: Site;

  afterEach(() => site.close());

  it('is replaced by a replica that has the writes since the snapshot', async () => {
    site = new Site(73);
    await site.startServers({ args: DEBIAN_SETTINGS });
    await site.startMonitors();
    await site.settle();
    const master = site.server(1);
    await waitFor('a write', async () => (await master.cli('SET', 'saved', 'x')) === 'OK');
    await master.cli('SAVE');
    await master.cli('SET', 'unsaved', 'x');
    await waitFor('the write on a replica', async () => (await site.server(2).cli('GET', 'unsaved')) === 'x');
    for (const n of HOSTS) site.monitor(n).kill('SIGSTOP');
    await master.restart();
    for (const n of HOSTS) site.monitor(n).kill('SIGCONT');
    await site.waitForMaster(2, 2);
    expect(await site.server(2).cli('GET', 'unsaved')).to.equal('x');
  });
});
