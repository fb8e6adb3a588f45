import { expect } from 'chai';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

const HOSTS = [1, 2, 3];
const GROUPS = ['telemetry', 'billing'];

describe('a host with the masters of two groups', () => {
  let site: SimulatedSite;
  const masters = () => Promise.all(GROUPS.map((group) => site.masterOf(1, group)));

  before(async () => {
    site = await openSite();
    site.startServers(HOSTS, 6380);
    await site.form();
    await site.run(1, 'add', 'group', 'billing', '--servers', HOSTS.map((n) => site.server(n, 6380).id).join(','));
    await site.settle(HOSTS, 'billing');
  });
  explainFailure(() => site);
  after(() => site.close());

  it('has them spread by a drain', async () => {
    expect(await site.run(2, 'drain', site.address(1), '--spread')).to.include('10.0.0.2 (1), 10.0.0.3 (1)');
    expect(await masters()).to.have.members([2, 3]);
  });

  it('has them evened out when the drain ends', async () => {
    await site.run(1, 'switchover', site.address((await site.masterOf(1, 'billing')) ?? 0), '--group', 'telemetry');
    await site.run(3, 'undrain', site.address(1), '--spread');
    expect(new Set(await masters()).size).to.equal(2);
  });
});
