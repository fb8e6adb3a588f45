import { expect } from 'chai';
import { askRedis } from '../../../tools/local-hosts/redis-client.js';
import { waitFor } from '../../kit/wait-for.js';
import { GROUP, Site } from '../../kit/process/site.js';

describe('a watched group', () => {
  let site: Site;
  beforeEach(async () => {
    site = new Site();
    await site.startServers();
    await site.startMonitors({ group: { watch_only: true } });
  });
  afterEach(() => site.close());

  const masterBySentinel = (n: number) =>
    askRedis({
      address: site.address(n),
      port: 26379,
      command: ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', GROUP],
      timeoutMs: 1000,
    });

  it('is shown like every other group, and never changed', async () => {
    await site.settle();
    expect((await site.ts(2, 'show', 'server')).stdout).to.match(
      /^127\.0\.5\.1 +master +127\.0\.5\.1 +127\.0\.5\.2, 127\.0\.5\.3 +ok/m,
    );
    const refused = await site.ts(1, 'failover');
    expect(refused.stderr).to.include('the servers of telemetry elect their own master');
    expect(refused.code).to.equal(1);

    await site.server(1).stop();
    await site.waitFor('a lost master', 2, ({ state }) => state === 'no-master');
    expect(await site.server(2).cli('ROLE')).to.match(/^slave/);

    // Does what a redis-sentinel would do.
    await site.server(2).cli('REPLICAOF', 'NO', 'ONE');
    await site.server(3).cli('REPLICAOF', site.address(2), '6379');
    for (const n of [1, 2, 3]) {
      await site.waitForMaster(2, n);
      await waitFor('the new master for clients', async () => String(await masterBySentinel(n)) === '127.0.5.2,6379');
      await waitFor('the event in the log', () => site.log(n).includes('"event":"master-changed"'));
    }
    const metrics = await (await fetch(`http://${site.address(3)}:8379/metrics`)).text();
    expect(metrics).to.include('quorate_server_role{group="telemetry",server="127.0.5.2:6379",role="master"} 1');

    await site.startServer(1);
    // The note comes when one monitor sees the server again. The status changes when the majority does.
    await site.waitFor(
      'two masters',
      3,
      ({ notes, servers }) =>
        notes.some(({ text }) => text.includes('claim to be master')) &&
        servers.some(({ host, status }) => host === site.address(1) && status.text === 'claims master'),
    );
    expect(await site.server(1).cli('CONFIG', 'GET', 'min-replicas-to-write')).to.match(/\n0$/m);
  });
});
