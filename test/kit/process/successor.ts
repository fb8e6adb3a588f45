// Finds the outcome of a failover. Among equal replicas the first in the order is preferred, but it is passed over if it
// responds late, or if the master died between sending a write to one replica and to the next.

import type { Site } from './site.js';

/** Waits until these monitors agree on a master other than the server of host `former`. @returns its host */
export async function successorOf(site: Site, former: number, seenBy: readonly [number, ...number[]]): Promise<number> {
  let host = 0;
  await site.waitFor('another master', seenBy[0], ({ master, phase }) => {
    host = site.addresses.indexOf(master?.split(':')[0] ?? '') + 1;
    return phase === 'stable' && host !== 0 && host !== former;
  });
  for (const n of seenBy.slice(1)) await site.waitForMaster(host, n);
  return host;
}
