// Creates the hosts of a Redis lab and starts their servers and monitors.

import { join } from 'node:path';
import { waitUntil } from '../../../tools/local-hosts/deadline.js';
import { askRedis } from '../../../tools/local-hosts/redis-client.js';
import { replicationObstacle } from '../../../tools/local-hosts/redis-process.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { Lab } from './lab.js';
import { startMonitor, startServer, type HostPlan } from './hosts/lab-host.js';
import { beginLab } from './hosts/lifecycle.js';
import { LAB_GROUP, type MonitorProgram } from './hosts/monitor-program.js';
import { createNetwork, type Network } from './hosts/network.js';
import { REQUEST_TIMEOUT_MS } from '../soon.js';

export interface LabOptions {
  readonly program: MonitorProgram;
  readonly servers?: number;
  /** Additional hosts that run only a monitor. */
  readonly arbiters?: number;
  /** Changes the network before anything is started, as to give the hosts names. */
  readonly adapt?: (network: Network, dir: string) => Promise<Network>;
}

/** A process may have only one lab open at a time. */
export async function openLab(options: LabOptions): Promise<Lab> {
  const { dir, close } = beginLab();
  try {
    const plans = await plansOf(options, dir);
    const [first] = plans;
    if (first === undefined) throw new Error('a lab without hosts');
    const servers = await Promise.all(plans.map(startServer));
    await waitForReplication(plans);
    const hosts = await Promise.all(plans.map((plan, place) => startMonitor(plan, servers[place] ?? null)));
    return new Lab({
      program: options.program,
      hosts,
      dir,
      network: first.network,
      clientHost: plans.length + 1,
      close,
    });
  } catch (error) {
    close();
    throw error;
  }
}

async function plansOf(
  { program, servers = 3, arbiters = 0, adapt }: LabOptions,
  dir: string,
): Promise<readonly HostPlan[]> {
  const count = servers + arbiters;
  const created = createNetwork(count + 1);
  const network = (await adapt?.(created, dir)) ?? created;
  const addresses = Array.from({ length: count }, (_, place) => network.address(place + 1));
  const all = { group: LAB_GROUP, servers: addresses.slice(0, servers), monitors: addresses, downAfterMs: 5000 };
  return addresses.map((address, place) => ({
    number: place + 1,
    site: { ...all, address, dir: join(dir, `host-${place + 1}`) },
    program,
    network,
    hasServer: place < servers,
  }));
}

async function waitForReplication(plans: readonly HostPlan[]): Promise<void> {
  const replicas = plans.filter(({ hasServer }) => hasServer).length - 1;
  const path = join(plans[0]?.site.dir ?? '', 'redis.sock');
  const missing = () =>
    replicationObstacle(askRedis({ path, command: ['INFO', 'replication'], timeoutMs: REQUEST_TIMEOUT_MS }), replicas);
  await waitUntil({ what: 'replication between the servers', timeoutMs: 20_000, timers, missing });
}
