// Detects a master that restarted empty or with old data.

import { serversOf } from '../members/members.js';
import type { ServerId } from '../model/ids.js';
import { hasDiverged, reachIn } from '../model/position.js';
import type { Position } from '../model/report.js';
import type { ServerHealth } from '../state/detector.js';
import { currentPause } from '../state/pause.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';
import { lacksData, successors } from './successor.js';

/** If so, a replica that still has the data must be promoted before it resynchronizes from the master. */
export function hasLostData(state: State, health: ServerHealth): boolean {
  const { report, server } = health;
  if (state.record.groupState?.master !== server || report?.role !== 'master' || isAlone(state)) return false;
  if (lacksData(state, report)) return true;
  return report.position !== null && hasRestarted(state, health) && isAnotherAhead(state, report.position);
}

/** Whether the master has restarted into a new lineage while the high-water mark is still in the old one. */
export function hasRestarted({ record: { highWaterMark } }: State, { report, isRestarted }: ServerHealth): boolean {
  const position = report?.position ?? null;
  if (highWaterMark === null || position === null || position.lineage === highWaterMark.lineage) return false;
  return isRestarted || hasDiverged(position, highWaterMark);
}

/** The data of a group's only server is authoritative, even after a loss. */
export function isAlone(state: State): boolean {
  return serversOf(state).length === 1;
}

/** Whether another server has writes that the master has lost, and more than the master has taken since its restart. */
function isAnotherAhead(state: State, master: Position): boolean {
  const { highWaterMark } = state.record;
  return rivalsOf(state).some((server) => {
    const { isDown, report } = healthOf(state, server);
    const position = isDown ? null : (report?.position ?? null);
    if (highWaterMark === null || position === null || position.lineage === master.lineage) return false;
    return (reachIn(highWaterMark, position) ?? 0) > master.offset;
  });
}

/**
 * The servers to compare a restarted master with. Normally only its successor, since a failover must not lose more than
 * it saves. While no failover is possible, all servers count, provided that the master can be fenced in the meantime.
 */
function rivalsOf(state: State): readonly ServerId[] {
  const [successor] = currentPause(state) === null ? successors(state) : [];
  if (successor !== undefined) return [successor];
  return state.config.lease === null ? [] : serversOf(state);
}

/** Whether a restarted master cannot be evaluated yet, because another server has not reported since `sinceMs`. */
export function isComparisonDue(state: State, master: ServerHealth, sinceMs: number): boolean {
  if (!hasRestarted(state, master)) return false;
  return serversOf(state).some((server) => {
    const { isDown, fault, loadingSinceMs, reportedAtMs } = healthOf(state, server);
    const canReport = server !== master.server && !isDown && fault === null && loadingSinceMs === null;
    return canReport && (reportedAtMs ?? Number.NEGATIVE_INFINITY) < sinceMs;
  });
}
