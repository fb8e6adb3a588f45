// The baseline of the PostgreSQL benchmark: Patroni and etcd on the same three hosts, with the shortest timeouts that
// Patroni accepts.

import { execFile } from 'node:child_process';
import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { stringify } from 'yaml';
import { APP, findPostgres } from '../../local-hosts/postgres/postgres-host.js';
import { waitFor } from '../../../test/kit/wait-for.js';
import { startOn } from '../../../test/kit/lab/hosts/lab-host.js';
import { beginLab } from '../../../test/kit/lab/hosts/lifecycle.js';
import { createNetwork, type Network } from '../../../test/kit/lab/hosts/network.js';
import { filesOf } from '../../../test/kit/lab/postgres/host-files.js';
import { CLIENT_HOST, type Files } from '../../../test/kit/lab/postgres/postgres-lab.js';
import { Writers } from '../../../test/kit/lab/postgres/writers.js';
import type { Contestant } from './contestant.js';

const TIMEOUT_MS = 90_000;

export const PATRONI: Contestant = {
  name: 'patroni',
  hasPooler: false,
  open: async () => {
    const { dir, close } = beginLab();
    chmodSync(dir, 0o711);
    const network = createNetwork(CLIENT_HOST);
    const hosts = [1, 2, 3].map((number) => filesOf(network, { number, dir, lines: [] })) as [Files, Files, Files];
    const [first, ...others] = hosts;
    await Promise.all(hosts.map((host) => startEtcd(network, host, hosts)));
    const pid = await startPatroni(network, first);
    await waitFor(
      'a first master',
      async () => (await first.server.sql('select 1 where not pg_is_in_recovery()')).length > 0,
      TIMEOUT_MS,
    );
    await first.server.addApp();
    for (const host of others) await startPatroni(network, host);
    const streaming = "select from pg_stat_replication where state = 'streaming' and application_name like 'host-%'";
    await waitFor('two standbys', async () => (await first.server.sql(streaming)).length === 2, TIMEOUT_MS);
    const switchover = [
      ...network.inside(1),
      'patronictl',
      '-c',
      join(first.dir, 'patroni.yml'),
      'switchover',
      '--force',
      '--candidate',
      'host-2',
    ];
    return {
      hosts,
      network,
      writers: new Writers(dir, network),
      pooler: null,
      pids: { patroni: pid },
      switchover: () => promisify(execFile)('ip', switchover),
      countSaved: () => Promise.resolve(null),
      close,
    };
  },
};

function startEtcd(network: Network, { number, address, dir }: Files, all: readonly Files[]): Promise<unknown> {
  const [peer, client] = [`http://${address}:2380`, `http://${address}:2379`];
  const members = all.map((each) => `host-${each.number}=http://${each.address}:2380`).join(',');
  const values = {
    name: `host-${number}`,
    'data-dir': join(dir, 'etcd'),
    'initial-cluster': members,
    'listen-peer-urls': peer,
    'initial-advertise-peer-urls': peer,
    'listen-client-urls': client,
    'advertise-client-urls': client,
  };
  const args = Object.entries(values).map(([name, value]) => `--${name}=${value}`);
  return startOn(network, number, { name: 'etcd', command: 'etcd', args, cwd: dir, logFile: join(dir, 'etcd.log') });
}

async function startPatroni(network: Network, { number, address, name, dir, server }: Files): Promise<number> {
  const file = join(dir, 'patroni.yml');
  const dcs = {
    ttl: 20,
    loop_wait: 1,
    retry_timeout: 3,
    primary_start_timeout: 0,
    postgresql: { use_pg_rewind: true, use_slots: true },
  };
  const config = {
    scope: 'telemetry',
    name: `host-${number}`,
    restapi: { listen: `${address}:8008`, connect_address: `${address}:8008` },
    etcd3: { hosts: [1, 2, 3].map((each) => `${network.address(each)}:2379`) },
    bootstrap: {
      dcs,
      initdb: ['no-locale', { encoding: 'UTF8' }],
      pg_hba: ['local all all trust', `host ${APP} ${APP} all trust`, 'host all,replication all all scram-sha-256'],
    },
    postgresql: {
      listen: '*:5432',
      connect_address: name,
      data_dir: server.dataDir,
      bin_dir: findPostgres(),
      pgpass: join(server.home, 'pgpass'),
      use_unix_socket: true,
      basebackup: { checkpoint: 'fast' },
      authentication: {
        superuser: { username: server.owner.name, password: 'lab' },
        replication: { username: 'replicator', password: 'lab' },
      },
      parameters: { unix_socket_directories: server.home, shared_buffers: '32MB', 'lab.server': name },
    },
  };
  writeFileSync(file, stringify(config), { mode: 0o644 });
  const args = [`--reuid=${server.owner.uid}`, `--regid=${server.owner.gid}`, '--init-groups', 'patroni', file];
  return (
    await startOn(network, number, {
      name: 'patroni',
      command: 'setpriv',
      args,
      cwd: dir,
      logFile: join(dir, 'patroni.log'),
    })
  ).pid();
}
