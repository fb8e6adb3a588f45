// The cluster of one run: three hosts in network namespaces. This process is the client, on a fourth address.

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { sharedNowMs } from '../../../test/kit/lab/clients/client-plan.js';
import { startOn } from '../../../test/kit/lab/hosts/lab-host.js';
import { namespaceName } from '../../../test/kit/lab/hosts/lifecycle.js';
import { createNetwork, type Network } from '../../../test/kit/lab/hosts/network.js';
import { runTool } from '../../../test/kit/lab/hosts/system-tool.js';
import { waitUntil } from '../../local-hosts/deadline.js';
import type { ProcessHandle } from '../../local-hosts/process-handle.js';
import { prepareMonitor } from './monitors.js';
import { addressOf, groupsOf, HOSTS, type RunPlan } from './plan.js';
import { prepareServers, serverObstacle } from './servers.js';

export interface Host {
  readonly number: number;
  readonly dir: string;
  readonly servers: readonly ProcessHandle[];
  readonly serverLogs: readonly string[];
  readonly monitor: ProcessHandle;
}

export interface Cluster {
  readonly plan: RunPlan;
  readonly network: Network;
  readonly hosts: readonly Host[];
  /** When the monitors were started, on the shared clock. */
  readonly startedMs: number;
}

/** This process must have a network namespace of its own. Closing the lab ends all that is started here. */
export async function startCluster(plan: RunPlan, labDir: string): Promise<Cluster> {
  const network = createNetwork(HOSTS.length, addressOf);
  joinNetwork(HOSTS.length + 1);
  const sites: Omit<Host, 'monitor'>[] = [];
  for (const number of HOSTS) {
    const dir = join(labDir, `host-${number}`);
    mkdirSync(dir);
    const launches = prepareServers(plan, number, dir);
    const servers = await Promise.all(launches.map((launch) => startOn(network, number, launch)));
    sites.push({ number, dir, servers, serverLogs: launches.map(({ logFile }) => logFile) });
  }
  for (const group of groupsOf(plan)) {
    const missing = () => serverObstacle(group);
    await waitUntil({ what: 'replication between the servers', timeoutMs: 60_000, timers, missing, everyMs: 100 });
  }
  const startedMs = sharedNowMs();
  const hosts: Host[] = [];
  for (const site of sites) {
    // Sentinels that make all their connections at the same moment overload a small machine, and do not recover.
    if (plan.monitor === 'sentinel' && plan.hasStandIns && hosts.length > 0) await pause(timers, 10 * plan.groups);
    hosts.push({ ...site, monitor: await startOn(network, site.number, prepareMonitor(plan, site.number, site.dir)) });
  }
  return { plan, network, hosts, startedMs };
}

function joinNetwork(host: number): void {
  const bridge = namespaceName('switch');
  const lines = [
    `link add eth0 type veth peer name h${host} netns ${bridge}`,
    `addr add ${addressOf(host)}/24 dev eth0`,
    'link set eth0 up',
  ];
  runTool('ip', ['-batch', '-'], `${lines.join('\n')}\n`);
  runTool('ip', ['-n', bridge, 'link', 'set', `h${host}`, 'master', 'br0', 'up']);
}

export function requireMonitors({ hosts }: Cluster): void {
  const dead = hosts.find(({ monitor }) => !monitor.isAlive())?.monitor;
  if (dead !== undefined) throw new Error(`${dead.name} exited:\n${dead.logTail()}`);
}
