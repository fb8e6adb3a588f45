import { expect } from 'chai';
import type { Mark } from '../../../tools/simulator/model/lineage.js';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { bySuite } from '../../kit/sweeps.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

const HOSTS = [1, 2, 3];

describe('a master under load', () => {
  let site: SimulatedSite;
  beforeEach(async () => {
    site = await openSite();
    await site.form();
  });
  explainFailure(() => site);
  afterEach(() => site.close());

  /** Each begins a fault, and returns what ends it. */
  const faults: Readonly<Record<string, () => () => unknown>> = {
    'its host restarts': () => {
      site.killHosts(1);
      return () => site.restartHosts(1);
    },
    'its monitor stays dead': () => {
      site.host(1).kill();
      return () => site.host(1).start();
    },
    'its port is closed while its monitor can be reached': () => {
      site.cluster.network.closePort(1);
      return () => site.cluster.network.heal();
    },
    'it is killed while all disks are slow': () => {
      for (const n of HOSTS) site.host(n).disk.flushMs = 150;
      site.cluster.servers.kill(site.server(1));
      return () => site.cluster.servers.restart(site.server(1));
    },
    'its monitor hangs and its host is cut off at once': () => {
      site.host(1).suspend();
      site.cluster.network.cut(1);
      return () => {
        site.cluster.network.heal();
        site.host(1).resume();
      };
    },
  };
  for (const [fault, begin] of Object.entries(faults)) {
    it(`is replaced and rejoins when ${fault}, and only its writes during the fault can be lost`, async () => {
      const { clock, servers } = site.cluster;
      const owed: Mark[] = [];
      let isFaulty = false;
      const write = (): void => {
        for (const server of servers.all()) {
          const mark = servers.write(server);
          if (mark !== null && !(isFaulty && server.n === 1)) owed.push(mark);
        }
        clock.after(20, write);
      };
      write();
      await clock.sleep(100);
      isFaulty = true;
      const end = begin();
      const { isUp, instance } = site.server(1);
      await site.waitFor('writes at another master', () => site.server(2).isWritable);
      await end();
      isFaulty = false;
      await site.waitForMaster(2, HOSTS);
      await site.settle();
      expect(site.server(1)).to.include({ role: 'replica', master: site.server(2).id });
      if (isUp) expect(site.server(1).instance, 'its process').to.equal(instance);
      expect(owed).to.have.length.above(5);
      expect(owed.filter((mark) => !servers.has(site.server(2), mark))).to.deep.equal([]);
    });
  }
});

describe('a new group whose master loses its monitor and is cut off', () => {
  let site: SimulatedSite;
  explainFailure(() => site);
  afterEach(() => site.close());

  // The delays span the election and the first lease. The cluster checks for a second master after every event.
  for (let delayMs = 0; delayMs <= bySuite({ short: 14, long: 24 }); delayMs += bySuite({ short: 2, long: 1 })) {
    it(`has one master, or says why it has none, if that happens ${delayMs} ms after the start of the group`, async () => {
      site = await openSite();
      const { clock, network } = site.cluster;
      site.startServers(HOSTS, 6380);
      await site.form();
      const servers = HOSTS.map((n) => site.server(n, 6380));
      const adding = site.ts(2, 'add', 'group', 'cache', '--servers', servers.map(({ id }) => id).join(','));
      while ((await site.cluster.fetch(1, '/api/v1/groups/cache')).status !== 200) await clock.sleep(1);
      await clock.sleep(delayMs);
      site.host(1).kill();
      network.cut(1);
      await clock.sleep(12_000);
      // The watchdog is armed a moment before the group state says so. In between, only an operator may replace the master.
      if (!servers.some(({ isWritable }) => isWritable))
        await site.waitForNote(2, 'The master is not replaced', 'cache');
      network.heal();
      await site.host(1).start();
      expect(await adding).to.include({ code: 0 });
      await site.settle(HOSTS, 'cache');
    });
  }
});
