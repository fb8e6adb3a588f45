// The groups of conf/profiles that drain.long.ts does not run, with real servers and the shipped alert rules.

import { chmodSync, copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { findPostgres, PostgresHost } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { ROOT } from '../../../tools/root.js';
import { explainFailures, Fleet, HOSTS, type GroupKeys } from '../../kit/fleet/fleet.js';
import { GALERA_LOGIN, GaleraCluster } from '../../kit/fleet/galera-cluster.js';
import { Proxies, PROXY_GROUP } from '../../kit/fleet/proxies.js';
import { Work } from '../../kit/fleet/work.js';

describe('the alerts for a cache, an arbitrator, a pair of databases and a pair of balancers', function () {
  this.timeout(400_000);
  let fleet: Fleet;
  let proxies: Proxies;
  let databases: readonly PostgresHost[] = [];

  async function startCaches(): Promise<void> {
    for (const n of HOSTS) {
      const follows = n === 1 ? [] : ['--replicaof', fleet.address(1), '6379'];
      const login = ['--requirepass', GALERA_LOGIN.password, '--masterauth', GALERA_LOGIN.password];
      const file = join(fleet.home(n), 'redis.conf');
      copyFileSync(join(ROOT, 'conf/redis-managed.conf'), file);
      await fleet.start(n, 'redis', ['redis-server', file, ...login, ...follows]);
      chmodSync(fleet.home(n), 0o755);
    }
  }

  before(async () => {
    proxies = new Proxies((fleet = new Fleet('namespaces')));
    await new GaleraCluster(fleet).start(undefined, [1, 2]);
    await fleet.start(3, 'garbd', ['garbd', '--group', 'accounts', '--address', `gcomm://${fleet.address(1)}:4567`]);
    await startCaches();
    for (const n of [1, 2]) await proxies.start(n);
    databases = HOSTS.map((n) => new PostgresHost({ dir: fleet.home(n), binDir: findPostgres(), lines: [] }));
    await databases[0]?.create(fleet.inside(1));
    const [pair] = fleet.profile('database-and-volume');
    const groupsOf = (n: number): GroupKeys[] => [
      ...fleet.profile('cache'),
      ...fleet.profile('arbitrator'),
      { ...pair, tls: undefined, ...databases[n - 1]?.groupKeys(), name: 'orders' },
      { ...PROXY_GROUP, virtual_addresses: [{ address: '10.0.0.102/32', interface: 'eth0' }] },
    ];
    await fleet.startMonitors(groupsOf);
    const work = new Work(fleet);
    for (const n of [1, 2]) {
      await fleet.start(n, 'agent', [join(ROOT, 'bin/quorate-postgres'), '--config', fleet.configFile(n)]);
      await fleet.run(n, 'appliance', '--', ...work.command(n));
    }
    for (const { name } of groupsOf(1)) await fleet.settle(name, 120_000);
  });
  explainFailures(() => fleet);
  after(async () => {
    for (const database of databases) database.signal('SIGQUIT');
    await fleet?.close();
  });

  it('do not fire while all are healthy', async () => {
    await fleet.alerts([]);
    expect(await fleet.get(1, '/metrics')).to.include('server="10.0.0.7:4567",role="active"} 0');
  });

  it('include the missing address when no balancer is left to hold it', async () => {
    for (const n of [1, 2]) proxies.signal(n, 'SIGKILL');
    await fleet.shows(3, PROXY_GROUP.name, /^no-master/);
    await fleet.alerts([
      'QuorateNoWrites',
      'QuorateMasterNotReplaced',
      'QuorateAddressMissing',
      'QuorateServerDown',
      'QuorateGuaranteeNotInForce',
    ]);
  });
});
