// One host of the lab: starts its server, its monitor and other programs in its namespace.

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { PORTS } from '../../../../tools/local-hosts/free-ports.js';
import type { MonitorPlan } from '../../../../tools/local-hosts/monitor-process.js';
import { startProcess, type Launch, type ProcessHandle } from '../../../../tools/local-hosts/process-handle.js';
import { findProgram } from '../../../../tools/local-hosts/programs.js';
import { askRedis } from '../../../../tools/local-hosts/redis-client.js';
import { prepareRedis } from '../../../../tools/local-hosts/redis-process.js';
import { isHostName } from '../../../../src/platform/endpoint/host-port.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import type { MonitorProgram } from './monitor-program.js';
import { bundled } from './bundled.js';
import type { Network } from './network.js';
import type { Route } from './relay.js';
import { TOOL_PATH } from './system-tool.js';
import { REQUEST_TIMEOUT_MS } from '../../soon.js';

export interface LabHost {
  /** From 1. */
  readonly number: number;
  readonly address: string;
  readonly dir: string;
  /** The prefix that runs a command on this host. */
  readonly inside: readonly string[];
  /** Null on an arbiter's host. */
  readonly server: ProcessHandle | null;
  readonly monitor: ProcessHandle;
  /** Sends a command to the server or the monitor, even if the host is partitioned. */
  ask(port: LabPort, ...command: [string, ...string[]]): Promise<unknown>;
  /** The Unix socket that leads to a port, for protocols other than RESP. */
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

/** Starts the host's relay and server. */
export async function startServer(plan: HostPlan): Promise<ProcessHandle | null> {
  const { number, site, program, network } = plan;
  const { address, dir, servers } = site;
  mkdirSync(dir, { recursive: true });
  await startRelay(network, { number, address, dir }, LAB_PORTS);
  if (!plan.hasServer) return null;
  const [first = address] = servers;
  const master = address === first ? null : { address: first, port: PORTS.redis };
  const lines = ['appendonly yes', ...program.redisLines];
  return await startOn(network, number, prepareRedis({ address, port: PORTS.redis, dir, master, lines }));
}

/** Call after `startServer`. */
export async function startMonitor(plan: HostPlan, server: ProcessHandle | null): Promise<LabHost> {
  const { number, site, program, network } = plan;
  const { address, dir } = site;
  const monitor = await startOn(network, number, program.prepare(site));
  const socket = (which: LabPort) => socketFile(dir, which);
  const ask = (which: LabPort, ...command: [string, ...string[]]) => {
    const password = which === 'resp' ? program.password : undefined;
    return askRedis({ path: socket(which), password, command, timeoutMs: REQUEST_TIMEOUT_MS });
  };
  return { number, address, dir, inside: ['ip', ...network.inside(number)], server, monitor, socket, ask };
}

/** Makes these ports of a host reachable through Unix sockets in its directory. */
export async function startRelay(
  network: Network,
  { number, address, dir }: Pick<LabHost, 'number' | 'address' | 'dir'>,
  ports: readonly LabPort[],
): Promise<void> {
  const argument = ports.map((port) => routeTo(address, port, dir));
  await startScript({ script: 'hosts/relay.ts', name: `relay-${number}`, argument, host: number, dir, network });
}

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

/** `ip netns exec` replaces itself with the program, so the PID is the program's. */
export function startOn(network: Network, host: number, launch: Launch): Promise<ProcessHandle> {
  const command = findProgram({ name: 'ip', path: TOOL_PATH });
  const args = [...network.inside(host), launch.command, ...launch.args];
  return startProcess({ launch: { ...launch, command, args }, timers });
}

const LAB_PORTS: readonly LabPort[] = ['redis', 'resp', 'http'];

/** A host with a name listens on all addresses, and its relay must work without DNS. */
function routeTo(address: string, port: LabPort, dir: string): Route {
  return { socket: socketFile(dir, port), address: isHostName(address) ? '127.0.0.1' : address, port: PORTS[port] };
}

function socketFile(dir: string, port: LabPort): string {
  return join(dir, `${port}.sock`);
}
