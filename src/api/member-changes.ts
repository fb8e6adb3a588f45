// Translates the addresses that an operator gives into changes of the members. Invalid input is thrown as AppError.

import {
  monitorId,
  serverId,
  type Change,
  type GroupSnapshot,
  type MonitorId,
  type ServerId,
} from '../../sentinel/index.js';
import { joinAddress, parseAddress, splitAddress } from '../platform/endpoint/host-port.js';
import { AppError } from '../platform/errors.js';
import type { HostChange } from './config.js';
import type { Supervisor } from './supervisor.js';

/** Exactly one of `host` and `arbiter` is required. */
export type Addition = Partial<Readonly<Record<'host' | 'arbiter' | 'before', string | undefined>>>;

/** The new monitor gets this monitor's RESP port. The server's port defaults to that of the other servers. */
export function addChange({ host, arbiter, before }: Addition, snapshot: GroupSnapshot): Change {
  const text = host ?? arbiter;
  if (text === undefined || (host !== undefined && arbiter !== undefined)) {
    throw new AppError('E_USAGE', 'exactly one of "host" and "arbiter" is required', {
      hint: 'Send {"host": "10.0.0.8"} or {"arbiter": "10.0.0.8"}.',
    });
  }
  const address = parseAddress(text);
  const monitor = monitorId(joinAddress(address.host, splitAddress(snapshot.self).port));
  if (host === undefined) return { kind: 'add', monitor, server: null, before: null };
  const server = serverId(joinAddress(address.host, address.port ?? usualPort(snapshot)));
  return { kind: 'add', monitor, server, before: serverAt(snapshot, before) };
}

/** Also matches a former member, so that the request can be repeated. */
export function removeChange(text: string, snapshot: GroupSnapshot): Change {
  const { host } = parseAddress(text);
  const former = snapshot.former.findLast((each) => isOn(host, each.monitor) || isOn(host, each.server));
  return {
    kind: 'remove',
    monitor:
      monitorAt(snapshot, host) ?? former?.monitor ?? monitorId(joinAddress(host, splitAddress(snapshot.self).port)),
    server: serverAt(snapshot, text) ?? former?.server ?? null,
  };
}

export function hostChange(kind: 'add' | 'remove', address: string, { monitor, cluster }: Supervisor): HostChange {
  const { host } = parseAddress(address);
  const known = cluster.hosts().find((each) => isOn(host, each.monitor))?.monitor;
  return { kind, monitor: monitorId(known ?? joinAddress(host, splitAddress(monitor).port)) };
}

function usualPort({ order }: GroupSnapshot): number {
  const ports = [...new Set(order.map((server) => splitAddress(server).port))];
  const [only] = ports;
  if (only !== undefined && ports.length === 1) return only;
  throw new AppError('E_USAGE', 'the servers of this group have several ports', { hint: 'Use HOST:PORT.' });
}

function monitorAt({ monitors }: GroupSnapshot, host: string): MonitorId | null {
  return monitors.find(({ monitor }) => isOn(host, monitor))?.monitor ?? null;
}

function serverAt({ order }: GroupSnapshot, text: string | undefined): ServerId | null {
  if (text === undefined) return null;
  const { host, port } = parseAddress(text);
  return order.find((server) => isOn(host, server) && (port === null || splitAddress(server).port === port)) ?? null;
}

export function isOn(host: string, id: string | null): boolean {
  return id !== null && splitAddress(id).host === host;
}

/** The port may be omitted if the host has exactly one server. A full address is checked later, by the core. */
export function resolveServer(text: string, servers: readonly ServerId[]): ServerId {
  const { host, port } = parseAddress(text);
  if (port !== null) return serverId(joinAddress(host, port));
  const candidates = servers.filter((server) => splitAddress(server).host === host);
  const [only] = candidates;
  if (candidates.length > 1) {
    throw new AppError('E_UNKNOWN_SERVER', `${host} has several servers: ${candidates.join(', ')}`, {
      hint: 'Add the port.',
    });
  }
  if (only === undefined) {
    throw new AppError('E_UNKNOWN_SERVER', `${host} is not a server of this group`, {
      hint: `Its servers are ${servers.join(', ')}.`,
    });
  }
  return only;
}
