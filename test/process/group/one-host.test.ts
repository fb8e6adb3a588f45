import { expect } from 'chai';
import { readdirSync } from 'node:fs';
import { Site } from '../../kit/process/site.js';
import { MANAGED } from '../../kit/servers/redis-server.js';
import { waitFor } from '../../kit/wait-for.js';

describe('a group with one host', () => {
  let site: Site;

  before(async () => {
    site = new Site({ hosts: 1 });
    await site.startServers({ args: [MANAGED] });
    await site.startMonitors();
  });
  beforeEach(async () => {
    await site.monitor(1).restart();
    await site.settle();
  });
  after(() => site.close());

  it('shows its server, the loss of the server and its return', async () => {
    const shown = await site.ts(1, 'show', 'server');
    expect(shown.code).to.equal(0);
    expect(shown.stdout).to.match(/^127\.0\.5\.1 +master +127\.0\.5\.1 +- +ok/m);
    await site.server(1).kill('SIGKILL');
    await site.waitFor('the loss', 1, ({ servers }) => servers[0]?.status.text === 'down (refused)');
    const lost = await site.ts(1, 'show', 'server');
    expect(lost.code).to.equal(2);
    expect(lost.stdout).to.include('is down and has no replicas: restart it');
    expect((await site.ts(1, 'failover')).stderr).to.include('[E_NO_REPLICA]');
    await site.server(1).restart();
    await site.settle();
    // A file that is being replaced has a temporary one beside it.
    await waitFor('only these files', () => {
      expect(readdirSync(site.dataDir(1)).toSorted()).to.deep.equal([
        'events.jsonl',
        'feature-level',
        'fence.sock',
        'limits.json',
        'lock',
        'settings.json',
        'state.json',
        'state.json.journal',
      ]);
      return true;
    });
  });

  it('keeps its group state although a kill leaves the lock of its monitor behind', async () => {
    const { epoch, version } = await site.document(1);
    site.monitor(1).kill('SIGKILL');
    await site.monitor(1).ended();
    expect(readdirSync(site.dataDir(1))).to.include('lock');
    await site.monitor(1).restart();
    await site.settle();
    expect(await site.document(1)).to.include({ epoch, version });
  });

  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    it(`has a monitor that stops normally on ${signal}, despite an idle client, and leaves no lock`, async () => {
      await (await fetch(`http://${site.address(1)}:8379/metrics`)).text();
      site.monitor(1).kill(signal);
      expect(await site.monitor(1).ended()).to.equal(0);
      expect(readdirSync(site.dataDir(1)))
        .to.include('state.json')
        .and.not.include('lock');
      expect(site.log(1)).to.include(`"signal":"${signal}"`).and.not.include('"level":50');
    });
  }
});
