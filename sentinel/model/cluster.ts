// The settings of the core instance that stores the cluster configuration. It elects leaders, replicates its group
// state and changes its voters like any group, but supervises no servers (ADR 0079).

import type { CoreConfig } from './config.js';
import { serverId } from './ids.js';

/** Not a valid group name, so it cannot collide with one. */
export const CLUSTER = '@cluster';

/** A group state needs a master. The core answers the probes of this one itself, so it never fails. */
const PLACEHOLDER = serverId('0.0.0.0:1');

export function clusterConfig(
  given: Required<Pick<CoreConfig, 'self' | 'voters' | 'levels'>>,
): Omit<CoreConfig, 'unixOffsetMs'> {
  return {
    ...given,
    group: CLUSTER,
    isCluster: true,
    servers: [PLACEHOLDER],
    quorum: null,
    // Yields one heartbeat a second.
    downAfterMs: 4000,
    rebootAfterMs: 4000,
    maxLagBytes: 0,
    switchoverTimeoutMs: 0,
    actionTimeoutMs: 0,
    // No monitor is local to the placeholder, so no voter ever promises anything.
    lease: { lengthMs: 0, marginMs: 0 },
    hasVirtualAddress: false,
    minHealthyReplicas: 0,
    parallelSyncs: 1,
  };
}
