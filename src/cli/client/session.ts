// Finds the monitors and the operator's credentials, and tries each monitor until one responds.

import { joinAddress, HTTP_PORT, type Address } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';
import { systemTimers } from '../../platform/timers.js';
import { DEFAULT_CONFIG_FILE, readAuthority, readHostConfig, readSecrets, type HostConfig } from './host-config.js';
import type { Io } from '../terminal/io.js';
import type { ColorChoice } from '../terminal/style.js';
import { createMonitorClient, type MonitorClient } from './monitor-client.js';
import { operatorName, type Operator } from './operator.js';
import { parseMonitorAddress } from './monitor-address.js';

/** The options that every command has. */
export interface CommonOptions {
  readonly monitor?: readonly string[];
  readonly config?: string;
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
 * Asks one monitor after another until one answers all questions. A refusal is an answer, unless the monitor says that
 * it is no member of the group. Rejects with AppError E_UNREACHABLE, which lists the monitors and what each one did.
 */
export async function askMonitors<T>(
  io: Io,
  options: CommonOptions,
  questions: (client: MonitorClient) => Promise<T>,
): Promise<T> {
  const config = await readNamedConfig(io, options);
  const operator = await readOperator(io, config);
  const failures: string[] = [];
  let misdirected: AppError | null = null;
  for (const monitor of findMonitors(io, options, config)) {
    const client = createMonitorClient({ monitor, operator, timers: io.timers ?? systemTimers });
    try {
      return await questions(client);
    } catch (error) {
      if (!isNoAnswer(error)) throw error;
      if (error.code === 'E_NOT_MEMBER') misdirected = error;
      failures.push(`  ${joinAddress(monitor.host, monitor.port)}  ${error.message}`);
    } finally {
      client.close();
    }
  }
  if (misdirected !== null) throw misdirected;
  throw new AppError('E_UNREACHABLE', `no monitor answered:\n${failures.join('\n')}`, {
    hint: 'Start quorated there, or name another monitor with --monitor HOST[:HTTP_PORT] or QUORATE_MONITOR.',
  });
}

/** The monitors that `askMonitors` asks, in that order, as `--monitor` names them. */
export async function listMonitors(io: Io, options: CommonOptions): Promise<readonly string[]> {
  const monitors = findMonitors(io, options, await readNamedConfig(io, options));
  return monitors.map(({ host, port }) => joinAddress(host, port));
}

/** The user's name, secrets and authority, from the named configuration or from that of this host. */
export async function findOperator(io: Io, options: CommonOptions): Promise<Operator> {
  return readOperator(io, await readNamedConfig(io, options));
}

async function readOperator(io: Io, config: HostConfig | null): Promise<Operator> {
  return { name: operatorName(io.env), secrets: await readSecrets(config), tls: await readAuthority(config) };
}

function isNoAnswer(error: unknown): error is AppError {
  return error instanceof AppError && ['E_UNREACHABLE', 'E_BAD_ANSWER', 'E_NOT_MEMBER'].includes(error.code);
}

async function readNamedConfig(io: Io, { config: named }: CommonOptions): Promise<HostConfig | null> {
  const config = await readHostConfig(named ?? io.configFile ?? DEFAULT_CONFIG_FILE);
  if (config !== null || named === undefined) return config;
  throw new AppError('E_CONFIG_FILE', `cannot read ${named}`, {
    hint: 'Check the name and the permissions of the file.',
  });
}

/**
 * The monitors on the command line; else those of the environment, else of this host's configuration, else this host.
 */
function findMonitors(io: Io, options: CommonOptions, config: HostConfig | null): readonly Address[] {
  const inEnvironment = (io.env['QUORATE_MONITOR'] ?? '').split(',').map((item) => item.trim());
  const named = options.monitor ?? inEnvironment.filter((item) => item !== '');
  if (named.length > 0) return named.map((item) => parseMonitorAddress(item));
  if (config !== null && config.monitors.length > 0) return config.monitors;
  return [{ host: '127.0.0.1', port: HTTP_PORT }];
}
