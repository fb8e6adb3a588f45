// Finds the monitors and the operator's credentials, and tries each monitor until one responds.

import { statSync } from 'node:fs';
import { joinAddress, HTTP_PORT, parseAddress, type Address } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';
import { systemTimers } from '../../platform/timers.js';
import {
  DEFAULT_CONFIG_FILE,
  readAddresses,
  readCa,
  readHostConfig,
  readSecrets,
  type HostConfig,
} from './host-config.js';
import type { Io } from '../terminal/io.js';
import type { ColorChoice } from '../terminal/style.js';
import { createMonitorClient, Refusal, type MonitorClient, type MonitorClientOptions } from './monitor-client.js';
import { operatorName, readKey, type Operator } from './operator.js';
import { parseMonitorAddress } from './monitor-address.js';

export interface CommonOptions {
  readonly monitor?: readonly string[];
  readonly config?: string;
  readonly keyFile?: string;
  readonly color?: ColorChoice;
}

export interface GroupOptions extends CommonOptions {
  readonly group?: string | undefined;
}

export interface ShowOptions extends GroupOptions {
  readonly json?: boolean | undefined;
}

export interface ChangeOptions extends ShowOptions {
  readonly dryRun?: boolean | undefined;
}

/**
 * Tries `run` on each monitor in turn. A refusal is final unless the monitor is starting, is not a member of the group, or
 * cannot reach another. If none responds, rejects with E_UNREACHABLE and the reason for each.
 */
export async function withMonitor<T>(
  io: Io,
  options: CommonOptions & Pick<MonitorClientOptions, 'isBulk'>,
  run: (client: MonitorClient) => Promise<T>,
): Promise<T> {
  const config = await readNamedConfig(io, options);
  const operator = await readOperator(io, options, config);
  const failures: string[] = [];
  let refusal: AppError | null = null;
  for (const monitor of findMonitors(io, options, config)) {
    const client = createMonitorClient({
      monitor,
      operator,
      timers: io.timers ?? systemTimers,
      tcp: io.tcp,
      isBulk: options.isBulk ?? false,
    });
    try {
      return await run(client);
    } catch (error) {
      if (!shouldTryNext(error)) throw error;
      if (error instanceof Refusal || error.code === 'E_NOT_MEMBER') refusal = error;
      failures.push(`  ${joinAddress(monitor.host, monitor.port)}  ${error.message}`);
    } finally {
      client.close();
    }
  }
  if (refusal !== null) throw refusal;
  const isNew = findMonitors(io, options, config)[0] === LOCALHOST && isMissing(io.configFile ?? DEFAULT_CONFIG_FILE);
  const remedy = isNew && config === null ? 'Quorate is not set up on this host. Run ts setup' : 'Start quorated there';
  throw new AppError('E_UNREACHABLE', `no monitor responded:\n${failures.join('\n')}`, {
    hint: `${remedy}, or specify another monitor with --monitor HOST[:HTTP_PORT] or QUORATE_MONITOR.`,
  });
}

/** Connects to the monitor on `host`. The port defaults to that of the configured monitors. */
export async function withHostMonitor<T>(
  io: Io,
  host: string,
  options: CommonOptions,
  run: (client: MonitorClient) => Promise<T>,
): Promise<T> {
  const [given, [known = '']] = [parseAddress(host), await listMonitors(io, options)];
  const monitor = [joinAddress(given.host, given.port ?? parseMonitorAddress(known).port)];
  return withMonitor(io, { ...options, monitor, isBulk: true }, run);
}

/** The monitors in the order that `withMonitor` tries them, in `--monitor` syntax. */
export async function listMonitors(io: Io, options: CommonOptions): Promise<readonly string[]> {
  const monitors = findMonitors(io, options, await readNamedConfig(io, options));
  return monitors.map(({ host, port }) => joinAddress(host, port));
}

/**
 * The monitor on this host in `--monitor` syntax, unless that option names another. QUORATE_MONITOR and the peers are
 * ignored, because they list other hosts.
 */
export async function findLocalMonitor(io: Io, options: CommonOptions): Promise<string> {
  const { host, port } = (await readNamedConfig(io, options))?.local ?? LOCALHOST;
  return options.monitor?.[0] ?? joinAddress(host, port);
}

const LOCALHOST: Address = { host: '127.0.0.1', port: HTTP_PORT };

/** Reads the credentials from the options, the environment and the local configuration. */
export async function findOperator(io: Io, options: CommonOptions): Promise<Operator> {
  return readOperator(io, options, await readNamedConfig(io, options));
}

async function readOperator(io: Io, { keyFile }: CommonOptions, config: HostConfig | null): Promise<Operator> {
  const key = await readKey(io.env, keyFile);
  const addresses = await readAddresses(config);
  return { name: operatorName(io.env), key, secrets: await readSecrets(config), tls: await readCa(config), addresses };
}

/** False for a file in a directory that this user may not enter. */
function isMissing(file: string): boolean {
  try {
    return statSync(file, { throwIfNoEntry: false }) === undefined;
  } catch {
    return false;
  }
}

function shouldTryNext(error: unknown): error is AppError {
  return (
    error instanceof AppError && ['E_UNREACHABLE', 'E_BAD_ANSWER', 'E_NOT_MEMBER', 'E_STARTING'].includes(error.code)
  );
}

export async function readNamedConfig(io: Io, { config: named }: CommonOptions): Promise<HostConfig | null> {
  const config = await readHostConfig(named ?? io.configFile ?? DEFAULT_CONFIG_FILE);
  if (config !== null || named === undefined) return config;
  throw new AppError('E_CONFIG_FILE', `cannot read ${named}`, {
    hint: 'Check the file path and permissions.',
  });
}

/** In order of precedence: the command line, the environment, the local configuration, localhost. */
function findMonitors(io: Io, options: CommonOptions, config: HostConfig | null): readonly Address[] {
  const inEnvironment = (io.env['QUORATE_MONITOR'] ?? '').split(',').map((item) => item.trim());
  const named = options.monitor ?? inEnvironment.filter((item) => item !== '');
  if (named.length > 0) return named.map((item) => parseMonitorAddress(item));
  if (config !== null && config.monitors.length > 0) return config.monitors;
  return [LOCALHOST];
}
