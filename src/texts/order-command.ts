import type { ServerId } from '../../sentinel/index.js';
import { shownAddresses } from '../platform/endpoint/host-port.js';

/** The command that makes the first of these servers the master. They must be all servers of the group. */
export function orderCommand(servers: readonly ServerId[]): string {
  return `ts add server ${servers.map(shownAddresses(servers)).join(' ')}`;
}
