import { expect } from 'chai';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

describe('the members of a group', () => {
  let site: SimulatedSite;
  before(async () => {
    site = await openSite(5);
    await site.form([1, 2, 3]);
  });
  explainFailure(() => site);
  after(() => site.close());

  const votersOf = async (n: number) => (await site.document(n)).monitors.map(({ monitor }) => monitor.split(':')[0]);
  async function waitForVoters(...members: number[]): Promise<void> {
    const wanted = site.addresses(...members).join();
    for (const n of members) await site.waitFor(`voters ${wanted}`, async () => (await votersOf(n)).join() === wanted);
  }

  it('grow one by one while the group runs', async () => {
    for (const n of [4, 5]) {
      site.startSpareServer(n);
      await site.startMonitor(n, [1, 2, 3, 4, 5].slice(0, n));
      await site.run(1, 'add', 'host', site.address(n));
    }
    await waitForVoters(1, 2, 3, 4, 5);
    await site.settle();
  });

  it('do not lose their master by a removal', async () => {
    const { code, stderr } = await site.ts(2, 'remove', 'host', site.address(1));
    expect(code).to.equal(1);
    expect(stderr).to.include('E_IS_MASTER').and.include('ts switchover');
  });

  it('shrink by a host that is off and by one that runs, and can then fail over', async () => {
    await site.run(3, 'add', 'server', ...site.addresses(3, 4, 5, 1, 2));
    await site.host(1).stop();
    site.killHosts(1);
    for (const n of [1, 2]) await site.run(4, 'remove', 'host', site.address(n));
    await waitForVoters(3, 4, 5);
    await site.run(4, 'remove', 'host', site.address(2));
    await site.waitFor('host 2 to hear of its removal', () => site.countInLog(2, 'host-removed') > 0);
    site.cluster.servers.kill(site.server(3));
    await site.waitForMaster(4, [4]);
    site.cluster.servers.restart(site.server(3));
    await site.settle([3, 4, 5]);
  });

  it('are not disturbed by a removed host that comes back, whose server is fenced again', async () => {
    const { epoch } = await site.document(4);
    site.server(1).startsFenced = false;
    await site.restartHosts(1);
    await site.waitForNote(1, 'was removed from group telemetry at ');
    await site.waitFor('the fence of the removed server', () => site.server(1).isFenced);
    const asked = await site.ts(1, 'failover');
    expect(asked.code).to.equal(1);
    expect(asked.stderr).to.include('E_NOT_MEMBER');
    const { stderr } = await site.ts(4, 'show', 'server', site.address(1));
    expect(stderr)
      .to.include('was removed from')
      .and.include(`ts add host ${site.address(1)}`);
    await site.settle([3, 4, 5]);
    expect((await site.document(4)).epoch).to.equal(epoch);
    expect(await votersOf(5)).to.deep.equal(site.addresses(3, 4, 5));
  });

  it('take that host back', async () => {
    await site.run(4, 'add', 'host', site.address(1));
    await waitForVoters(1, 3, 4, 5);
    await site.settle([1, 3, 4, 5]);
  });
});

describe('a replacement', () => {
  let site: SimulatedSite;
  beforeEach(async () => {
    site = await openSite(4);
    await site.form([1, 2, 3]);
    site.startSpareServer(4);
    await site.startMonitor(4, [1, 2, 3, 4]);
  });
  explainFailure(() => site);
  afterEach(() => site.close());

  const votersOf = async (n: number) => (await site.document(n)).monitors.map(({ monitor }) => monitor.split(':')[0]);
  async function joinCluster(): Promise<void> {
    await site.run(1, 'add', 'host', '10.0.0.4');
    await site.run(1, 'remove', 'host', '10.0.0.4', '--group', 'telemetry');
  }

  for (const line of ['replace host 10.0.0.3 10.0.0.4', 'add server 10.0.0.1 10.0.0.2 10.0.0.4']) {
    it(`of a lost host keeps the quorum if the new host fails during its copy: ${line} @long`, async () => {
      if (line.startsWith('add')) await joinCluster();
      site.killHosts(3);
      await site.cluster.clock.sleep(8000);
      site.server(4).fullSyncMs = 30_000;
      void site.ts(1, ...line.split(' '));
      await site.waitFor('the new voter', async () => (await votersOf(1)).includes('10.0.0.4'));
      await site.cluster.clock.sleep(15_000);
      site.killHosts(4);
      await site.cluster.clock.sleep(10_000);
      expect([await votersOf(1), site.server(1).isWritable]).to.deep.equal([site.addresses(1, 2, 4), true]);
      expect((await site.configuration(1)).has_quorum).to.equal(true);
    });
  }
});

describe('a release', () => {
  let site: SimulatedSite;
  before(async () => void (site = await openSite(4)));
  explainFailure(() => site);
  after(() => site.close());

  it('is not called complete by a host that has missed the addition of a server @long', async () => {
    const { clock, servers } = site.cluster;
    await site.form([1, 2, 3]);
    site.startSpareServer(4);
    await site.startMonitor(4, [1, 2, 3, 4]);
    site.host(3).kill();
    await site.run(1, 'add', 'host', '10.0.0.4');
    servers.kill(site.server(4));
    await site.ts(1, 'release', '--yes', '--force');
    await site.host(3).start();
    await clock.sleep(8000);
    const { code, stdout } = await site.ts(3, 'release');
    expect([code, stdout.includes('10.0.0.4:6379 is not released yet')], stdout).to.deep.equal([1, true]);
  });
});
