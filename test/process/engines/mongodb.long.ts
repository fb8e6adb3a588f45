import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { makeCertificates, type Certificates } from '../../kit/certificates.js';
import { explainFailures, Fleet, HOSTS } from '../../kit/fleet/fleet.js';
import { askMongo, startMongods, type MongoSet } from '../../kit/fleet/mongo-set.js';
import { requireMongod } from '../../kit/servers/conda-forge.js';
import { waitFor } from '../../kit/wait-for.js';
import { GROUP, describeReplicaSet } from './mongodb-replica-set.js';

describeReplicaSet(
  'real mongod',
  async (fleet, hook) => startMongods(fleet, await requireMongod(hook)),
  (state) => {
    it('is not ok while its primary commits nothing', async () => {
      const { fleet, primary } = state();
      const secondaries = HOSTS.filter((n) => n !== primary).map((n) => fleet.address(n));
      for (const address of secondaries) await askMongo(address, { fsync: 1, lock: true });
      await fleet.shows(1, GROUP, /^no-writes[^]*refuses writes \(stalled\)[^]*has committed no write/);
      await fleet.shows(1, GROUP, /replica \S+ - locked/);
      for (const address of secondaries) await askMongo(address, { fsyncUnlock: 1 });
    });
  },
);

describe('a replica set of MongoDB with access control, TLS and an arbiter', () => {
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
    const mongod = await requireMongod(this);
    fleet = new Fleet();
    certificates = await makeCertificates(['192.0.2.1']);
    const [keyFile, pem] = [join(fleet.dir, 'key'), join(fleet.dir, 'server.pem')];
    writeFileSync(keyFile, 'thekeyoftheset', { mode: 0o600 });
    writeFileSync(pem, certificates.key + certificates.cert);
    const tls = ['--tlsMode', 'allowTLS', '--tlsCertificateKeyFile', pem, '--tlsCAFile', certificates.files.ca];
    set = await startMongods(fleet, mongod, {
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
  explainFailures(() => fleet);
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
