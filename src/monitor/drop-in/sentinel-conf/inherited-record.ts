import { epoch, type DurableRecord } from '../../../../sentinel/index.js';

/** The first record of a monitor that replaces a redis-sentinel, which may have voted up to this epoch. */
export function inheritedRecord(knownEpoch: number): DurableRecord {
  return {
    promised: epoch(knownEpoch),
    votedFor: null,
    groupState: null,
    highWaterMark: null,
    longestLeaseMs: 0,
    discovered: { servers: [], monitors: [] },
  };
}
