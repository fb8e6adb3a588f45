// How servers, monitors and this program are identified in the Sentinel protocol.

import type { MonitorId, ServerId } from '../../../sentinel/index.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { Supervisor } from '../../api/supervisor.js';

/** IPv6 hosts have no brackets. */
interface WireAddress {
  readonly host: string;
  readonly port: string;
}

export type Announce = Supervisor['announce'];

/** An unknown address becomes `?` and `0`, as in Sentinel. */
export function wireAddress(id: MonitorId | ServerId | null, announce: Announce): WireAddress {
  if (id === null) return { host: '?', port: '0' };
  const { host, port } = splitAddress(id);
  return { host: announce?.(host) ?? host, port: String(port) };
}

/** Returns null for a peer that has not sent a message yet. */
export type RunIdOf = (monitor: MonitorId) => string | null;

/** Covers this monitor as well as its peers. */
export function runIdOf(supervisor: Supervisor): RunIdOf {
  return (monitor) => (monitor === supervisor.monitor ? supervisor.runId : supervisor.runIdOf(monitor));
}

/** The Redis Sentinel version that this port emulates. Clients use it to decide which commands to send. */
export const REDIS_VERSION = '7.0.15';
