import { isExecutable } from '../../../platform/processes/executable.js';

/** The path of the program; null when it is not installed. Users often lack these folders in PATH. */
export function findKeepalived(): string | null {
  return ['/usr/sbin/keepalived', '/usr/local/sbin/keepalived', '/sbin/keepalived'].find(isExecutable) ?? null;
}
