import { expect } from 'chai';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

const HOSTS = [1, 2, 3];

describe('the first start of a group', () => {
  let site: SimulatedSite;
  beforeEach(async () => void (site = await openSite()));
  explainFailure(() => site);
  afterEach(() => site.close());

  const startMonitors = (hosts = HOSTS) => Promise.all(hosts.map((n) => site.startMonitor(n, HOSTS)));

  it('refuses no link, and accepts a change as soon as the monitors are connected', async () => {
    site.startServers(HOSTS);
    site.host(3).disk.flushMs = 200;
    await startMonitors();
    while (!(await site.configuration(3)).hosts.every(({ is_live }) => is_live)) await site.cluster.clock.sleep(1);
    expect((await site.configuration(3)).revision).to.equal(0);
    await site.run(3, 'key', 'create', 'dashboard', '--dry-run');
    await site.settle();
    expect(HOSTS.map((n) => site.countInLog(n, 'link refused'))).to.deep.equal([0, 0, 0]);
  });

  it('refuses no write while the monitors start one by one, and names a missing monitor', async () => {
    site.startServers(HOSTS);
    const refused = await site.refusedWritesDuring(site.server(1), async () => {
      for (const n of [1, 2]) {
        await startMonitors([n]);
        await site.cluster.clock.sleep(12_000);
      }
      await site.waitForNote(1, 'missing: 10.0.0.3:26379. A new monitor votes only after contacting 2 others');
      expect(await site.ts(1, 'show', 'server')).to.include({ code: 2 });
      await startMonitors([3]);
      await site.settle();
    });
    expect([refused, await site.masterOf(3)]).to.deep.equal([[], 1]);
  });

  it('asks the operator to choose a master when no server claims to be one', async () => {
    site.startServers(HOSTS);
    site.server(1).follow(site.server(2).id);
    await startMonitors();
    for (const n of HOSTS) await site.waitForNote(n, 'No server claims to be master. Choose one and list it first');
    expect(await site.ts(1, 'show', 'server')).to.include({ code: 2 });
    await site.run(2, 'add', 'server', ...site.addresses(3, 1, 2));
    await site.settle();
    expect(site.server(1).master).to.equal(site.server(3).id);
  });

  it('accepts the only master while another server is not running, and adds that one when it starts', async () => {
    site.startServers([1, 2]);
    await startMonitors();
    await site.waitForMaster(1, HOSTS);
    site.startSpareServer(3);
    await site.settle();
    expect(site.server(3).master).to.equal(site.server(1).id);
  });

  it('waits while a monitor has another secret, which both sides report, and later works without that monitor', async () => {
    const restartWith = async (secret: string) => {
      await site.host(3).stop();
      site.host(3).writeFile('secret', secret);
      await site.host(3).start();
    };
    site.startServers(HOSTS);
    for (const n of HOSTS) site.host(n).writeFile('secret', n === 3 ? 'wrong-secret-here' : 'right-secret-of-all');
    await startMonitors();
    await site.waitFor('the refusal', () => [1, 3].every((n) => site.countInLog(n, 'the secrets do not match') > 0));
    expect((await site.document(1)).has_quorum).to.equal(false);
    await restartWith('right-secret-of-all');
    await site.settle();
    await restartWith('wrong-secret-here');
    await site.waitForNote(2, 'Monitor 10.0.0.3:26379 is unreachable');
    site.cluster.servers.kill(site.server(1));
    await site.waitForMaster(2, [1, 2]);
    expect((await site.document(3)).has_quorum).to.equal(false);
  });
});
