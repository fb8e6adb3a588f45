// Finds the assumption of docs/concepts/guarantees.md, if any, that a world has broken for a server. Only that excuses a
// second writer, or a write without a lease.

import type { GroupState } from '../../../sentinel/index.js';
import type { Cluster, Observer } from '../model/cluster.js';
import type { ModelServer } from '../model/model-server.js';

export type Assumption = 'forced-takeover' | 'watchdog-bypassed';

export interface Assumptions {
  readonly observer: Observer;
  brokenFor(server: ModelServer): Assumption | null;
}

export function trackAssumptions(cluster: Cluster): Assumptions {
  /** The masters without a watchdog that an operator has declared stopped, until they really are. */
  const overridden = new Set<ModelServer>();
  const onGroupState = ({ master, forced, isDisarmed, phase }: GroupState): void => {
    const server = cluster.servers.get(master);
    if (server !== undefined && phase === 'promoting' && forced !== undefined && isDisarmed === true)
      overridden.add(server);
  };
  return {
    observer: {
      onStored: (_host, { groupState }) => void (groupState !== null && onGroupState(groupState)),
      afterEvent: () => {
        for (const server of overridden)
          if (!server.isUp || server.isFenced || server.role !== 'master') overridden.delete(server);
      },
    },
    brokenFor: (server) => {
      if (overridden.has(server)) return 'forced-takeover';
      return cluster.watchdog === 'bypassed' && server.now >= server.guardedUntilMs ? 'watchdog-bypassed' : null;
    },
  };
}
