// The core's settings for the group that stores the cluster configuration.

import { CLUSTER, type CoreConfig } from '../../../sentinel/index.js';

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
