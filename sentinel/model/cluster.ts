// The settings of the group whose value is the cluster configuration. It has all hosts as voters, and no servers (ADR 0079).

import type { CoreConfig } from './config.js';

/** Not a valid group name, so it cannot collide with one. */
export const CLUSTER = '@cluster';

export function clusterConfig(
  given: Required<Pick<CoreConfig, 'self' | 'voters' | 'levels'>>,
): Omit<CoreConfig, 'unixOffsetMs'> {
  return {
    ...given,
    group: CLUSTER,
    servers: [],
    quorum: null,
    // Yields one heartbeat a second.
    downAfterMs: 4000,
    rebootAfterMs: 4000,
    maxLagBytes: 0,
    switchoverTimeoutMs: 0,
    actionTimeoutMs: 0,
    // Without a master, no voter ever promises anything.
    lease: { lengthMs: 0, marginMs: 0 },
    hasVirtualAddress: false,
    minHealthyReplicas: null,
    parallelSyncs: 1,
  };
}
