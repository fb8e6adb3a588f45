// Detects a server whose data is not the group's: a master that restarted empty or with old data, or a restored server.

import { healthOf, masterHealth } from '../state/servers.js';
import { NEVER } from '../state/timers.js';
import { serversOf, soleVoterOf, isLocalServer } from '../kernel/index.js';
import type { ServerId } from '../model/ids.js';
import { hasDiverged, reachIn, lagBehind, sharedLineage } from '../model/position.js';
import type { Position } from '../model/report.js';
import { currentPause } from '../maintenance/pause.js';
import { canReport, type ServerHealth } from '../state/health.js';
import type { State } from '../state/state.js';
import { isReturning } from '../detection/activity.js';
import { canBeHeldBack, isAnswering, lacksData, successors } from '../successor/successor.js';
import { currentRestore, isDataReplaced } from '../maintenance/restore.js';
import { viewsOf } from '../detection/verdict.js';

/** If so, a replica that still has the data must be promoted before it resynchronizes from the master. */
export function hasLostData(state: State, health: ServerHealth): boolean {
  const { report, server } = health;
  if (state.record.groupState?.master !== server || report?.role !== 'master' || isAlone(state)) return false;
  if (lacksData(state, report)) return true;
  if (!hasRestarted(state, health)) return false;
  return isAnotherAhead(state, health) || hasGoneBack(state, health) || awaitsFirstComparison(state, health);
}

/**
 * Whether no replica has reported since the master's restart, and one is about to return. The high-water mark is as old as
 * the master's last report, so only a replica can show that the master has lost later writes.
 */
function awaitsFirstComparison(state: State, master: ServerHealth): boolean {
  if (master.report?.isFenced !== true || !canBeHeldBack(state, master.server)) return false;
  const [others, restartedAtMs] = [othersOf(state, master), master.restarts?.lastAtMs ?? state.startedAtMs];
  const isCompared = others.some(({ reportedAtMs }) => reportedAtMs !== null && reportedAtMs >= restartedAtMs);
  return !isCompared && others.some((other) => isReturning(state, other));
}

/** Whether the master has lost so little, and its successor so much, that a failover would save nothing. */
export function isMasterStillBest(state: State): boolean {
  const health = masterHealth(state);
  if (health === null || health.report === null || !isAnswering(state, health.server)) return false;
  return hasLostData(state, health) && !lacksData(state, health.report) && !isAnotherAhead(state, health);
}

/** Whether a master that is held back was seen to restart below the high-water mark, by however little. */
function hasGoneBack(state: State, master: ServerHealth): boolean {
  if (state.config.resyncsByItself !== true || !master.isRestarted || !canBeHeldBack(state, master.server))
    return false;
  return ownOffset(state, master) < (state.record.highWaterMark?.offset ?? 0);
}

/** How far a restarted master's data reaches: what it has kept, and what it may have accepted since. */
function ownOffset({ record: { highWaterMark } }: State, { report, servedOffset }: ServerHealth): number {
  const position = report?.position ?? null;
  if (position === null) return 0;
  return Math.max(servedOffset, (highWaterMark && reachIn(highWaterMark, position)) ?? position.offset);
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

/** Whether the server is empty, or its position shows that it is missing writes that the master had. */
export function isKnownStale({ record: { highWaterMark } }: State, { report }: ServerHealth): boolean {
  const position = report?.position ?? null;
  if (highWaterMark === null || position === null) return false;
  return (lagBehind(highWaterMark, position) ?? (report?.hasData === false ? highWaterMark.offset : 0)) > 0;
}

/** False if the lineages cannot be compared, as after a restart from an append-only file, which may have lost nothing. */
export function isKnownBehind(highWaterMark: Position | null, position: Position): boolean {
  return highWaterMark !== null && hasDiverged(position, highWaterMark) && lagBehind(highWaterMark, position) !== null;
}

export function othersOf(state: State, master: ServerHealth): readonly ServerHealth[] {
  return serversOf(state).flatMap((server) => (server === master.server ? [] : healthOf(state, server)));
}

/** Whether another server has writes that the master has lost, and more than the master has taken since its restart. */
function isAnotherAhead(state: State, master: ServerHealth): boolean {
  const [{ highWaterMark }, own] = [state.record, master.report?.position ?? null];
  if (highWaterMark === null || own === null) return false;
  return rivalsOf(state).some((server) => {
    const { isDown, report } = healthOf(state, server);
    const position = isDown ? null : (report?.position ?? null);
    if (position === null || position.lineage === own.lineage) return false;
    return (reachIn(highWaterMark, position) ?? 0) > ownOffset(state, master);
  });
}

/**
 * The servers to compare a restarted master with. Normally only its successor, since a failover must not lose more than
 * it saves. While no failover is possible, all servers count.
 */
function rivalsOf(state: State): readonly ServerId[] {
  const [successor] = currentPause(state) === null ? successors(state) : [];
  return successor === undefined ? serversOf(state) : [successor];
}

/** Whether a restarted master cannot be evaluated yet, because another server has not reported since `sinceMs`. */
export function isComparisonDue(state: State, master: ServerHealth, sinceMs: number): boolean {
  if (!hasRestarted(state, master)) return false;
  return othersOf(state, master).some((other) => canReport(other) && (other.reportedAtMs ?? NEVER) < sinceMs);
}

/**
 * Whether the master counts as down because its data is being replaced. Its local monitor then fences it. The others
 * wait until they see that, so a quorum proves that writes have stopped.
 */
export function isDownForRestore(state: State, { server, report }: ServerHealth): boolean {
  return (
    isDataReplaced(state) && (isLocalServer(state, server) || report?.role !== 'master' || report.isFenced === true)
  );
}

/** Whether the server has restored data that the group has not adopted. Following the master would destroy it. */
export function isRestoredByHand(state: State, server: ServerId): boolean {
  const { groupState, highWaterMark } = state.record;
  const { report, unansweredSinceMs } = healthOf(state, server);
  const position = report?.role === 'master' && unansweredSinceMs === null ? report.position : null;
  if (groupState === null || position === null || currentRestore(state) !== null) return false;
  const isAdopted =
    highWaterMark === null ? server === groupState.master : sharedLineage(highWaterMark, position) === position.lineage;
  return !isAdopted && viewsOf(state, server).some(({ view }) => view.isRestored === true);
}
