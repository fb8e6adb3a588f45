import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { suggestedCommands } from '../../kit/suggested-commands.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

/** The default, which is also that of `down_after`. */
const LEASE_MS = 5000;
const PAUSE = ['pause', '--for', '30m', '--reason', 'an upgrade'];

/** A site fails as soon as two servers accept writes. */
describe('the watchdog of a master, on two hosts and an arbiter,', () => {
  let site: SimulatedSite;
  beforeEach(async () => {
    site = await openSite();
    site.startServers([1, 2]);
    const group = { servers: site.addresses(1, 2) };
    await Promise.all([1, 2, 3].map((n) => site.startMonitor(n, [1, 2, 3], { group })));
    await site.settle();
  });
  explainFailure(() => site);
  afterEach(() => site.close());

  /** Kills the master's monitor, and returns how long it takes until the other server accepts writes. */
  async function failoverMs({ isCutOff }: { readonly isCutOff: boolean }): Promise<number> {
    const { clock, network } = site.cluster;
    const startedAtMs = clock.nowMs();
    site.host(1).kill();
    if (isCutOff) network.cut(1);
    await site.waitFor('writes on the successor', () => site.server(2).isWritable);
    return clock.nowMs() - startedAtMs;
  }

  for (const isCutOff of [false, true]) {
    it(`lets a failover follow about one lease after its monitor has died${isCutOff ? ' with its network' : ''}`, async () => {
      expect(await failoverMs({ isCutOff })).to.be.within(0.75 * LEASE_MS, 1.5 * LEASE_MS);
    });
  }

  it('is disarmed if its monitor is stopped in a pause, and only an operator can then replace the master', async () => {
    await site.run(1, ...PAUSE);
    await site.host(1).stop();
    await site.run(2, 'resume');
    await site.waitForNote(2, 'has no armed watchdog, so a failover would have to be forced. Start quorated');
    site.cluster.network.cut(1);
    await site.cluster.clock.sleep(6 * LEASE_MS);
    expect([site.server(1).isWritable, site.server(2).role]).to.deep.equal([true, 'replica']);
    const note = await site.waitForNote(2, 'its watchdog is not armed and its monitor has not confirmed a fence');
    expect((await site.ts(3, 'show', 'server')).stdout).to.include('The master is not replaced');
    expect((await site.ts(2, 'failover')).stderr).to.include('may still accept writes');
    site.killHosts(1);
    const [advised = []] = suggestedCommands(note);
    await site.run(2, ...advised, '--yes');
    await site.waitFor('writes on the successor', () => site.server(2).isWritable);
    site.cluster.network.heal();
    await site.restartHosts(1);
    await site.settle();
  });

  it('is disarmed if all monitors are stopped at once in a pause, and armed again when they return', async () => {
    const { hosts, clock } = site.cluster;
    await site.run(1, ...PAUSE);
    const refused = await site.refusedWritesDuring(site.server(1), async () => {
      await Promise.all(hosts.map((host) => host.stop()));
      await clock.sleep(3 * LEASE_MS);
      await Promise.all(hosts.map((host) => host.start()));
      await clock.sleep(3 * LEASE_MS);
    });
    expect(refused).to.deep.equal([]);
    await site.run(2, 'resume');
    await site.settle();
    expect(await failoverMs({ isCutOff: true })).to.be.below(1.5 * LEASE_MS);
  });

  it('is disarmed for the removal of its group only when a majority has stored that', async () => {
    const { hosts, clock } = site.cluster;
    // The journal also has the record of the group's formation.
    const countRecords = ({ dataDir }: (typeof hosts)[number]): number =>
      readdirSync(dataDir)
        .filter((name) => name.startsWith('state'))
        .flatMap((name) => readFileSync(join(dataDir, name), 'utf8').match(/isDisarmed/g) ?? []).length;
    const isArmed = (): boolean => site.server(1).passesUntilMs < Number.POSITIVE_INFINITY;
    await clock.sleep(2 * LEASE_MS);
    const before = hosts.map(countRecords);
    let stored = 0;
    const watch = (): void => {
      if (isArmed()) clock.after(0.25, watch);
      else stored = hosts.filter((host, index) => countRecords(host) > (before[index] ?? 0)).length;
    };
    watch();
    const refused = await site.refusedWritesDuring(site.server(1), async () => {
      await site.run(2, 'remove', 'group', 'telemetry', '--yes');
      await clock.sleep(2 * LEASE_MS);
    });
    expect(refused).to.deep.equal([]);
    expect(stored).to.be.at.least(2);
  });

  it('is switched off only with --force, and the master then outlasts its monitor', async () => {
    const words = ['config', 'set', 'watchdog', 'false'];
    expect((await site.ts(2, ...words)).stderr)
      .to.include('nothing would stop a master')
      .and.include('--force');
    await site.run(2, ...words, '--force');
    await site.cluster.clock.sleep(LEASE_MS);
    site.host(1).kill();
    site.cluster.network.cut(1);
    await site.cluster.clock.sleep(6 * LEASE_MS);
    await site.waitForNote(2, 'The master is not replaced');
    expect([site.server(1).isWritable, site.server(2).role]).to.deep.equal([true, 'replica']);
  });
});
