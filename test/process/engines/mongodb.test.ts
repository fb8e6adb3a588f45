import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { expect } from 'chai';
import { serverId } from '../../../sentinel/index.js';
import { DirectClient } from '../../../src/engines/mongodb/client.js';
import { mongodbDefaults } from '../../../src/engines/mongodb/keys.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { makeCertificates, type Certificates } from '../../kit/certificates.js';
import { Fleet, HOSTS } from '../../kit/fleet/fleet.js';
import { MONGOD_BIN, askMongo, startMongods, startStandIn, type MongoSet } from '../../kit/fleet/mongo-set.js';
import { MongoStandIn } from '../../kit/fleet/mongo-stand-in.js';
import { startWebMembers } from '../../kit/fleet/web-members.js';
import { waitFor } from '../../kit/wait-for.js';

const GROUP = 'documents';

for (const program of [undefined, ...(MONGOD_BIN === undefined ? [] : [MONGOD_BIN])]) {
  describe(`a replica set of MongoDB (${program === undefined ? 'stand-in' : 'real mongod'})`, function () {
    this.timeout(120_000);
    let fleet: Fleet;
    let set: MongoSet;
    let primary: number;
    const group = (keys = {}) => ({
      name: GROUP,
      engine: 'mongodb',
      servers: fleet.addresses,
      down_after: '2s',
      mongodb: { stuck_after: '2s' },
      ...keys,
    });
    before(async () => {
      fleet = new Fleet(125);
      set = program === undefined ? await startStandIn(fleet) : await startMongods(fleet, program);
      await fleet.startMonitors([group()]);
    });
    beforeEach(async () => void (primary = await fleet.settle(GROUP, 60_000)));
    afterEach(function () {
      fleet?.explain(this.currentTest);
    });
    after(async () => {
      for (const n of HOSTS) await set.kill(n);
      await fleet.close();
    });
    const secondary = (): number => (primary % 3) + 1;
    /** Where there is a real mongod, the stand-in is needed only for states that cannot be induced in a real replica set. */
    const either = program === MONGOD_BIN ? it : () => undefined;

    either('is shown with its votes, priorities, lag and oplog window, and answers balancers', async () => {
      await fleet.shows(2, GROUP, /Members working: 3\/3. 1 more may fail/);
      const { said } = await fleet.ts(1, 'show', 'server', fleet.address(secondary()));
      for (const line of [/State:? +SECONDARY/, /Votes:? +1/, /Election priority:? +1/, /Lag seconds:? +\d/])
        expect(said).to.match(line);
      const pings = await Promise.all([primary, secondary()].map((n) => fleet.get(n, '/v2/ping/net/1/se/')));
      expect(pings).to.deep.equal(['ok 200', 'standby 503']);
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

    either('lets a client close whose connection was lost in the same moment', async () => {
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

    either('follows an election, and refuses to drain a member that the majority needs', async () => {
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

    either('tells of a member that is neither PRIMARY nor SECONDARY for long', async () => {
      await askMongo(fleet.address(secondary()), { replSetMaintenance: true });
      await fleet.shows(1, GROUP, /replica \S+ - recovering[^]*has been RECOVERING for more than/);
      await askMongo(fleet.address(secondary()), { replSetMaintenance: false });
    });

    either('steps down for a drain', async () => {
      expect((await fleet.ts(1, 'drain', fleet.address(primary))).said).to.match(
        /is now the primary[^]*is safe to restart/,
      );
      await fleet.order(1, 'undrain', fleet.address(primary));
      await fleet.shows(1, GROUP, new RegExp(`\\.${primary + 4} replica `));
    });

    either('takes an order as priorities, and keeps the votes', async () => {
      const order = [secondary(), ...HOSTS.filter((n) => n !== secondary())].map((n) => fleet.address(n));
      expect((await fleet.ts(1, 'add', 'server', ...order)).said).to.include('The priorities follow the order');
      const { config } = await askMongo(fleet.address(1), { replSetGetConfig: 1 });
      const found = order.map((host) =>
        config.members.find((member: { host: string }) => member.host === `${host}:27017`),
      );
      expect(found.map(({ priority, votes }) => `${priority} ${votes}`)).to.deep.equal(['3 1', '2 1', '1 1']);
      await fleet.shows(1, GROUP, new RegExp(`master \\.${secondary() + 4} `));
    });

    if (program === undefined) {
      it('does not count a member as working during its initial sync', async () => {
        const { states } = set instanceof MongoStandIn ? set : new MongoStandIn([]);
        states[secondary() - 1] = 'STARTUP2';
        await fleet.shows(1, GROUP, /^degraded[^]*replica \S+ - startup2[^]*working: 2\/3[^]*a restart would discard/);
        states[secondary() - 1] = 'SECONDARY';
      });

      it('refuses changes with two primaries, or without a successor that has caught up', async () => {
        const { states, lagSeconds } = set instanceof MongoStandIn ? set : new MongoStandIn([]);
        states[secondary() - 1] = 'PRIMARY';
        await fleet.shows(1, GROUP, /claims master[^]*claim to be master/);
        expect((await fleet.ts(1, 'switchover')).said).to.include('two members claim to be primary');
        states[secondary() - 1] = 'SECONDARY';
        lagSeconds.fill(40)[primary - 1] = 0;
        await fleet.shows(1, GROUP, /lags[^]*behind the primary/);
        expect((await fleet.ts(1, 'switchover')).said).to.include('no electable secondary has caught up');
        lagSeconds.fill(0);
      });
    } else {
      it('is not ok while its primary commits nothing', async () => {
        const secondaries = HOSTS.filter((n) => n !== primary).map((n) => fleet.address(n));
        for (const address of secondaries) await askMongo(address, { fsync: 1, lock: true });
        await fleet.shows(1, GROUP, /^no-writes[^]*refuses writes \(stalled\)[^]*has committed no write/);
        await fleet.shows(1, GROUP, /replica \S+ - locked/);
        for (const address of secondaries) await askMongo(address, { fsyncUnlock: 1 });
      });
    }

    either(
      'tells of another name, other members, a wrong password and another program, and steers nothing',
      async () => {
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
      },
    );
  });
}

describe('a replica set of MongoDB with access control, TLS and an arbiter', function () {
  this.timeout(120_000);
  const MAX_CONNECTIONS = 60;
  let fleet: Fleet;
  let set: MongoSet;
  let certificates: Certificates;
  const ask = (command: object) => askMongo(fleet.address(1), command, 'root:root@');
  const watch = (keys: object) => {
    const auth = { user: 'quorate', password_file: join(fleet.dir, 'password') };
    const group = { name: GROUP, engine: 'mongodb', servers: fleet.addresses, auth, mongodb: { stuck_after: '1s' } };
    return fleet.startAlone([{ ...group, ...keys }]);
  };
  before(async function () {
    if (MONGOD_BIN === undefined) return this.skip();
    fleet = new Fleet(125);
    certificates = await makeCertificates(['192.0.2.1']);
    const [keyFile, pem] = [join(fleet.dir, 'key'), join(fleet.dir, 'server.pem')];
    writeFileSync(keyFile, 'thekeyoftheset', { mode: 0o600 });
    writeFileSync(pem, certificates.key + certificates.cert);
    const tls = ['--tlsMode', 'allowTLS', '--tlsCertificateKeyFile', pem, '--tlsCAFile', certificates.files.ca];
    set = await startMongods(fleet, MONGOD_BIN, {
      args: [...tls, '--tlsAllowConnectionsWithoutCertificates', '--keyFile', keyFile, `--maxConns=${MAX_CONNECTIONS}`],
      members: [{}, { priority: 0 }, { arbiterOnly: true }],
    });
    await waitFor(
      'the first user',
      async () => {
        await askMongo(fleet.address(1), { createUser: 'root', pwd: 'root', roles: ['root'] });
        return true;
      },
      60_000,
    );
    await ask({ createUser: 'quorate', pwd: 'first', roles: ['clusterMonitor'] });
    writeFileSync(join(fleet.dir, 'password'), 'first', { mode: 0o600 });
    await watch({ tls: { verify: false } });
  });
  beforeEach(() => fleet.settle(GROUP));
  afterEach(function () {
    fleet?.explain(this.currentTest);
  });
  after(async () => {
    for (const n of HOSTS) await set?.kill(n);
    await fleet?.close();
    await certificates?.remove();
  });

  it('shows the arbiter as a healthy member', async () => {
    await fleet.shows(1, GROUP, /\.7 replica \.5 - ok[^]*Members working: 3\/3/);
  });

  it('reports that a locked primary refuses writes', async () => {
    await ask({ fsync: 1, lock: true });
    await fleet.shows(1, GROUP, /^no-writes[^]*refuses writes \(locked\)[^]*db\.fsyncUnlock/);
    await ask({ fsyncUnlock: 1 });
    await ask({ setUserWriteBlockMode: 1, global: true });
    await fleet.shows(1, GROUP, /^no-writes[^]*refuses writes \(locked\)[^]*setUserWriteBlockMode/);
    await ask({ setUserWriteBlockMode: 1, global: false });
  });

  it('reports that a primary accepts no new client, although it answers the monitor', async () => {
    // The monitor's test connection may occupy a slot at any moment, so refused connections are retried.
    const clients = Array.from({ length: MAX_CONNECTIONS }, () => connect(27_017, fleet.address(1)));
    const fill = setInterval(() => clients.push(connect(27_017, fleet.address(1)).on('error', () => undefined)), 100);
    for (const client of clients) client.on('error', () => undefined);
    await fleet
      .shows(1, GROUP, /^no-writes[^]*refuses writes \(no connections\)[^]*maxIncomingConnections/)
      .finally(() => {
        clearInterval(fill);
        for (const client of clients) client.destroy();
      });
  });

  it('notices a changed password, although its old connection stays logged in', async () => {
    await ask({ updateUser: 'quorate', pwd: 'second' });
    await fleet.shows(1, GROUP, /\.5 master .* wrong password/);
    await ask({ updateUser: 'quorate', pwd: 'first' });
  });

  it('logs in with the new content of its password file', async () => {
    await ask({ updateUser: 'quorate', pwd: 'third' });
    await fleet.shows(1, GROUP, /\.5 master .* wrong password/);
    writeFileSync(join(fleet.dir, 'password'), 'third');
    await fleet.settle(GROUP);
    await set.kill(2);
    await fleet.shows(1, GROUP, /\.6 replica .* down/);
    await set.start(2);
    await fleet.settle(GROUP, 60_000);
  });

  it('reports why it refuses a certificate', async () => {
    await watch({ tls: { ca_file: certificates.files.ca } });
    await fleet.shows(1, GROUP, /tls error[^]*not valid for this address[^]*subjectAltName/);
  });
});
