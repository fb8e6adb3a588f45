import { chmodSync, copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { APP, PostgresHost, findPostgres } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { pause, systemTimers } from '../../../src/platform/timers.js';
import { ROOT } from '../../../tools/root.js';
import { Fleet, HOSTS, type GroupKeys } from '../../kit/fleet/fleet.js';
import { startMongods } from '../../kit/fleet/mongo-set.js';
import { RABBIT_LOGIN, RabbitCluster } from '../../kit/fleet/rabbit-cluster.js';
import { Volumes } from '../../kit/fleet/volumes.js';
import { startWebMembers } from '../../kit/fleet/web-members.js';
import { Work } from '../../kit/fleet/work.js';
import { requireMongod } from '../../kit/servers/conda-forge.js';
import { waitFor } from '../../kit/wait-for.js';

const ADDRESSES = { database: '10.0.0.100', volume: '10.0.0.101', telemetry: '10.0.0.102' };

describe('a host that leads groups of all kinds, from the profiles,', function () {
  this.timeout(600_000);
  let fleet: Fleet;
  let work: Work;
  let volumes: Volumes;
  let names: readonly string[];
  let databases: readonly PostgresHost[] = [];
  const named = (profile: string, name: string) =>
    fleet.profile(profile).find((group) => group.name === name) as GroupKeys;

  before(async function () {
    const mongod = await requireMongod(this);
    fleet = new Fleet('namespaces');
    [work, volumes] = [new Work(fleet), new Volumes(fleet)];
    const rabbit = new RabbitCluster(fleet);
    await rabbit.start();
    await rabbit.declare(1, 'orders', 'quorum');
    await startMongods(fleet, mongod);
    await startWebMembers(fleet, 8181, [1, 2]);
    for (const n of HOSTS) {
      const follows = n === 1 ? [] : ['--replicaof', fleet.address(1), '6379'];
      const login = ['--requirepass', RABBIT_LOGIN.password, '--masterauth', RABBIT_LOGIN.password];
      // Redis rewrites its file.
      const file = join(fleet.home(n), 'redis.conf');
      copyFileSync(join(ROOT, 'conf/redis-managed.conf'), file);
      await fleet.start(n, 'redis', ['redis-server', file, ...login, ...follows]);
      chmodSync(fleet.home(n), 0o755);
    }
    databases = HOSTS.map((n) => new PostgresHost({ dir: fleet.home(n), binDir: findPostgres(), lines: [] }));
    await databases[0]?.create(fleet.inside(1));
    const groupsOf = (n: number): GroupKeys[] => [
      {
        ...named('telemetry', 'telemetry'),
        virtual_addresses: [{ address: `${ADDRESSES.telemetry}/32`, interface: 'eth0' }],
      },
      {
        ...named('database-and-volume', 'database'),
        servers: HOSTS.map((each) => fleet.address(each)),
        tls: undefined,
        ...databases[n - 1]?.groupKeys(),
      },
      volumes.group,
      { name: 'web', engine: 'http', servers: [1, 2].map((each) => `${fleet.address(each)}:8181`) },
      named('leader-standby', 'primary'),
      rabbit.group(),
      { name: 'documents', engine: 'mongodb', servers: fleet.addresses },
    ];
    names = groupsOf(1).map(({ name }) => name);
    await fleet.startMonitors(groupsOf);
    for (const n of HOSTS)
      await fleet.start(n, 'agent', [join(ROOT, 'bin/quorate-postgres'), '--config', fleet.configFile(n)]);
    for (const n of [1, 2]) {
      await fleet.run(n, 'volume');
      await fleet.run(n, 'primary', '--', ...work.command(n));
      await work.after(0);
    }
    for (const name of names) expect(await fleet.settle(name, 120_000), name).to.be.oneOf([0, 1]);
  });
  after(async () => {
    for (const database of databases) database.signal('SIGQUIT');
    await fleet?.close();
  });

  const holds = async (n: number, address: string) =>
    (await fleet.exec(n, ['ip', 'address'])).said.includes(`${address}/`);

  it('fires no alert', () => fleet.alerts([]));

  it('is drained without a lost write, and its addresses move', async () => {
    const plan = { hosts: fleet.addresses, login: RABBIT_LOGIN };
    const database = { host: ADDRESSES.database, user: APP, database: APP };
    const clients = await fleet.start(4, 'clients', [
      process.execPath,
      join(import.meta.dirname, 'clients.mjs'),
      JSON.stringify({ ...plan, database }),
    ]);
    await waitFor('the clients', () => fleet.log(4, 'clients').match(/ writes\n/g)?.length === 4);
    expect(volumes.write('before')).to.equal(true);
    await fleet.order(2, 'drain', fleet.address(1));
    await pause(systemTimers, 3000);
    await clients.stop(60_000);
    const seen = fleet.log(4, 'clients').trim().split('\n').at(-1) ?? '';
    for (const [kind, each] of Object.entries(JSON.parse(seen))) expect(each, kind).to.include({ lost: 0 });
    expect([work.refused(), work.pieces().at(-1)?.host, volumes.exported()]).to.deep.equal([[], fleet.address(2), [2]]);
    for (const [name, address] of Object.entries(ADDRESSES))
      expect([await holds(1, address), await holds(await fleet.masterOf(name, 2), address)], name).to.deep.equal([
        false,
        true,
      ]);
  });

  it('serves again after ts undrain', async () => {
    await fleet.order(2, 'undrain', fleet.address(1));
    for (const name of names) await fleet.settle(name, 60_000);
  });
});
