import { expect } from 'chai';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

describe('the number of healthy replicas that a master needs', () => {
  let site: SimulatedSite;
  before(async () => {
    site = await openSite(5);
    await site.form([1, 2, 3]);
  });
  explainFailure(() => site);
  after(() => site.close());

  const awaitMinimum = (count: number) =>
    site.waitFor(`a minimum of ${count}`, () => (site.server(1).replicaRule?.minReplicas ?? 0) === count);

  it('rises by a replica that is no member, which a note names', async () => {
    await awaitMinimum(1);
    const { id } = site.cluster.servers.start(4, { follows: site.server(1) });
    await awaitMinimum(2);
    await site.waitForNote(2, `: ${id}.`);
  });

  it('follows the members, and a removed server becomes a fenced master', async () => {
    site.startSpareServer(5);
    for (const n of [4, 5]) {
      await site.startMonitor(n, [1, 2, 3, 4, 5].slice(0, n));
      await site.run(1, 'add', 'host', site.address(n));
    }
    await site.settle();
    await awaitMinimum(2);
    for (const n of [5, 4]) await site.run(1, 'remove', 'host', site.address(n));
    await awaitMinimum(1);
    await site.waitFor('a server that follows nobody', () => site.server(4).role === 'master');
    expect(site.server(4).isFenced).to.equal(true);
    await site.run(1, 'remove', 'host', site.address(3), '--force');
    await awaitMinimum(0);
  });
});
