import { serversOf } from '../members/members.js';
import { hasLeft } from '../model/position.js';
import type { Position } from '../model/report.js';
import type { ServerHealth } from '../state/detector.js';
import { currentPause } from '../state/pause.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';
import { lacksData, successors } from './successor.js';

/**
 * Whether the master has come back without its data, or from an old snapshot. A replica that still has the data must then
 * take its place, before it copies what the master has.
 */
export function hasLostData(state: State, health: ServerHealth): boolean {
  const { report, server } = health;
  if (state.record.table?.master !== server || report?.role !== 'master' || isAlone(state)) return false;
  if (lacksData(state, report)) return true;
  return report.position !== null && hasRestarted(state, health) && isSuccessorFurther(state, report.position);
}

/** Whether the master has begun a new history by a restart, and the floor is still in the old one. */
export function hasRestarted({ record: { floor } }: State, { report, isRestarted }: ServerHealth): boolean {
  const position = report?.position ?? null;
  if (floor === null || position === null || position.history === floor.history) return false;
  return isRestarted || hasLeft(position, floor);
}

/** Whether the group has only one server. Its data are then the data of the group, even if it has lost some. */
export function isAlone(state: State): boolean {
  return serversOf(state).length === 1;
}

/** Whether a failover is possible, and would save more writes than the master has taken since its restart. */
function isSuccessorFurther(state: State, master: Position): boolean {
  const [successor] = currentPause(state) === null ? successors(state) : [];
  const position = successor === undefined ? null : (healthOf(state, successor).report?.position ?? null);
  return position !== null && position.history !== master.history && position.offset > master.offset;
}
