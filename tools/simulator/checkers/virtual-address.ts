// Checks `one-address-holder`: at most one host holds the virtual addresses, even if monitors are dead or paused.

import type { Observer, Cluster } from '../model/cluster.js';
import { Violation } from '../model/violation.js';

export function watchVirtualAddress(cluster: Cluster): Observer {
  return {
    afterEvent: () => {
      const { now } = cluster.scheduler;
      let holders = 0;
      for (const host of cluster.hosts.values()) if (host.addressUntilMs > now) holders += 1;
      if (holders < 2) return;
      const names = [...cluster.hosts.values()]
        .filter((host) => host.addressUntilMs > now)
        .map(({ monitor }) => monitor);
      throw new Violation('one-address-holder', `${names.join(' and ')} hold the virtual addresses at the same time`);
    },
  };
}
