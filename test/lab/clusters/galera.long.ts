import { expect } from 'chai';
import { existsSync, rmSync } from 'node:fs';
import { makeCertificates, type Certificates } from '../../kit/certificates.js';
import { explainFailures, Fleet, HOSTS } from '../../kit/fleet/fleet.js';
import { GALERA_LOGIN, GaleraCluster } from '../../kit/fleet/galera-cluster.js';
import { between } from '../../kit/lab/hosts/cut.js';
import { awaitAdvised } from '../../kit/suggested-commands.js';
import { waitFor } from '../../kit/wait-for.js';

const GROUP = 'accounts';
const TIMEOUT_MS = 60_000;

describe('a real Galera cluster with logins and TLS', function () {
  this.timeout(400_000);
  let fleet: Fleet;
  let galera: GaleraCluster;
  let certificates: Certificates;
  const tls = () => ({
    ca_file: certificates.files.ca,
    cert_file: certificates.files.cert,
    key_file: certificates.files.key,
  });
  const restarted = (n: number) => `${fleet.home(n)}/restarted`;
  const groupOn = (n: number) => ({
    name: GROUP,
    engine: 'galera',
    servers: fleet.addresses,
    auth: GALERA_LOGIN,
    tls: tls(),
    galera: { check_interval: '2s', position_file: galera.path(n, 'position') },
    auto_restart: { command: ['touch', restarted(n)], after: '10s' },
  });
  const shows = (n: number, pattern: RegExp) => fleet.shows(n, GROUP, pattern, TIMEOUT_MS);
  const notes = () => fleet.notes(2, GROUP);
  const settle = () => fleet.settle(GROUP, TIMEOUT_MS);
  const readiness = async (n: number) => (await fleet.get(n, '/readiness')).slice(-3);
  const desync = async (n: number) => (await galera.sql(n, 'SELECT @@wsrep_desync')).trim();
  const insert = (n: number, rows = 1) => galera.sql(n, 'INSERT INTO bank.entries VALUES ();'.repeat(rows));
  const drain = (n: number) => fleet.ts(n, 'drain', fleet.address(n));
  const startMonitors = () => fleet.startMonitors((n) => [groupOn(n)]);

  before(async () => {
    galera = new GaleraCluster((fleet = new Fleet('namespaces')));
    await galera.start((certificates = await makeCertificates(fleet.addresses)));
    await galera.sql(1, 'CREATE DATABASE bank; CREATE TABLE bank.entries (id SERIAL PRIMARY KEY)');
  });
  explainFailures(() => fleet);
  after(() => Promise.all([fleet?.close(), certificates?.remove()]));

  it('names a wrong password, certificate or cluster', async () => {
    const cases = [
      [{ auth: { ...GALERA_LOGIN, password: 'wrong' } }, /wrong password/],
      [{ tls: undefined }, /whether the server requires tls/],
      [{ tls: { ...tls(), ca_file: undefined } }, /tls error[^]*self.signed/],
      [{ servers: ['10.0.0.50'] }, /tls error[^]*is not in the cert's list/],
      [{ galera: { cluster_name: 'orders' } }, /other cluster[^]*"accounts"/],
    ] as const;
    await fleet.exec(2, ['ip', 'address', 'add', '10.0.0.50/24', 'dev', 'eth0']);
    for (const [keys, pattern] of cases) {
      await fleet.startAlone([{ ...groupOn(1), ...keys }]);
      await shows(1, pattern);
    }
    await fleet.monitors.get(1)?.stop(3000);
    rmSync(`${fleet.home(1)}/quorate`, { recursive: true });
  });

  it('shows every node as active, with its state', async () => {
    await startMonitors();
    await settle();
    await shows(1, /(?:\.\d active - - ok.*\n){3}\nMembers working: 3\/3. 1 more may fail/);
    const { servers } = await fleet.group(1, GROUP);
    expect(servers[1]?.details).to.include({ component: 'Primary', cluster_size: 3, state: 'Synced' });
    expect(await readiness(2)).to.equal('200');
  });

  it('has its certificates and its group port checked, and gets firewall rules for state transfers', async () => {
    const chain = 'add table ip t; add chain ip t in { type filter hook input priority 0; }';
    await fleet.exec(3, ['nft', `${chain}; add rule ip t in ip saddr 10.0.0.5 tcp dport 4567 tcp flags == syn drop`]);
    const { said } = await fleet.ts(1, 'check', 'cluster');
    await fleet.exec(3, ['nft', 'delete table ip t']);
    expect(said, said)
      .to.match(/^10.0.0.5 +ok +ok +not 4567\n10.0.0.6 +ok +ok +ok/m)
      .and.include('3306, 4444, 4567, 4568');
    for (const host of fleet.addresses)
      expect(said).to.include(`certificate of ${host}:3306, or of its issuer, expires`);
  });

  it('is not ok while only the reserved connection is left', async () => {
    const ids = async () =>
      (await galera.sql(2, "SELECT id FROM information_schema.processlist WHERE info LIKE 'DO SLEEP%'")).match(
        /\d+/g,
      ) ?? [];
    // With the three monitors, these fill the lowest possible limit.
    const clients = Array.from({ length: 7 }, () => galera.sql(2, 'DO SLEEP(150)').catch(String));
    await waitFor('the clients', async () => (await ids()).length === clients.length);
    await galera.sql(2, 'SET GLOBAL max_connections = 10');
    await shows(2, /\.6 active - - no connections/);
    await waitFor('a higher limit', async () => (await galera.sql(2, 'SET GLOBAL max_connections = 151')) === '');
    for (const id of await ids()) await galera.sql(2, `KILL ${id}`);
    await settle();
  });

  it('does not call the nodes unhealthy when they have locked the account of the monitors', async () => {
    await galera.sql(1, 'ALTER USER quorate ACCOUNT LOCK');
    await shows(1, /\.5 active - - not ready[^]*account is locked/);
    await galera.sql(1, 'ALTER USER quorate ACCOUNT UNLOCK');
    await settle();
  });

  it('runs auto_restart for a node that has left the cluster after an inconsistency', async () => {
    await galera.sql(3, 'SET SESSION wsrep_on = OFF; INSERT INTO bank.entries VALUES (1)');
    await galera.sql(1, 'INSERT INTO bank.entries VALUES (1)');
    await shows(3, /\.7 active - - disconnected/);
    await waitFor('the command', () => existsSync(restarted(3)), TIMEOUT_MS);
    expect([1, 2].map((n) => existsSync(restarted(n)))).to.deep.equal([false, false]);
    await galera.nodes.get(3)?.stop(TIMEOUT_MS);
    await galera.launch(3);
    await galera.synced(3);
    await settle();
  });

  it('takes a node that refuses writes out of service', async () => {
    for (const [setting, pattern] of [
      ['read_only = ON', /\.6 active - - read-only/],
      ['wsrep_reject_queries = ALL', /\.6 active - - (?:rejects queries|maintenance)/],
    ] as const) {
      await galera.sql(2, `SET GLOBAL ${setting}`);
      await shows(2, pattern);
      await waitFor('a failing check', async () => (await readiness(2)) === '503');
      await galera.sql(2, await awaitAdvised('SET GLOBAL', notes));
      await settle();
    }
  });

  it('names the node that stalls all writes through flow control', async () => {
    // A locked table stops the node from applying transactions.
    const lock = galera.sql(3, 'LOCK TABLES bank.entries WRITE; DO SLEEP(150)').catch(String);
    const holder = () => galera.sql(3, "SELECT id FROM information_schema.processlist WHERE info LIKE 'DO SLEEP%'");
    await waitFor('the lock', async () => (await holder()).trim() !== '');
    const writes = insert(1, 200);
    await shows(1, /^no-writes[^]*\.5 active - - flow control[^]*\.7:3306 cannot keep up/);
    await galera.sql(3, `KILL ${await holder()}`);
    await Promise.all([lock, writes]);
    await settle();
  });

  it('desyncs a drained node, and refuses to drain a second one', async () => {
    await waitFor('the drain', async () => (await drain(2)).code === 0, TIMEOUT_MS);
    await shows(1, /\.6 active - - desynced/);
    expect([await desync(2), await readiness(2)]).to.deep.equal(['1', '503']);
    expect((await drain(1)).said).to.include('would be left, and it needs 2');
    await fleet.order(1, 'undrain', fleet.address(2));
    expect([await desync(1), await desync(2)]).to.deep.equal(['0', '0']);
    await settle();
  });

  it('shows two components from both sides, and steers neither', async () => {
    fleet.network?.cut(between([1, 2], [3]));
    await shows(1, /^degraded[^]*\.7 active - - down[^]*A primary component has 2 of 3 members: \.5.*, \.6/);
    await shows(3, /^no-writes[^]*\.7 active - - non-primary[^]*Do not bootstrap yet: \.5:3306 cannot be queried/);
    expect([await readiness(1), await readiness(3)]).to.deep.equal(['200', '503']);
    expect((await drain(1)).said).to.include('may be in another component');
    expect((await fleet.ts(3, 'drain', '--check', fleet.address(3))).said).to.include(
      'no primary component is visible',
    );
    for (const n of HOSTS) expect(await desync(n)).to.equal('0');
    fleet.network?.cut([]);
    await settle();
  });

  it('reports a second primary component, and the state transfer that repairs it', async () => {
    await galera.nodes.get(3)?.stop(TIMEOUT_MS);
    await fleet.exec(3, ['sed', '-i', '/^safe_to/s/0/1/', galera.path(3, 'data/grastate.dat')]);
    await galera.launch(3, '--wsrep-cluster-address=gcomm://');
    for (const n of [1, 3]) await shows(n, /(?:split brain.*\n.*){3}[^]*2 of 3 members[^]*1 of 3 members: \.7/);
    expect((await drain(1)).said).to.include('the cluster has several components');
    await galera.nodes.get(3)?.stop(TIMEOUT_MS);
    rmSync(galera.path(3, 'data/grastate.dat'));
    // The transfer waits for as long as its port is blocked.
    const rule =
      'add table ip sst; add chain ip sst in { type filter hook input priority 0; }; add rule ip sst in iif eth0 tcp dport 4444 drop';
    await fleet.exec(3, ['nft', rule]);
    await galera.launch(3);
    await shows(1, /active - - donor[^]*\.7 active - - joiner/);
    await fleet.exec(3, ['nft', 'delete table ip sst']);
    await galera.synced(3);
    await settle();
  });

  it('names the node to bootstrap after a crash of all, but only once every position is known', async () => {
    galera.nodes.get(1)?.kill('SIGKILL');
    await shows(2, /A primary component has 2 of 3/);
    await insert(2, 5);
    galera.nodes.get(3)?.kill('SIGKILL');
    await shows(2, /\.6 active - - non-primary[^]*Do not bootstrap yet: \.5:3306 has not recorded its position/);
    for (const n of [1, 3]) await galera.record(n);
    await shows(1, /Bootstrap from \.6:3306.*pc\.bootstrap=YES/);
    await galera.sql(2, await awaitAdvised('SET GLOBAL wsrep_provider_options', notes));
    await shows(1, /^degraded[^]*\.6 active - - ok[^]*1\/3. No more may fail/);
    await insert(2, 5);
    galera.nodes.get(2)?.kill('SIGKILL');
    await shows(1, /Do not bootstrap yet: \.6:3306 has not recorded its position/);
    await galera.record(2);
    for (const n of HOSTS) await shows(n, /^no-writes[^]*Bootstrap from \.6:3306.*galera_new_cluster/);
    await fleet.monitors.get(3)?.stop(3000);
    await shows(1, /Do not bootstrap yet: no monitor reports the position of \.7:3306/);
  });
});
