import { expect } from 'chai';
import { readdirSync } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { Site } from '../../kit/process/site.js';
import { SOON_MS } from '../../kit/soon.js';
import { waitFor } from '../../kit/wait-for.js';

describe('a group with one host', () => {
  let site: Site;

  afterEach(() => site.close());

  it('shows its server, the loss of the server and its return', async () => {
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
