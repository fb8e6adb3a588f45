// Sends the same request to every monitor of one group, or of all.

import type { Address } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';
import { systemTimers } from '../../platform/timers.js';
import type { Io } from '../terminal/io.js';
import { createMonitorClient, type MonitorClient } from './monitor-client.js';
import { parseMonitorAddress } from './monitor-address.js';
import { withMonitor, findOperator, type GroupOptions } from './session.js';
import { fetchGroups } from './requests.js';

export interface MonitorResponse<T> {
  /** The monitor's host, without a port. */
  readonly monitor: string;
  readonly response: T | AppError;
}

/** `groups` are those of the selected groups that the monitor belongs to. */
export type MonitorRequest<T> = (client: MonitorClient, groups: readonly string[]) => Promise<T>;

/** Discovers the monitors through one of them and assumes they share its HTTP port. Rejects if discovery fails. */
export async function withAllMonitors<T>(
  io: Io,
  options: GroupOptions,
  request: MonitorRequest<T>,
): Promise<readonly MonitorResponse<T>[]> {
  const operator = await findOperator(io, options);
  const monitors = await withMonitor(io, options, (client) => findMonitors(client, options.group));
  return Promise.all(
    monitors.map(async ({ monitor, groups }) => {
      const client = createMonitorClient({ monitor, operator, timers: io.timers ?? systemTimers, tcp: io.tcp });
      try {
        return { monitor: monitor.host, response: await request(client, groups) };
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        return { monitor: monitor.host, response: error };
      } finally {
        client.close();
      }
    }),
  );
}

interface Member {
  readonly monitor: Address;
  readonly groups: readonly string[];
}

async function findMonitors(client: MonitorClient, named: string | undefined): Promise<readonly Member[]> {
  const groupsByHost = new Map<string, Set<string>>();
  for (const { group, monitors } of await fetchGroups(client, named)) {
    for (const { host } of monitors.map(({ monitor }) => parseMonitorAddress(monitor)))
      groupsByHost.set(host, (groupsByHost.get(host) ?? new Set<string>()).add(group));
  }
  if (groupsByHost.size === 0) return [{ monitor: client.monitor, groups: [] }];
  return [...groupsByHost].map(([host, groups]) => ({ monitor: { ...client.monitor, host }, groups: [...groups] }));
}

/** One request at a time: a client has one connection, and a queued request could time out before it is sent. */
export async function inEachGroup<T>(groups: readonly string[], request: (group: string) => Promise<T>): Promise<T[]> {
  const responses: T[] = [];
  for (const group of groups) responses.push(await request(group));
  return responses;
}
