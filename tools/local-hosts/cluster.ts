// A cluster on one machine: each host is a loopback address with its own redis-server and monitor.

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { AppError } from '../../src/platform/errors.js';
import type { Timers } from '../../src/platform/timers.js';
import { waitUntil } from './deadline.js';
import { PORTS } from './free-ports.js';
import type { MonitorKind, MonitorPlan } from './monitor-process.js';
import { startProcess, type Launch, type ProcessHandle } from './process-handle.js';
import { askRedis } from './redis-client.js';
import { prepareRedis, replicationObstacle } from './redis-process.js';

export interface ClusterPlan {
  readonly group: string;
  /** In order of preference; the first is the initial master. */
  readonly addresses: readonly string[];
  readonly dir: string;
  readonly downAfterMs: number;
  /** Extra redis.conf lines for every server. */
  readonly redisLines: readonly string[];
  readonly monitor: MonitorKind;
  readonly timers: Timers;
  /** Cancels the start. */
  readonly stop?: AbortSignal;
  /** Called whenever a process was started, so that the caller can record the PIDs. */
  readonly onStart?: (processes: readonly ProcessHandle[]) => void;
}

/** A server may consist of several processes. */
export type ServerHandle = Pick<ProcessHandle, 'name' | 'pid' | 'isAlive' | 'kill'>;

export interface Host {
  readonly address: string;
  readonly server: ServerHandle;
  readonly monitor: ProcessHandle;
  readonly plan: MonitorPlan;
}

export interface Cluster {
  readonly hosts: readonly Host[];
  /** Waits until all running monitors report a healthy group with the same master. */
  settle(timeoutMs: number): Promise<void>;
  /** Restarts every process that is down, and returns their names. */
  restartDead(): Promise<readonly string[]>;
  close(): Promise<void>;
}

/** Starts the servers, waits for replication, then starts the monitors. On failure it stops them all. */
export async function startCluster(plan: ClusterPlan): Promise<Cluster> {
  const processes: ProcessHandle[] = [];
  const start = async (launch: Launch) => {
    const handle = await startProcess({ launch, timers: plan.timers });
    processes.push(handle);
    plan.onStart?.(processes);
    return handle;
  };
  try {
    return clusterOf(plan, processes, await startHosts(plan, start));
  } catch (error) {
    await closeAll(processes);
    throw error;
  }
}

async function startHosts(plan: ClusterPlan, start: (launch: Launch) => Promise<ProcessHandle>): Promise<Host[]> {
  const plans = plan.addresses.map((address) => monitorPlan(plan, address));
  const servers: ProcessHandle[] = [];
  for (const { address, dir } of plans) servers.push(await start(redisLaunch(plan, address, dir)));
  await waitForReplication(plan, servers);
  const hosts: Host[] = [];
  for (const [place, hostPlan] of plans.entries()) {
    const server = servers[place];
    const monitor = await start(plan.monitor.prepare(hostPlan));
    if (server !== undefined) hosts.push({ address: hostPlan.address, server, monitor, plan: hostPlan });
  }
  return hosts;
}

/** Also creates the host's directory. */
export function monitorPlan(plan: ClusterPlan, address: string): MonitorPlan {
  const dir = join(plan.dir, address.replaceAll(':', '_'));
  mkdirSync(dir, { recursive: true });
  const { group, addresses, downAfterMs } = plan;
  return { address, dir, group, servers: addresses, monitors: addresses, downAfterMs };
}

function redisLaunch(plan: ClusterPlan, address: string, dir: string): Launch {
  const first = plan.addresses[0] ?? address;
  return prepareRedis({
    address,
    port: PORTS.redis,
    dir: join(dir, 'redis'),
    master: address === first ? null : { address: first, port: PORTS.redis },
    lines: plan.redisLines,
  });
}

async function waitForReplication(plan: ClusterPlan, servers: readonly ProcessHandle[]): Promise<void> {
  const { addresses, timers, stop } = plan;
  const [address = ''] = addresses;
  const missing = async () => {
    stop?.throwIfAborted();
    requireAlive(servers);
    const info = askRedis({ address, port: PORTS.redis, command: ['INFO', 'replication'] });
    return await replicationObstacle(info, addresses.length - 1);
  };
  await waitUntil({ what: 'replication between the servers', timeoutMs: 30_000, timers, missing });
}

/** The returned cluster owns `processes`: it restarts and stops them. */
export function clusterOf(plan: ClusterPlan, processes: readonly ProcessHandle[], hosts: readonly Host[]): Cluster {
  return {
    hosts,
    settle: (timeoutMs) => settle(plan, hosts, timeoutMs),
    restartDead: async () => {
      const dead = processes.filter((handle) => !handle.isAlive());
      for (const handle of dead) await handle.restart();
      plan.onStart?.(processes);
      return dead.map(({ name }) => name);
    },
    close: () => closeAll(processes),
  };
}

async function settle({ monitor, timers }: ClusterPlan, hosts: readonly Host[], timeoutMs: number): Promise<void> {
  const running = hosts.filter((host) => host.monitor.isAlive());
  const missing = async () => {
    requireAlive(running.map((host) => host.monitor));
    return monitor.missing(running.map(({ plan }) => plan));
  };
  await waitUntil({
    what: `${running.length} monitors to agree that the group is healthy`,
    timeoutMs,
    timers,
    missing,
  });
}

function requireAlive(processes: readonly ProcessHandle[]): void {
  const dead = processes.find((handle) => !handle.isAlive());
  if (dead !== undefined) throw new AppError('E_UNREACHABLE', `${dead.name} exited:\n${dead.logTail()}`);
}

export async function closeAll(processes: readonly ProcessHandle[]): Promise<void> {
  await Promise.all(processes.map((handle) => handle.stop(3000)));
}
