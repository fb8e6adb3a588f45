import type { MonitorId, ServerId } from '../../../../sentinel/index.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';

/** The two parts of `host:port` in the Sentinel protocol: IPv6 hosts have no brackets. */
export interface WireAddress {
  readonly host: string;
  readonly port: string;
}

/** Splits an id; null (nothing is known) becomes `?` and `0`, as Sentinel writes it. */
export function wireAddress(id: MonitorId | ServerId | null): WireAddress {
  if (id === null) return { host: '?', port: '0' };
  const { host, port } = splitAddress(id);
  return { host, port: String(port) };
}
