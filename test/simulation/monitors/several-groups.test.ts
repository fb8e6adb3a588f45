import { expect } from 'chai';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { suggestedCommands } from '../../kit/suggested-commands.js';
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

describe('a cluster of two led groups and a watched one', () => {
  let site: SimulatedSite;
  before(async () => {
    site = await openSite();
    const add = (group: string, port: number, ...options: string[]) =>
      site.run(1, 'add', 'group', group, '--servers', HOSTS.map((n) => site.server(n, port).id).join(','), ...options);
    for (const port of [6380, 6381]) site.startServers(HOSTS, port);
    await site.form();
    await add('billing', 6380);
    await add('sessions', 6381, '--set', 'watch_only=true');
    await site.settle(HOSTS, 'billing');
  });
  explainFailure(() => site);
  after(() => site.close());

  /** Waits for a line of `ts show server`, and runs its first command as printed. */
  async function followNote(pattern: RegExp): Promise<void> {
    const noteOf = async () => pattern.exec((await site.ts(3, 'show', 'server')).stdout)?.[0] ?? '';
    await site.waitFor(`a note with ${pattern}`, async () => (await noteOf()) !== '');
    const [words = []] = suggestedCommands(await noteOf());
    await site.waitFor(`the success of ts ${words.join(' ')}`, async () => Boolean(await site.run(3, ...words)));
  }

  it('is paused as a whole, and the notes lead out of an outage in one group', async () => {
    const paused = await site.run(2, 'pause', '--for', '10m', '--reason', 'new disks');
    expect(paused).to.match(/^telemetry: Automatic .* paused .*\nbilling: Automatic .* paused .*\nsessions: Skipped/);
    site.cluster.servers.kill(site.server(1, 6380));
    await followNote(/The master is down\. To replace it now.*/);
    site.cluster.servers.restart(site.server(1, 6380));
    await followNote(/To resume them.*/);
    await site.settle();
    await site.waitForNote(3, 'failovers are paused', 'billing');
    await site.run(2, 'resume');
    await site.settle(HOSTS, 'billing');
    expect([await site.masterOf(1), await site.masterOf(1, 'billing')]).to.deep.equal([1, 2]);
  });
});
