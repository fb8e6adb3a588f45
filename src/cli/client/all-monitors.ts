// Sends the same request to every monitor of a group.

import type { Address } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';
import { systemTimers } from '../../platform/timers.js';
import type { Io } from '../terminal/io.js';
import { createMonitorClient, type MonitorClient } from './monitor-client.js';
import { parseMonitorAddress } from './monitor-address.js';
import { withMonitor, findOperator, type GroupOptions } from './session.js';
import { fetchGroups, resolveGroup } from './requests.js';

export interface MonitorResponse<T> {
  /** The monitor's host, without a port. */
  readonly monitor: string;
  readonly response: T | AppError;
}

export type GroupRequest<T> = (client: MonitorClient, group: string) => Promise<T>;

/** Discovers the monitors through one of them and assumes they share its HTTP port. Rejects if discovery fails. */
export async function withAllMonitors<T>(
  io: Io,
  options: GroupOptions,
  request: GroupRequest<T>,
): Promise<readonly MonitorResponse<T>[]> {
  const operator = await findOperator(io, options);
  const { group, monitors } = await withMonitor(io, options, (client) => findMonitors(client, options.group));
  return Promise.all(
    monitors.map(async (monitor) => {
      const client = createMonitorClient({ monitor, operator, timers: io.timers ?? systemTimers });
      try {
        return { monitor: monitor.host, response: await request(client, group) };
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        return { monitor: monitor.host, response: error };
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
  const group = await resolveGroup(client, named);
  const [document] = await fetchGroups(client, group);
  const { port } = client.monitor;
  const hosts = new Set(document?.monitors.map(({ monitor }) => parseMonitorAddress(monitor).host));
  return { group, monitors: [...hosts].map((host) => ({ host, port })) };
}
