// The group whose value is the cluster configuration. It has all hosts as voters, and no servers (ADR 0079). Its feature
// level names the messages, rules and file formats by which all hosts work (ADR 0086).

import type { CoreConfig, Levels } from './config.js';
import type { GroupState } from './group-state.js';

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

export function supportsLevel({ oldest, newest }: Levels, level: number): boolean {
  return oldest <= level && level <= newest;
}

/** The level in force, and that of a proposal, which any later leader must complete. */
export function levelsIn(groupState: GroupState | null): readonly number[] {
  return [groupState?.value?.level, groupState?.proposal?.level].filter((level) => level !== undefined);
}
