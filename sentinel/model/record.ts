// A monitor's persistent state for one group.

import type { Epoch, MonitorId } from './ids.js';
import type { Position } from './report.js';
import type { GroupState } from './group-state.js';

export interface DurableRecord {
  /** The highest epoch in which this monitor voted or accepted a write. */
  readonly promised: Epoch;
  /** The candidate that this monitor voted for in `promised`; null if it only accepted that leader's write. */
  readonly votedFor: MonitorId | null;
  readonly groupState: GroupState | null;
  /** The highest position at which this monitor saw the current master; no successor may hold much less. */
  readonly highWaterMark: Position | null;
  /** The highest timeline that any monitor has seen in the group; absent if lineages have no numbers. */
  readonly highestTimeline?: number | undefined;
  /** The longest lease that this voter may have promised and that may still run; 0 when there was none. */
  readonly longestLeaseMs: number;
  /** A lower bound on the elapsed part of the pause. Default: 0. */
  readonly pausedMs?: number | undefined;
}

/** The record of a monitor that has promised nothing. */
export const EMPTY_RECORD: DurableRecord = {
  promised: 0 as Epoch,
  votedFor: null,
  groupState: null,
  highWaterMark: null,
  longestLeaseMs: 0,
};
