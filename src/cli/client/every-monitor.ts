import type { Address } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';
import { systemTimers } from '../../platform/timers.js';
import type { Io } from '../terminal/io.js';
import { createMonitorClient, type MonitorClient } from './monitor-client.js';
import { parseMonitorAddress } from './monitor-address.js';
import { askMonitors, findOperator, type GroupOptions } from './session.js';
import { askGroups, askOnlyGroup } from './questions.js';

/** What one of the monitors of a group said. */
export interface MonitorAnswer<T> {
  /** Its host. */
  readonly monitor: string;
  /** The answer, or why there is none. */
  readonly answer: T | AppError;
}

/** A question about a group that each of its monitors answers for itself. */
export type GroupQuestion<T> = (client: MonitorClient, group: string) => Promise<T>;

/**
 * Asks one monitor for the others, then puts the question to all of them, at the same HTTP port. Rejects as
 * `askMonitors` does when no monitor answers.
 */
export async function askEveryMonitor<T>(
  io: Io,
  options: GroupOptions,
  question: GroupQuestion<T>,
): Promise<readonly MonitorAnswer<T>[]> {
  const operator = await findOperator(io, options);
  const { group, monitors } = await askMonitors(io, options, (client) => findMonitors(client, options.group));
  return Promise.all(
    monitors.map(async (monitor) => {
      const client = createMonitorClient({ monitor, operator, timers: io.timers ?? systemTimers });
      try {
        return { monitor: monitor.host, answer: await question(client, group) };
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        return { monitor: monitor.host, answer: error };
      } finally {
        client.close();
      }
    }),
  );
}

interface Found {
  readonly group: string;
  readonly monitors: readonly Address[];
}

async function findMonitors(client: MonitorClient, named: string | undefined): Promise<Found> {
  const group = await askOnlyGroup(client, named);
  const [document] = await askGroups(client, group);
  const { port } = client.monitor;
  const hosts = new Set(document?.monitors.map(({ monitor }) => parseMonitorAddress(monitor).host));
  return { group, monitors: [...hosts].map((host) => ({ host, port })) };
}
