// Tracks the master's highest known position and timeline, and detects a server whose data falls short of them or is
// not the group's: a master that restarted empty or with old data, or a restored server.

import type { MonitorId, ServerId } from '../model/ids.js';
import {
  confirmedPosition,
  furthest,
  hasAncestor,
  hasDiverged,
  lagBehind,
  reachIn,
  sharedLineage,
} from '../model/position.js';
import type { Position } from '../model/position.js';
import type { ServerReport } from '../model/report.js';
import { isEnough, isLocalServer, kernel, serversOf, soleVoterOf } from '../kernel/index.js';
import { canReport, type ServerHealth } from '../state/health.js';
import { emitEvent, healthOf, masterHealth, stableMaster, type State } from '../state/state.js';
import { NEVER } from '../state/timers.js';
import { currentPause, currentRestore, isDataReplaced } from '../maintenance/restrictions.js';
import { highWaterMarkPeriodMs } from '../links/pace.js';
import { isReplayed, isReturning } from '../detection/activity.js';
import { missingMs } from '../detection/detector.js';
import { isAnswering, localView, viewsOf } from '../detection/verdict.js';
import { canBeHeldBack, lacksData, successors } from '../successor/successor.js';

/** Also raises the timeline. A large jump counts once a second report confirms it. Persisted at most once a second. */
export function maybeRaiseHighWaterMark(
  state: State,
  health: ServerHealth,
  before: ServerReport | null,
  report: ServerReport,
): void {
  // The timeline of a server whose data is unrelated to the group's does not count.
  const { groupState, highWaterMark: mark } = state.record;
  const isOfGroup = mark !== null && report.position !== null && sharedLineage(mark, report.position) !== null;
  if (isOfGroup || health.server === groupState?.master) raiseTimeline(state, report.timeline ?? 0);
  if (stableMaster(state) !== health.server || report.role !== 'master' || isDataReplaced(state)) return;
  if (hasDroppedPartialRecord(state, before, report)) kernel.saveAnnotations(state, { highWaterMark: report.position });
  if (report.position === null || hasLostData(state, health)) return;
  if (hasRestarted(state, health) && !isNewLineageSettled(state, health, report.position)) return;
  health.isRestarted = false;
  // The previous report is irrelevant if the server has since copied other data.
  const earlier = before?.position ?? null;
  const known = earlier !== null && !hasDiverged(report.position, earlier) ? earlier : state.record.highWaterMark;
  const position = isAlone(state)
    ? report.position
    : confirmedPosition(known, report.position, state.config.maxLagBytes);
  if (position !== report.position) health.isReportWanted = true;
  if (isKnownBehind(state.record.highWaterMark, position)) reportLoss(state, health.server, [position]);
  remember(state, isAlone(state) ? position : nextHighWaterMark(state.record.highWaterMark, position));
}

/**
 * Whether a process that had all the data has forked below the high-water mark. The old master's stream may end in a
 * partial record, which PostgreSQL counts as received but drops when it forks. That loses no write.
 */
function hasDroppedPartialRecord(state: State, before: ServerReport | null, report: ServerReport): boolean {
  const { highWaterMark } = state.record;
  if (highWaterMark === null || report.position === null || before?.instance !== report.instance) return false;
  const isForked =
    report.position.ancestors[0]?.lineage === highWaterMark.lineage && hasDiverged(report.position, highWaterMark);
  return isForked && before.position?.lineage === highWaterMark.lineage && !lacksData(state, before);
}

/**
 * Whether to adopt the lineage started by a restart: a replica follows it, or it has more writes than a failover may
 * lose. Until then, replicas on the old lineage can still replace the master. If they are all down and the master is
 * missing nothing, one write suffices, because after another restart it may no longer list the old lineage.
 */
function isNewLineageSettled(state: State, master: ServerHealth, position: Position): boolean {
  const { highWaterMark } = state.record;
  const writtenBytes = position.offset - (highWaterMark === null ? 0 : (reachIn(highWaterMark, position) ?? 0));
  if (isAlone(state) || writtenBytes > state.config.maxLagBytes) return true;
  const others = othersOf(state, master);
  if (others.some(({ report }) => report?.position?.lineage === position.lineage)) return true;
  const known = [highWaterMark, ...others.map(({ report }) => report?.position ?? null)];
  const lacksNothing = known.every((each) => each === null || !hasDiverged(position, each));
  return writtenBytes > 0 && lacksNothing && others.every(({ isDown }) => isDown);
}

function remember(state: State, highWaterMark: Position): void {
  const before = state.record.highWaterMark;
  const isSame = highWaterMark.lineage === before?.lineage && highWaterMark.offset === before.offset;
  if (isSame && !state.isHighWaterMarkUnsaved) return;
  const isRecent = before !== null && state.now - state.highWaterMarkSavedAtMs < highWaterMarkPeriodMs(state);
  state.isHighWaterMarkUnsaved = isRecent || isIdleGrowth(state, highWaterMark);
  if (state.isHighWaterMarkUnsaved) return kernel.annotate(state, { highWaterMark });
  state.highWaterMarkSavedAtMs = state.now;
  kernel.saveAnnotations(state, { highWaterMark });
}

/** Even without writes a master sends its replicas a few bytes now and then. */
const IDLE_GROWTH = { maxBytes: 1024, lagFraction: 1 / 16 };

/** Whether a sleeping group has advanced too little to be worth a disk write. */
function isIdleGrowth({ sleep, durable: { highWaterMark }, config }: State, { lineage, offset }: Position): boolean {
  if (sleep.phase !== 'asleep' || highWaterMark?.lineage !== lineage) return false;
  return offset - highWaterMark.offset < Math.min(IDLE_GROWTH.maxBytes, IDLE_GROWTH.lagFraction * config.maxLagBytes);
}

/** A master restored from an RDB snapshot or backup never reaches the high-water mark of its former lineage. */
function nextHighWaterMark(highWaterMark: Position | null, position: Position): Position {
  return highWaterMark !== null && hasDiverged(position, highWaterMark)
    ? position
    : (furthest(highWaterMark, position) ?? position);
}

/**
 * Accepts the master's remaining data as authoritative once no other server can have better data, as after a power cut
 * in which each started a new lineage, or if a failover could not win an election anyway.
 */
export function maybeAcceptLoss(state: State, health: ServerHealth): void {
  const position = health.report?.position ?? null;
  if (!health.isDown || missingMs(health, state.now) > 0 || position === null || !hasLostData(state, health)) return;
  if (isDataReplaced(state)) return;
  const missed = missedHighWaterMark(state, position);
  if (missed !== null) return kernel.saveAnnotations(state, { highWaterMark: missed });
  if (othersOf(state, health).some((other) => isExpected(state, other))) health.expectedAtMs = state.now;
  const waitedMs = state.now - (health.downSinceMs ?? state.now);
  const isOutvoted = waitedMs > state.config.downAfterMs && isAcceptedByOthers(state, health.server, position);
  if (!isOutvoted && awaitedServers(state, health).length > 0) return;
  health.isRestarted = false;
  // A replica that has already copied the master says nothing about what was lost.
  const isRestartedToo = (other: ServerHealth): boolean =>
    isNoBetter(state, other, health) && other.report?.position?.lineage !== position.lineage;
  if (isKnownStale(state, health) || !othersOf(state, health).every(isRestartedToo))
    reportLoss(state, health.server, [position]);
  kernel.saveAnnotations(state, { highWaterMark: position });
}

/**
 * The mark of a peer that has seen a promotion which this monitor has missed; null if there is none. By its own mark, this
 * monitor would take the diverged writes of the former master for writes that the restarted one has lost.
 */
function missedHighWaterMark({ peers, record: { highWaterMark } }: State, master: Position): Position | null {
  if (highWaterMark === null) return null;
  const marks = [...peers.values()].flatMap(({ heartbeat }) => heartbeat?.highWaterMark ?? []);
  return marks.find((mark) => hasAncestor(master, mark) && hasAncestor(mark, highWaterMark)) ?? null;
}

/**
 * The servers that may have better data than a master that has lost some. No timeout ends the wait of a master that is
 * known to be stale, unless nothing can hold it back anyway.
 */
export function awaitedServers(state: State, master: ServerHealth): readonly ServerId[] {
  const better = othersOf(state, master).filter((other) => !isNoBetter(state, other, master));
  const awaited = better.map(({ server }) => server);
  const hasWaited = (sinceMs: number): boolean => state.now - sinceMs > state.config.rebootAfterMs;
  const downSinceMs = master.downSinceMs ?? state.now;
  if (!canBeHeldBack(state, master.server)) return hasWaited(downSinceMs) ? [] : awaited;
  if (isFixedMasterAhead(state, master) && better.every((other) => other.isDown || isFinal(state, other, master)))
    return [];
  const [{ highWaterMark }, position] = [state.record, master.report?.position ?? null];
  const isComparable = highWaterMark !== null && position !== null && reachIn(highWaterMark, position) !== null;
  if (isComparable || isKnownStale(state, master)) return awaited;
  return hasWaited(Math.max(downSinceMs, master.expectedAtMs)) ? [] : awaited;
}

/**
 * Whether the server is loading, is silent on a running host as during its final save, or would replace the master but
 * for a pause.
 */
function isExpected(state: State, { server, loadingSinceMs, unansweredSinceMs }: ServerHealth): boolean {
  if (unansweredSinceMs === null)
    return loadingSinceMs !== null || (currentPause(state) !== null && successors(state).includes(server));
  const evidence = localView(state, server)?.evidence;
  return evidence === 'silent' || evidence === 'loading';
}

/** Reports how far the best of a master's positions falls short of the mark. Call it before moving the mark. */
export function reportLoss(
  state: State,
  server: ServerId,
  reported: readonly (Position | null)[],
  mark = state.record.highWaterMark,
): void {
  const positions = reported.filter((position) => position !== null);
  if (mark === null || mark.offset === 0 || positions.length === 0) return;
  const lags = positions.flatMap((position) => lagBehind(mark, position) ?? []);
  const bytes = lags.length === 0 ? null : Math.min(...lags);
  if (bytes !== 0) emitEvent(state, { kind: 'writesLost', server, bytes });
}

/**
 * Whether so many voters accept the master's current lineage that the rest cannot elect a leader. If this monitor has
 * fenced the master, they have evidence against it too, and only their high-water marks show what they accept.
 */
function isAcceptedByOthers(state: State, master: ServerId, { lineage }: Position): boolean {
  const hasAdopted = (monitor: MonitorId) => state.peers.get(monitor)?.heartbeat?.highWaterMark?.lineage === lineage;
  const accepting = viewsOf(state, master).filter(
    ({ monitor, view }) => view.position?.lineage === lineage && (view.evidence === null || hasAdopted(monitor)),
  );
  return !isEnough(state, (voter) => accepting.every(({ monitor }) => monitor !== voter));
}

/**
 * Whether the server responds and has no more of the old lineage than the master. Data that cannot be compared, as from
 * an append-only file, may be better than data that is known to be stale: the other server's, or the master's.
 */
function isNoBetter(state: State, other: ServerHealth, master: ServerHealth): boolean {
  const { highWaterMark } = state.record;
  const { report, unansweredSinceMs, loadingSinceMs } = other;
  if (report === null || unansweredSinceMs !== null || loadingSinceMs !== null) return false;
  if (highWaterMark === null || report.position === null) return false;
  const [reach, own] = [reachIn(highWaterMark, report.position), master.report?.position ?? null];
  if (reach === null) {
    const isCopy = report.position.lineage === own?.lineage;
    return isCopy || report.hasData === false || (master.report?.hasData === true && !isKnownStale(state, master));
  }
  if (!isFinal(state, other, master) || own === null) return false;
  return isReplayed(state, master) ? reach < highWaterMark.offset : reach <= (reachIn(highWaterMark, own) ?? -1);
}

/** An earlier report may omit writes that were in flight. */
function isFinal(state: State, { reportedAtMs }: ServerHealth, master: ServerHealth): boolean {
  return (reportedAtMs ?? 0) > (master.downSinceMs ?? state.now) + state.periods.graceMs;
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
function hasRestarted({ record: { highWaterMark } }: State, { report, isRestarted }: ServerHealth): boolean {
  const position = report?.position ?? null;
  if (highWaterMark === null || position === null || position.lineage === highWaterMark.lineage) return false;
  return isRestarted || hasDiverged(position, highWaterMark);
}

/** The data of a group's only server is authoritative, even after a loss. */
function isAlone(state: State): boolean {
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
function isKnownStale({ record: { highWaterMark } }: State, { report }: ServerHealth): boolean {
  const position = report?.position ?? null;
  if (highWaterMark === null || position === null) return false;
  return (lagBehind(highWaterMark, position) ?? (report?.hasData === false ? highWaterMark.offset : 0)) > 0;
}

/** False if the lineages cannot be compared, as after a restart from an append-only file, which may have lost nothing. */
function isKnownBehind(highWaterMark: Position | null, position: Position): boolean {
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
