import { serversOf } from '../members/members.js';
import { lagBehind } from '../model/position.js';
import type { Position } from '../model/report.js';
import type { ServerHealth } from '../state/detector.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';

/**
 * Whether the master has come back without its data. A replica that still has the data must then take its place, before
 * it copies the empty data set.
 */
export function hasLostData(state: State, health: ServerHealth): boolean {
  const { table } = state.record;
  if (table?.master !== health.server || isAlone(state)) return false;
  return health.report?.role === 'master' && lacksData(state, health);
}

/** Whether the group has only one server. Its data are then the data of the group, even if it has lost some. */
export function isAlone(state: State): boolean {
  return serversOf(state).length === 1;
}

/**
 * Whether the master is further behind its saved position (the floor) than the configuration allows. After a restart it
 * may lack nothing that a replica can still give.
 */
export function lacksData(state: State, { report, restartedAtMs }: ServerHealth): boolean {
  const { floor } = state.record;
  const position = report?.position ?? null;
  if (floor === null || position === null) return false;
  const lag = lagBehind(floor, position);
  if (lag === null || lag > state.config.maxLagBytes) return true;
  if (restartedAtMs === null) return false;
  return serversOf(state).some((server) => {
    const other = replicaPosition(healthOf(state, server));
    if (other === null || other.history === position.history || lagBehind(floor, other) === null) return false;
    return (lagBehind(other, position) ?? 0) > 0;
  });
}

/** The position of a replica that may be promoted; null for any other server. */
function replicaPosition({ report, isDown, fault }: ServerHealth): Position | null {
  const isFit = !isDown && fault === null && report?.upstream?.isSyncing === false && report.priority !== 0;
  return isFit ? report.position : null;
}
