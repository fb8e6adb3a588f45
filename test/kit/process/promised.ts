// The recorded end of a lease.

import type { GroupDocument } from '../../../src/api/group.js';

/** How long the master's own monitor is still bound by its promise. The lease ends no later. */
export function promisedMs({ lease }: GroupDocument): number {
  const own = lease.promises.find(({ monitor }) => monitor === lease.local_monitor);
  if (own === undefined) throw new Error('the master has no lease');
  return own.remaining_ms;
}
