import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { PORTS } from '../../../../tools/local-hosts/free-ports.js';
import type { MonitorPlan } from '../../../../tools/local-hosts/monitor-process.js';
import { startProcess, type Launch, type ProcessHandle } from '../../../../tools/local-hosts/process-handle.js';
import { findProgram } from '../../../../tools/local-hosts/programs.js';
import { askRedis } from '../../../../tools/local-hosts/redis-client.js';
import { prepareRedis } from '../../../../tools/local-hosts/redis-process.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import type { MonitorProgram } from './monitor-program.js';
import { bundled } from './bundled.js';
import type { Network } from './network.js';
import type { Route } from './relay.js';
import { TOOL_PATH } from './system-tool.js';

/** A host of the lab, and its processes. */
export interface LabHost {
  /** From 1. */
  readonly number: number;
  readonly address: string;
  readonly dir: string;
  /** Null on an arbiter's host. */
  readonly server: ProcessHandle | null;
  readonly monitor: ProcessHandle;
  /** Sends a command to the server or the monitor. This works even if the host is cut off. */
  ask(port: LabPort, ...command: [string, ...string[]]): Promise<unknown>;
  /** The socket file of a port, for protocols other than that of Redis. */
  socket(port: LabPort): string;
}

export type LabPort = keyof typeof PORTS;

export interface HostPlan {
  readonly number: number;
  readonly site: MonitorPlan;
  readonly program: MonitorProgram;
  readonly network: Network;
  readonly hasServer: boolean;
}

/** How long a server or a monitor may take to answer through a port. */
export const SOCKET_TIMEOUT_MS = 2000;

/** Starts the server of a host and the relay behind its ports; the monitor is started with `startMonitor`. */
export async function startServer(plan: HostPlan): Promise<ProcessHandle | null> {
  const { number, site, program, network } = plan;
  const { address, dir, servers } = site;
  mkdirSync(dir, { recursive: true });
  const argument = LAB_PORTS.map((port): Route => ({ socket: socketFile(dir, port), address, port: PORTS[port] }));
  await startScript({ script: 'hosts/relay.ts', name: `relay-${number}`, argument, host: number, dir, network });
  if (!plan.hasServer) return null;
  const [first = address] = servers;
  const master = address === first ? null : { address: first, port: PORTS.redis };
  const lines = ['appendonly yes', ...program.redisLines];
  return await startOn(network, number, prepareRedis({ address, port: PORTS.redis, dir, master, lines }));
}

/** Starts the monitor of a host, after `startServer`. */
export async function startMonitor(plan: HostPlan, server: ProcessHandle | null): Promise<LabHost> {
  const { number, site, program, network } = plan;
  const { address, dir } = site;
  const monitor = await startOn(network, number, program.prepare(site));
  const socket = (which: LabPort) => socketFile(dir, which);
  const ask = (which: LabPort, ...command: [string, ...string[]]) => {
    const password = which === 'resp' ? program.password : undefined;
    return askRedis({ path: socket(which), password, command, timeoutMs: SOCKET_TIMEOUT_MS });
  };
  return { number, address, dir, server, monitor, socket, ask };
}

/** Starts a script of the lab on a host. */
export function startScript({ script, name, argument, host, dir, network }: Script): Promise<ProcessHandle> {
  const args = [bundled(script), JSON.stringify(argument)];
  const logFile = join(dir, `${name}.log`);
  return startOn(network, host, { name, command: process.execPath, args, cwd: dir, logFile });
}

interface Script {
  readonly script: string;
  readonly name: string;
  readonly argument: unknown;
  readonly host: number;
  readonly dir: string;
  readonly network: Network;
}

/** Starts a program on a host. `ip netns exec` replaces itself with the program, so the PID is that of the program. */
export function startOn(network: Network, host: number, launch: Launch): Promise<ProcessHandle> {
  const command = findProgram({ name: 'ip', path: TOOL_PATH });
  const args = [...network.inside(host), launch.command, ...launch.args];
  return startProcess({ launch: { ...launch, command, args }, timers });
}

const LAB_PORTS: readonly LabPort[] = ['redis', 'resp', 'http'];

function socketFile(dir: string, port: LabPort): string {
  return join(dir, `${port}.sock`);
}
