import { sharedHistory } from '../model/position.js';
import type { ServerId } from '../model/ids.js';
import type { ServerReport } from '../model/report.js';
import { save, type State } from '../state/state.js';

/** Notes the timeline in a report, unless the server has other data than the group. */
export function noteTimeline(state: State, server: ServerId, { timeline, position }: ServerReport): void {
  const { table, floor, highestTimeline = 0 } = state.record;
  if (timeline === undefined || timeline <= highestTimeline) return;
  const isOfGroup = floor !== null && position !== null && sharedHistory(floor, position) !== null;
  if (isOfGroup || server === table?.master) raiseTimeline(state, timeline);
}

/**
 * Remembers a timeline that this monitor or a peer has seen. A new master needs a lease from a majority, so its keeper
 * hears of every timeline that a majority knows.
 */
export function raiseTimeline(state: State, timeline: number): void {
  if (timeline <= (state.record.highestTimeline ?? 0)) return;
  save(state, { highestTimeline: timeline });
  state.isHeartbeatDue = true;
}
