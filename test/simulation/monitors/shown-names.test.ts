import { expect } from 'chai';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

describe('what ts status shows', () => {
  let site: SimulatedSite;
  beforeEach(async () => void (site = await openSite()));
  explainFailure(() => site);
  afterEach(() => site.close());

  it('names each host in a way that the commands accept', async () => {
    await site.form();
    expect(await site.run(1, 'status')).to.include('m2');
    await site.run(1, 'switchover', 'm2');
    await site.waitForMaster(2, [1]);
    await site.settle();
    expect(await site.run(1, 'show', 'server', 'm3:6379')).to.include('10.0.0.3');
    expect(await site.run(1, 'drain', 'm3', '--check')).to.include('10.0.0.3 is safe to restart');
    await site.run(1, 'add', 'server', 'm3', '10.0.0.2', 'm1');
    await site.waitForMaster(3, [1]);
    expect((await site.ts(1, 'switchover', 'm9')).stderr).to.include('m9 is not a known server');
  });

  it('says of a single host that nothing can take over', async () => {
    await site.form([1]);
    expect(await site.run(1, 'status')).to.match(/Nothing can take over in telemetry[^]*ts invite/);
  });
});
