import { join } from 'node:path';
import { expect } from 'chai';
import { prepareRedis } from '../../../tools/local-hosts/redis-process.js';
import { explainFailures, Fleet, HOSTS } from '../../kit/fleet/fleet.js';
import { waitFor } from '../../kit/wait-for.js';

const WAIT_MS = 60_000;

describe('the packet filters of a Redis cluster', () => {
  let fleet: Fleet;
  const shell = (n: number, script: string) => fleet.exec(n, ['sh', '-ec', script]);
  /** From host 4, which is no member. */
  const canWrite = async () =>
    (await shell(4, `timeout 1 redis-cli -h ${fleet.address(1)} SET key value`)).said === 'OK\n';

  before(async () => {
    fleet = new Fleet('namespaces');
    for (const n of HOSTS) {
      const master = n === 1 ? null : { address: fleet.address(1), port: 6379 };
      const dir = join(fleet.home(n), 'redis');
      const { command, args } = prepareRedis({ address: fleet.address(n), port: 6379, dir, master, lines: [] });
      await fleet.start(n, 'redis', [command, ...args]);
    }
  });
  explainFailures(() => fleet);
  after(() => fleet?.close());

  it('admit the members, and nobody else, with the rules of ts check cluster', async () => {
    await fleet.startMonitors([{ name: 'telemetry', servers: fleet.addresses, down_after: '3s' }]);
    await fleet.settle('telemetry', WAIT_MS);
    const rules = await fleet.order(1, 'check', 'cluster', '--firewall', 'nftables');
    const chain =
      'chain input { type filter hook input priority 0; ct state established accept; meta l4proto tcp drop; }';
    expect(await shell(1, `nft 'table inet filter { ${chain}; }'\n${rules}`)).to.deep.equal({ code: 0, said: '' });
    for (const port of [6379, 26_379])
      expect((await shell(2, `timeout 20 redis-cli -h ${fleet.address(1)} -p ${port} PING`)).said).to.equal('PONG\n');
    expect(await canWrite()).to.equal(false);
    let said = '';
    // The first round trip is measured only with the second heartbeat.
    await waitFor('the round trips', async () => {
      ({ said } = await fleet.ts(2, 'check', 'cluster'));
      expect(said).to.match(/^10\.0\.0\.5 +- +<?\d+ ms +<?\d+ ms +<?\d+ ms$/m);
      return true;
    });
    expect(said).to.include('10.0.0.5:6379 has no persistence').and.include('run on the same machine');
    await shell(1, 'nft delete table inet filter');
  });

  it('are opened by a release, after the watchdog has stopped a master whose monitor was dead', async () => {
    await fleet.order(2, 'pause', '--for', '1h', '--reason', 'a test');
    await waitFor('a write', canWrite, WAIT_MS);
    fleet.monitors.get(1)?.kill('SIGKILL');
    await waitFor('the watchdog', async () => !(await canWrite()), WAIT_MS);
    expect((await fleet.ts(2, 'release', '--yes', '--force')).said).to.include('10.0.0.5:6379 is not released yet');
    await fleet.monitors.get(1)?.restart();
    await waitFor('the release', async () => (await fleet.ts(2, 'release')).code === 0, WAIT_MS);
    await waitFor('a write', canWrite, WAIT_MS);
    for (const n of HOSTS)
      expect((await shell(n, 'nft list set inet quorate_watchdog armed')).said).not.to.include('6379');
  });
});
