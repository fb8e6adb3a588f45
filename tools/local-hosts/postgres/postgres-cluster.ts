// A PostgreSQL cluster on loopback addresses, with a monitor and an agent for each server.

import { chmodSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { killAll, SERVER_PROGRAMS, signal } from '../../../src/engines/postgres/agent/server/processes.js';
import {
  closeAll,
  clusterOf,
  monitorPlan,
  type Cluster,
  type ClusterPlan,
  type Host,
  type ServerHandle,
} from '../cluster.js';
import { waitUntil } from '../deadline.js';
import { prepareQuorated } from '../monitor-process.js';
import { startProcess, type Launch, type ProcessHandle } from '../process-handle.js';
import { PostgresHost, findPostgres } from './postgres-host.js';

/** Initializes the first server, then starts all monitors and agents. The agents clone the other two servers. */
export async function startPostgresCluster(plan: ClusterPlan, quorated: string): Promise<Cluster> {
  const { addresses, dir, timers } = plan;
  const binDir = findPostgres();
  const processes: ProcessHandle[] = [];
  const start = async (launch: Launch): Promise<ProcessHandle> => {
    processes.push(await startProcess({ launch, timers }));
    plan.onStart?.(processes);
    return processes.at(-1) as ProcessHandle;
  };
  chmodSync(dir, 0o711);
  const sites = addresses.map((address) => {
    const site = monitorPlan(plan, address);
    return { site, files: new PostgresHost({ dir: site.dir, binDir, lines: [`listen_addresses = '${address}'`] }) };
  });
  const close = async (): Promise<void> => {
    await closeAll(processes);
    await Promise.all(sites.map(({ files }) => stopServer(files, plan)));
  };
  try {
    await sites[0]?.files.create();
    const hosts: Host[] = [];
    for (const { site, files } of sites) {
      const monitor = await start(prepareQuorated({ quorated, settings: { group: files.groupKeys() } })(site));
      await start(files.agentLaunch(join(dirname(quorated), 'quorate-postgres')));
      hosts.push({ address: site.address, server: handleOf(site.address, files), monitor, plan: site });
    }
    return { ...clusterOf(plan, processes, hosts), close };
  } catch (error) {
    await close();
    throw error;
  }
}

function handleOf(address: string, files: PostgresHost): ServerHandle {
  return {
    name: `postgres ${address}`,
    pid: () => files.pids()[0] ?? 0,
    isAlive: () => files.pids().length > 0,
    kill: (name) => files.signal(name),
  };
}

/** Tries SIGQUIT first, because a killed postmaster leaks its shared memory. */
async function stopServer(files: PostgresHost, { timers }: ClusterPlan): Promise<void> {
  signal(files.pids()[0] ?? 0, 'SIGQUIT');
  const missing = () => (files.pids().length === 0 ? null : 'it is still running');
  await waitUntil({ what: 'PostgreSQL to exit', timeoutMs: 3000, timers, missing }).catch(() => undefined);
  await killAll(files.dataDir, SERVER_PROGRAMS, timers);
  // An interrupted clone leaves its second process behind.
  await killAll(`${files.dataDir}.quorate`, ['pg_basebackup'], timers);
}
