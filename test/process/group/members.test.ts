import { expect } from 'chai';
import type { QuorateSettings } from '../../../tools/local-hosts/monitor-process.js';
import { waitFor } from '../../kit/wait-for.js';
import { GROUP, Site } from '../../kit/process/site.js';

const NET = 87;

describe('the members of a group', function () {
  this.timeout(120_000);
  let site: Site;

  /** The configuration that an operator writes on a host with these members. */
  const settingsOf = (n: number, members: readonly number[]): QuorateSettings => {
    const hosts = members.map((m) => site.address(m));
    const peers = hosts.filter((host) => host !== site.address(n));
    // A fence may take a fifth of the lease, and five monitors that connect at once can use up that of a shorter one.
    return { monitor: { peers }, group: { servers: hosts, lease: '3s' } };
  };
  const start = (n: number, members: readonly number[]) => site.startMonitor(n, settingsOf(n, members));
  /** `ts add host` waits only a few seconds for a monitor that is still starting. */
  async function join(n: number): Promise<void> {
    await start(n, [1, 2, 3, 4, 5].slice(0, n));
    await waitFor(`monitor ${n}`, async () => (await site.document(n)).group === GROUP, 30_000);
    const added = await site.ts(1, 'add', 'host', site.address(n));
    expect([added.code, added.stderr]).to.deep.equal([0, '']);
  }

  beforeEach(async () => {
    site = new Site(NET, 5);
    await site.startServer(1);
    for (const n of [2, 3]) await site.startServer(n, { follows: 1 });
    for (const n of [1, 2, 3]) await start(n, [1, 2, 3]);
    await site.settle([1, 2, 3]);
  });

  afterEach(() => site.close());

  it('decide how many healthy replicas an unfenced master needs', async () => {
    const waitForLeast = (least: number) =>
      waitFor(`a master that asks for ${least} replicas`, async () => {
        const told = await site.server(1).cli('CONFIG', 'GET', 'min-replicas-to-write');
        return told.split('\n')[1] === String(least);
      });
    await waitForLeast(1);
    await site.startServer(4, { follows: 1 });
    await waitForLeast(2);
    await site.waitFor('the stranger', 2, ({ notes }) =>
      notes.some(({ text }) => text.includes(`: ${site.server(4).id}.`)),
    );
    await site.startServer(5);
    for (const n of [4, 5]) await join(n);
    await waitForLeast(2);
    for (const n of [5, 4]) expect(await site.ts(1, 'remove', 'host', site.address(n))).to.include({ code: 0 });
    await waitForLeast(1);
    await waitFor('the removed server follows nobody', async () =>
      (await site.server(4).cli('ROLE')).startsWith('master'),
    );
    expect(await site.server(4).cli('SET', 'a', 'b')).to.include('NOREPLICAS');
    expect(await site.ts(1, 'remove', 'host', site.address(3))).to.include({ code: 0 });
    await waitForLeast(0);
  });
});
