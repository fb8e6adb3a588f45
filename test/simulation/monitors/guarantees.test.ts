import { expect } from 'chai';
import { statusDocumentSchema } from '../../../src/api/status.js';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

describe('the guarantees of a group', () => {
  let site: SimulatedSite;
  beforeEach(async () => {
    site = await openSite();
    site.cluster.servers.hasGate = true;
    await site.form();
  });
  explainFailure(() => site);
  afterEach(() => site.close());

  /** Never two masters, always a master, no silent data loss. */
  async function waitForGuarantees(expected: readonly (boolean | null)[], hosts = [1, 2, 3]): Promise<void> {
    for (const n of hosts) {
      await site.waitFor(`the guarantees ${JSON.stringify(expected)} on host ${n}`, async () => {
        const { groups } = statusDocumentSchema.parse(JSON.parse((await site.ts(n, 'status', '--json')).stdout));
        return groups[0]?.guarantees.map(({ is_in_force }) => is_in_force).join() === expected.join();
      });
    }
  }

  it('are in force on every host, also after a switchover, and a pause ends one', async () => {
    await waitForGuarantees([true, true, true]);
    expect(await site.run(3, 'status')).to.include(
      '\nGuarantees in force: never two masters, always a master, no silent data loss\n',
    );
    await site.run(3, 'switchover');
    await waitForGuarantees([true, true, true]);
    await site.run(1, 'pause', '--for', '30m', '--reason', 'an upgrade');
    await waitForGuarantees([true, false, true]);
    expect((await site.ts(3, 'status')).stdout).to.include('automatic failovers are paused');
  });

  it("are not claimed while the master's monitor is absent", async () => {
    await site.run(1, 'pause', '--for', '30m', '--reason', 'an upgrade');
    await site.host(1).stop();
    await waitForGuarantees([null, false, null], [2, 3]);
  });

  it("show on every host that the master's host has no gate", async () => {
    site.cluster.servers.hasGate = false;
    await site.run(1, 'pause', '--for', '30m', '--reason', 'an upgrade');
    await site.host(1).stop();
    await site.host(1).start();
    await site.waitForMaster(1, [1, 2, 3]);
    await site.run(2, 'resume');
    await waitForGuarantees([null, true, true]);
  });

  for (const [what, wordsOf] of [
    ['a quorum of all monitors', () => ['config', 'set', 'quorum', '3']],
    ['the removal of a host', () => ['remove', 'host', site.address(3)]],
  ] as const) {
    it(`end by ${what} only with --force`, async () => {
      for (const options of [['--dry-run'], []]) {
        const { code, stderr } = await site.ts(2, ...wordsOf(), ...options);
        expect(code).to.equal(1);
        expect(stderr).to.include('ends the guarantee "always a master"').and.include('--force');
      }
      await site.run(2, ...wordsOf(), '--force', '--dry-run');
      await waitForGuarantees([true, true, true]);
      await site.run(2, ...wordsOf(), '--force');
      await waitForGuarantees([true, false, true], [1, 2]);
    });
  }

  it('keep a host in all groups if one of them cannot spare it', async () => {
    site.startServers([1, 2], 6380);
    await site.run(
      1,
      'add',
      'group',
      'cache',
      '--servers',
      site
        .addresses(1, 2)
        .map((host) => `${host}:6380`)
        .join(),
    );
    await site.run(1, 'config', 'set', 'quorum', '3', '--group', 'telemetry', '--force');
    await site.waitForMaster(1, [1, 2, 3], 'cache');
    const { stdout, stderr } = await site.ts(1, 'remove', 'host', site.address(3));
    expect(stderr).to.match(/^(?!.*telemetry).*cache: this ends the guarantee/s);
    expect(stdout).to.equal('');
  });
});
