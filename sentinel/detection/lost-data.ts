// Detects a master that restarted empty or with old data.

import { serversOf, soleVoterOf } from '../members/members.js';
import type { ServerId } from '../model/ids.js';
import { hasDiverged, reachIn, lagBehind } from '../model/position.js';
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

/**
 * Whether a restarted fixed master is the better copy, although it cannot prove it: its data is not known to be old, and
 * the replica is down or lacks writes. Only the sole voter knows what the master has accepted alone.
 */
export function isFixedMasterAhead(state: State, master: ServerHealth): boolean {
  const [soleVoter, position] = [soleVoterOf(state), master.report?.position ?? null];
  if (soleVoter === undefined || position === null || master.report?.hasData !== true) return false;
  const mark = state.peers.get(soleVoter)?.heartbeat?.highWaterMark ?? state.record.highWaterMark;
  if (mark === null || isKnownBehind(mark, position)) return false;
  return othersOf(state, master).every(({ isDown, report }) => {
    const reached = isDown ? null : (report?.position ?? null);
    return reached === null || lagBehind(mark, reached) !== 0;
  });
}

/** Such a master would overwrite the only other copy, however late that returns. */
export function isFixedMasterEmpty(state: State, master: ServerHealth): boolean {
  return soleVoterOf(state) !== undefined && master.report?.hasData === false && hasLostData(state, master);
}

/** False if the lineages cannot be compared, as after a restart from an append-only file, which may have lost nothing. */
export function isKnownBehind(highWaterMark: Position | null, position: Position): boolean {
  return highWaterMark !== null && hasDiverged(position, highWaterMark) && lagBehind(highWaterMark, position) !== null;
}

export function othersOf(state: State, master: ServerHealth): readonly ServerHealth[] {
  return serversOf(state).flatMap((server) => (server === master.server ? [] : healthOf(state, server)));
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
