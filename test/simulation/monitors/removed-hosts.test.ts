import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

const SCENES = [
  { title: 'two of three hosts', hosts: [1, 2, 3], survivor: 3, group: {} },
  { title: 'two of three hosts, which have the higher IDs', hosts: [2, 3, 1], survivor: 1, group: {} },
  { title: 'the host of a fixed master', hosts: [1, 2], survivor: 2, group: { fixed_master: true } },
];

for (const { title, hosts, survivor, group } of SCENES) {
  describe(`${title}, after a reset without them and a rotation of the secret`, () => {
    const lost = hosts.filter((n) => n !== survivor);
    let site: SimulatedSite;
    let write: NonNullable<ReturnType<SimulatedSite['cluster']['servers']['write']>> | null;

    beforeEach(async () => {
      site = await openSite(hosts.length);
      await site.form(hosts, { group });
      await site.cluster.clock.sleep(3000);
      site.killHosts(...lost);
      await site.cluster.clock.sleep(10_000);
      await site.run(survivor, 'reset-cluster', '--yes');
      await site.run(survivor, 'rotate', 'secret');
      write = site.cluster.servers.write(site.server(survivor));
    });
    explainFailure(() => site);
    afterEach(() => site.close());

    /** Fails as soon as a lost host's server accepts writes. */
    async function watchFor(ms: number): Promise<void> {
      for (let passedMs = 0; passedMs < ms; passedMs += 100) {
        await site.cluster.clock.sleep(100);
        expect(lost.filter((n) => site.server(n).isWritable)).to.deep.equal([]);
      }
    }

    function expectIntact(): void {
      expect(write !== null && site.cluster.servers.has(site.server(survivor), write)).to.equal(true);
      expect(site.server(survivor).role).to.equal('master');
    }

    it('learn of their removal, and remember it while the survivor is away', async () => {
      await site.restartHosts(...lost);
      await watchFor(15_000);
      for (const n of lost) await site.waitForNote(n, 'This host was removed from group telemetry');
      expect(site.server(survivor).isWritable).to.equal(true);
      site.host(survivor).kill();
      site.killHosts(...lost);
      await site.restartHosts(...lost);
      await watchFor(20_000);
      expectIntact();
    });

    it('can be added again once they have the new secret', async () => {
      const [n = 0] = lost;
      await site.restartHosts(n);
      await site.waitForNote(n, 'This host was removed');
      await site.run(survivor, 'rotate', 'save');
      cpSync(join(site.host(survivor).directory, 'secret'), join(site.host(n).directory, 'secret'));
      site.host(n).reload();
      await site.cluster.clock.sleep(8000);
      await site.run(survivor, 'add', 'host', site.address(n));
      await site.waitFor('the old server to follow', () => site.server(n).role === 'replica');
      expectIntact();
    });

    it('stay fenced and leave the new master alone for as long as its monitor refuses them, even without a notice', async () => {
      await site.host(survivor).stop();
      rmSync(join(site.host(survivor).dataDir, 'removal.json'));
      await site.host(survivor).start();
      await site.restartHosts(...lost);
      await watchFor(40_000);
      expectIntact();
    });
  });
}

describe('a host with a wrong secret', () => {
  let site: SimulatedSite;
  explainFailure(() => site);
  after(() => site.close());

  it('does not keep the others from starting their master, because its server is a replica', async () => {
    site = await openSite();
    await site.form();
    site.killHosts(1, 2, 3);
    site.host(3).writeFile('secret', 'the secret of another cluster\n');
    await site.restartHosts(1, 2, 3);
    await site.waitFor('a master', () => [1, 2].some((n) => site.server(n).isWritable), 15_000);
    await site.waitForNote(1, 'the secrets do not match');
  });
});
