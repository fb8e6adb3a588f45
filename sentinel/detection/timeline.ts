// Tracks the group's highest timeline, so that a promotion never reuses a number.

import { kernel } from '../kernel/index.js';
import { sharedLineage } from '../model/position.js';
import type { ServerId } from '../model/ids.js';
import type { ServerReport } from '../model/report.js';
import type { State } from '../state/state.js';

/** Ignores servers whose data is unrelated to the group's. */
export function noteTimeline(state: State, server: ServerId, { timeline, position }: ServerReport): void {
  const { groupState, highWaterMark, highestTimeline = 0 } = state.record;
  if (timeline === undefined || timeline <= highestTimeline) return;
  const isOfGroup = highWaterMark !== null && position !== null && sharedLineage(highWaterMark, position) !== null;
  if (isOfGroup || server === groupState?.master) raiseTimeline(state, timeline);
}

/**
 * Records a timeline that this monitor or a peer has seen. A new master needs a lease from a majority, so its local
 * monitor learns of every timeline that a majority knows.
 */
export function raiseTimeline(state: State, timeline: number): void {
  if (timeline <= (state.record.highestTimeline ?? 0)) return;
  kernel.saveAnnotations(state, { highestTimeline: timeline });
  state.isHeartbeatDue = true;
}
