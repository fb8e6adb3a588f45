// What a monitor must show and do for a replica set. The stand-in and the real MongoDB pass the same tests.

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { expect } from 'chai';
import { serverId } from '../../../sentinel/index.js';
import { DirectClient } from '../../../src/engines/mongodb/client.js';
import { mongodbDefaults } from '../../../src/engines/mongodb/keys.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { explainFailures, Fleet, HOSTS } from '../../kit/fleet/fleet.js';
import { askMongo, type MongoSet } from '../../kit/fleet/mongo-set.js';
import { startWebMembers } from '../../kit/fleet/web-members.js';
import { waitFor } from '../../kit/wait-for.js';

export const GROUP = 'documents';

/** `describeOwn` adds tests that only this kind of set can pass. Its argument returns the state before a test. */
export function describeReplicaSet<Set extends MongoSet>(
  name: string,
  start: (fleet: Fleet, hook: Mocha.Context) => Promise<Set>,
  describeOwn: (state: () => { fleet: Fleet; set: Set; primary: number; secondary: number }) => void,
): void {
  describe(`a replica set of MongoDB (${name})`, () => {
    let fleet: Fleet;
    let set: Set;
    let primary: number;
    const group = (keys = {}) => ({
      name: GROUP,
      engine: 'mongodb',
      servers: fleet.addresses,
      mongodb: { stuck_after: '2s' },
      ...keys,
    });
    before(async function () {
      fleet = new Fleet();
      set = await start(fleet, this);
      await fleet.startMonitors([group()]);
    });
    beforeEach(async () => void (primary = await fleet.settle(GROUP, 60_000)));
    explainFailures(() => fleet);
    after(async () => {
      for (const n of HOSTS) await set.kill(n);
      await fleet.close();
    });
    const secondary = (): number => (primary % 3) + 1;

    it('is shown with its votes, priorities, lag and oplog window, and answers balancers', async () => {
      await fleet.shows(2, GROUP, /Members working: 3\/3. 1 more may fail/);
      const { said } = await fleet.ts(1, 'show', 'server', fleet.address(secondary()));
      for (const line of [/State:? +SECONDARY/, /Votes:? +1/, /Election priority:? +1/, /Lag seconds:? +\d/])
        expect(said).to.match(line);
      const pings = await Promise.all([primary, secondary()].map((n) => fleet.get(n, '/v2/ping/net/1/se/')));
      expect(pings).to.deep.equal(['ok 200', 'standby 503']);
      await fleet.alerts([]);
      // The oplog is read concurrently with the first probe, so only a later report has its window.
      await waitFor(
        'the oplog window',
        async () => {
          const { servers } = await fleet.group(1, GROUP);
          return servers.some(({ details }) => details?.['oplog_window_seconds'] !== undefined);
        },
        10_000,
      );
    });

    it('lets a client close whose connection was lost in the same moment', async () => {
      const address = fleet.address(primary);
      const access = { auth: null, tls: null, settings: mongodbDefaults(), timers, clientName: 'test', address };
      const client = new DirectClient(serverId(`${address}:27017`), access);
      const sockets: Socket[] = [];
      const collect = (message: unknown) => void sockets.push((message as { socket: Socket }).socket);
      subscribe('net.client.socket', collect);
      await client.run({ hello: 1 }, 10_000).finally(() => unsubscribe('net.client.socket', collect));
      for (const socket of sockets) socket.destroy();
      let isClosed = false;
      void client.close().then(() => (isClosed = true));
      await waitFor('the client to close', () => isClosed, 10_000);
      expect(await client.run({ hello: 1 }, 10_000).catch(String)).to.include('not responding');
    });

    it('follows an election, and refuses to drain a member that the majority needs', async () => {
      await set.kill(primary);
      // The monitor of the host decides about its drain.
      for (const n of [1, secondary()])
        await fleet.shows(n, GROUP, /^degraded[^]*down \(refused\)[^]*No more may fail/);
      expect(await fleet.masterOf(GROUP, 1)).to.not.equal(primary);
      expect((await fleet.ts(1, 'drain', fleet.address(secondary()))).said).to.include(
        'documents depends on this host',
      );
      await set.start(primary);
    });

    it('tells of a member that is neither PRIMARY nor SECONDARY for long @long', async () => {
      await askMongo(fleet.address(secondary()), { replSetMaintenance: true });
      await fleet.shows(1, GROUP, /replica \S+ - recovering[^]*has been RECOVERING for more than/);
      await askMongo(fleet.address(secondary()), { replSetMaintenance: false });
    });

    it('steps down for a drain', async () => {
      // The primary may hear of a member's return later than the monitors.
      await waitFor(
        'no blocker',
        async () => (await fleet.ts(1, 'drain', fleet.address(primary), '--dry-run')).code === 0,
      );
      expect((await fleet.ts(1, 'drain', fleet.address(primary))).said).to.match(
        /is now the primary[^]*is safe to restart/,
      );
      await fleet.order(1, 'undrain', fleet.address(primary));
      await fleet.shows(1, GROUP, new RegExp(`\\.${primary + 4} replica `));
    });

    it('takes an order as priorities, and keeps the votes', async () => {
      const order = [secondary(), ...HOSTS.filter((n) => n !== secondary())].map((n) => fleet.address(n));
      expect((await fleet.ts(1, 'add', 'server', ...order)).said).to.include('The priorities follow the order');
      const { config } = await askMongo(fleet.address(1), { replSetGetConfig: 1 });
      const found = order.map((host) =>
        config.members.find((member: { host: string }) => member.host === `${host}:27017`),
      );
      expect(found.map(({ priority, votes }) => `${priority} ${votes}`)).to.deep.equal(['3 1', '2 1', '1 1']);
      await fleet.shows(1, GROUP, new RegExp(`master \\.${secondary() + 4} `));
    });

    describeOwn(() => ({ fleet, set, primary, secondary: secondary() }));

    it('tells of another name, other members, a wrong password and another program, and steers nothing @long', async () => {
      await startWebMembers(fleet, 8080, [1]);
      const cases = [
        [{ mongodb: { replica_set: 'orders' } }, /other cluster[^]*is named rs0, not orders/],
        [{ servers: fleet.addresses.slice(0, 2) }, /other members[^]*do not match the 2 servers/],
        [{ auth: { user: 'quorate', password: 'expired' } }, /wrong password/],
        [{ servers: [`${fleet.address(1)}:8080`] }, /other engine/],
      ] as const;
      for (const n of [2, 3]) await fleet.monitors.get(n)?.stop(3000);
      for (const [keys, shown] of cases) {
        await fleet.startAlone([group(keys)]);
        await fleet.shows(1, GROUP, shown);
        expect((await fleet.ts(1, 'switchover')).said).to.include('E_ENGINE_OPERATION');
      }
    });
  });
}
