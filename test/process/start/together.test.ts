import { expect } from 'chai';
import { Site } from '../../kit/process/site.js';
import { waitFor } from '../../kit/wait-for.js';

describe('monitors that start at the same moment', () => {
  let site: Site;

  beforeEach(() => {
    site = new Site(86);
  });

  afterEach(() => site.close());

  it('are not refused by a monitor that does not know its peers yet', async () => {
    await site.startServers();
    await Promise.all([1, 2, 3].map((n) => site.startMonitor(n)));
    await site.settle();
    const logs = [1, 2, 3].flatMap((n) => site.log(n).split('\n'));
    expect(logs.filter((line) => line.includes('"msg":"started"'))).to.have.length(3);
    expect(logs.filter((line) => line.includes('link refused'))).to.deep.equal([]);
  });

  it('accept a change as soon as they are connected, before the cluster has formed', async () => {
    const change = () => site.ts(3, 'key', 'create', 'dashboard', '--dry-run');
    // The first call loads the command, which takes longer than the cluster needs to form.
    expect((await change()).code).not.to.equal(0);
    await site.startServers();
    await Promise.all([1, 2, 3].map((n) => site.startMonitor(n)));
    await waitFor('all monitors', async () => (await site.configuration(3)).hosts.every(({ is_live }) => is_live));
    const { code, stderr } = await change();
    expect([code, stderr]).to.deep.equal([0, '']);
  });
});
