import { expect } from 'chai';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

const HOSTS = [1, 2, 3];

describe('a watched group', () => {
  let site: SimulatedSite;
  before(async () => {
    site = await openSite();
    await site.form(HOSTS, { group: { watch_only: true } });
    for (const n of HOSTS) site.server(n).startsFenced = false;
  });
  explainFailure(() => site);
  after(() => site.close());

  it('is shown like every other group, and refuses a failover', async () => {
    expect(await site.run(2, 'show', 'server')).to.match(
      /^10\.0\.0\.1 +master +10\.0\.0\.1 +10\.0\.0\.2, 10\.0\.0\.3 +ok/m,
    );
    const { code, stderr } = await site.ts(1, 'failover');
    expect(stderr).to.include('the servers of telemetry elect their own master');
    expect(code).to.equal(1);
  });

  it('gets no new master from the monitors, which follow the failover of another program', async () => {
    site.cluster.servers.kill(site.server(1));
    await site.cluster.clock.sleep(30_000);
    expect([(await site.document(2)).state, site.server(2).role]).to.deep.equal(['no-master', 'replica']);
    site.server(2).promote();
    site.server(2).fence(false);
    site.server(3).follow(site.server(2).id);
    await site.waitForMaster(2, HOSTS);
    for (const n of HOSTS) {
      const named = () => site.sentinel(n, ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'telemetry']);
      await site.waitFor('the new master for clients', async () =>
        (await named()).endsWith('10.0.0.2\r\n$4\r\n6379\r\n'),
      );
      await site.waitFor('the event in the log', () => site.countInLog(n, '"event":"master-changed"') > 0);
    }
    expect((await site.cluster.fetch(3, '/metrics')).text).to.include(
      'quorate_server_role{group="telemetry",server="10.0.0.2:6379",role="master"} 1',
    );
  });

  it('reports a second master, and does not fence it', async () => {
    site.cluster.servers.restart(site.server(1));
    await site.waitForNote(3, 'claim to be master');
    await site.waitFor('the status', async () => (await site.document(3)).servers[0]?.status.text === 'claims master');
    await site.cluster.clock.sleep(10_000);
    expect(site.server(1)).to.include({ isWritable: true, replicaRule: null });
  });
});

describe('the replacement of a dead host in watched groups @long', () => {
  const SETTINGS = { group: { watch_only: true } };
  let site: SimulatedSite;
  beforeEach(async () => {
    site = await openSite(4);
    await site.form(HOSTS, SETTINGS);
    site.startServers(HOSTS, 6380);
    const cache = { name: 'cache', engine: 'redis', servers: HOSTS.map((n) => `10.0.0.${n}:6380`), watch_only: true };
    await site.run(1, 'config', 'apply', site.host(1).writeFile('cache.yaml', JSON.stringify({ groups: [cache] })));
    await site.settle(HOSTS, 'cache');
    for (const port of [6379, 6380]) site.startSpareServer(4, port);
    await site.startMonitor(4, [...HOSTS, 4], SETTINGS);
  });
  explainFailure(() => site);
  afterEach(() => site.close());

  for (const deadForMs of [500, 30_000]) {
    it(`removes the dead server before it adds the new one, ${deadForMs} ms after the loss`, async () => {
      site.killHosts(3);
      await site.cluster.clock.sleep(deadForMs);
      const output = await site.run(1, 'replace', 'host', '10.0.0.3', '10.0.0.4');
      for (const group of ['telemetry', 'cache']) expect(output).to.include(`${group}: Quorate no longer watches`);
    });
  }
});
