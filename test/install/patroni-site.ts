// Three stock Debian hosts with Debian's Patroni, etcd and HAProxy, and clients that write.

import type { DebianHost } from './debian-host.js';
import { InstallSite } from './site.js';

const INSTALLED = ['postgresql', 'patroni', 'etcd-server', 'haproxy', 'nftables', 'curl'];
export const PSQL = 'cd /; runuser -u postgres -- psql -XAtq';
export const HAPROXY_PORT = 5000;

/** The checks and intervals of widespread configurations. */
const CHECKS = {
  primary: 'OPTIONS /master',
  root: '',
  leader: 'GET /leader',
  replica: 'OPTIONS /replica?lag=100MB',
  sync: 'OPTIONS /sync',
  async: 'OPTIONS /async',
  read: 'HEAD /read-only',
};

const HAPROXY = `listen stats
  mode http
  bind 127.0.0.1:7000
  stats enable
  stats uri /
${Object.entries(CHECKS)
  .map(
    ([name, check], index) => `listen ${name}
  mode tcp
  option tcplog
  bind *:${HAPROXY_PORT + index}
  option httpchk ${check}
  http-check expect status 200
  default-server inter 3s fastinter 1s fall 3 rise 2 on-marked-down shutdown-sessions
${[5, 6, 7].map((n) => `  server ${n} 10.0.0.${n}:5432 check port 8008`).join('\n')}`,
  )
  .join('\n')}`;

const etcdSetup = ({ address }: DebianHost): string => `
  cat > /etc/default/etcd <<END
ETCD_NAME=$(hostname)
ETCD_INITIAL_CLUSTER=ts01=http://10.0.0.5:2380,ts02=http://10.0.0.6:2380,ts03=http://10.0.0.7:2380
ETCD_LISTEN_PEER_URLS=http://${address}:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://${address}:2380
ETCD_LISTEN_CLIENT_URLS=http://${address}:2379,http://127.0.0.1:2379
ETCD_ADVERTISE_CLIENT_URLS=http://${address}:2379
ETCD_ENABLE_V2=true
END
  systemctl unmask etcd; systemctl start etcd`;

export interface PatroniLayout {
  /** `config` for patroni.service, or `15-main` for Debian's template unit. */
  readonly name: 'config' | '15-main';
  /** Patroni's name for the version of etcd's protocol. */
  readonly store: 'etcd' | 'etcd3';
  /** Changes to the dynamic configuration, as `key=value`. */
  readonly dynamic: readonly string[];
}

/** As Debian's README.Debian says. The leader is on 10.0.0.5, and HAProxy runs on 10.0.0.7. */
export async function openPatroniSite({ name, store, dynamic }: PatroniLayout): Promise<InstallSite> {
  const site = await InstallSite.open(['vip-manager', 'etcd-client'], {
    installed: INSTALLED,
    masked: ['etcd.service'],
  });
  const start = (host: DebianHost) =>
    host.run(`pg_dropcluster --stop 15 main
      echo '${store}: { hosts: "10.0.0.5:2379,10.0.0.6:2379,10.0.0.7:2379" }' > /etc/patroni/dcs.yml
      pg_createconfig_patroni --hostip=${host.address} --network=10.0.0.0/24 --port=5432 15 main
      sed -i '/^#.* all  *all  *10.0.0.0/s/^#//' /etc/patroni/15-main.yml
      ${name === 'config' ? 'mv /etc/patroni/15-main.yml /etc/patroni/config.yml' : ''}
      echo ARCHIVE_PREFIX=/srv/archive > /etc/patroni_env.conf
      systemctl enable --now ${name === 'config' ? 'patroni' : 'patroni@15-main'}
      until curl -fso /dev/null ${host.address}:8008/read-only; do sleep 0.5; done`);
  try {
    await Promise.all(site.hosts.map((host) => host.run(etcdSetup(host))));
    await start(site.host('10.0.0.5'));
    await site
      .host('10.0.0.5')
      .run(`${PSQL} -c "create role app login password 'app'" -c 'create database app owner app'
      ${PSQL} app -c 'set role app' -c 'create table orders (id serial)' -c 'reset role' -c checkpoint
      patronictl -c /etc/patroni/${name}.yml edit-config --force -s ${dynamic.join(' -s ')}`);
    await Promise.all(site.hosts.slice(1).map(start));
    await site.host('10.0.0.7').run(`cat >> /etc/haproxy/haproxy.cfg <<END\n${HAPROXY}\nEND
      systemctl restart haproxy
      (umask 077; echo '*:*:*:app:app' > .pgpass); echo 'insert into orders default values' > write.sql`);
    return site;
  } catch (error) {
    site.close();
    throw error;
  }
}

export interface Backend {
  /** The last bytes of the addresses of the servers that pass their check, as `6 7`. */
  readonly up: string;
  readonly failedChecks: number;
  /** How often a server was marked down. */
  readonly downs: number;
}

export async function backendsOf(site: InstallSite): Promise<Record<string, Backend>> {
  const csv = await site.host('10.0.0.7').run("curl -fs '127.0.0.1:7000/;csv'");
  const [names = [], ...rows] = csv.split('\n').map((line) => line.split(','));
  const backendOf = (name: string): Backend => {
    const servers = rows.filter(([proxy, server]) => proxy === name && /^\d$/.test(server ?? ''));
    const column = (key: string) => servers.map((row) => row[names.indexOf(key)]);
    const sum = (key: string) => column(key).reduce((total, each) => total + Number(each), 0);
    const up = column('svname').filter((_, index) => column('status')[index] === 'UP');
    return { up: up.join(' '), failedChecks: sum('chkfail'), downs: sum('chkdown') };
  };
  return Object.fromEntries(Object.keys(CHECKS).map((name) => [name, backendOf(name)]));
}

/** One client keeps its session, and another connects for each commit. Each ends at its first error. */
export async function commitsDuring(site: InstallSite, address: string, port: number, work: () => Promise<unknown>) {
  const client = site.host('10.0.0.7');
  const writes = ['', '--connect'].map((option) =>
    client.attempt(`echo $$ > writer${option}.pid
      exec pgbench -n -f write.sql -R 10 -T 3600 ${option} -h ${address} -p ${port} -U app app`),
  );
  await client.until('test $(pgrep -cx pgbench) = 2');
  try {
    await work();
  } finally {
    // The signal ends pgbench as if its time were up.
    await client.attempt('kill -ALRM $(cat writer*.pid)');
  }
  const results = await Promise.all(writes);
  const output = results.map((each) => each.output).join('');
  const counts = [...output.matchAll(/actually processed: (\d+)/g)].map(([, count]) => Number(count));
  return { done: counts.reduce((a, b) => a + b, 0), failed: results.filter(({ code }) => code !== 0).length, output };
}
