import { expect } from 'chai';
import { readdirSync } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { Site } from '../../kit/process/site.js';
import { SOON_MS } from '../../kit/soon.js';
import { successorOf } from '../../kit/process/successor.js';
import { waitFor } from '../../kit/wait-for.js';

describe('groups with more or fewer than three hosts', () => {
  let site: Site;

  afterEach(() => site.close());

  it('with five hosts survive the loss of two, and let them rejoin', async () => {
    site = new Site(70, 5);
    await site.startServers();
    await site.startMonitors();
    await site.settle();
    for (const n of [1, 2]) {
      site.monitor(n).kill('SIGKILL');
      await site.server(n).kill('SIGKILL');
    }
    expect(await successorOf(site, 1, [5, 4])).to.be.oneOf([3, 4, 5]);
    expect((await site.ts(5, 'check', 'quorum')).code).to.equal(1);
    for (const n of [1, 2]) {
      await site.server(n).restart();
      await site.monitor(n).restart();
    }
    await site.settle();
    expect((await site.ts(1, 'check', 'quorum')).code).to.equal(0);
  });

  it('with five hosts change nothing after the loss of three', async () => {
    site = new Site(71, 5);
    await site.startServers();
    await site.startMonitors();
    await site.settle();
    for (const n of [1, 2, 3]) {
      site.monitor(n).kill('SIGKILL');
      await site.server(n).kill('SIGKILL');
    }
    await site.waitFor('the lack of a quorum', 5, (group) => !group.has_quorum);
    await site.waitFor('the loss', 5, ({ servers }) => servers[0]?.evidence[0]?.is_down === true);
    expect((await site.ts(5, 'show', 'server')).code).to.equal(2);
    for (const n of [4, 5]) expect(await site.server(n).cli('ROLE')).to.include('slave');
  });

  it('with one server and one monitor show it, its loss and its return', async () => {
    site = new Site(72, 1);
    await site.startServers();
    await site.startMonitors();
    await site.settle();
    const shown = await site.ts(1, 'show', 'server');
    expect(shown.code).to.equal(0);
    expect(shown.stdout).to.match(/^127\.0\.72\.1 +master +127\.0\.72\.1 +- +ok/m);
    await site.server(1).kill('SIGKILL');
    await site.waitFor('the loss', 1, ({ servers }) => servers[0]?.status.text === 'down (refused)');
    const lost = await site.ts(1, 'show', 'server');
    expect(lost.code).to.equal(2);
    expect(lost.stdout).to.include('is down and has no replicas: restart it');
    expect((await site.ts(1, 'failover')).stderr).to.include('[E_NO_REPLICA]');
    await site.server(1).restart();
    const began = performance.now();
    await site.settle();
    expect(performance.now() - began).to.be.below(SOON_MS);
    // A file that is being replaced has a temporary one beside it.
    await waitFor('only these files', () => {
      expect(readdirSync(site.dataDir(1)).toSorted()).to.deep.equal([
        'events.jsonl',
        'feature-level',
        'limits.json',
        'lock',
        'settings.json',
        'state.json',
        'state.json.journal',
      ]);
      return true;
    });
  });
});
