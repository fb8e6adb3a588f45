// Tracks the master's highest known position. Neither a successor nor the master itself may fall far below it.

import { isEnough } from '../members/members.js';
import { highWaterMarkPeriodMs } from '../members/pace.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import { confirmedPosition, furthest, hasDiverged, lagBehind, reachIn } from '../model/position.js';
import type { Position, ServerReport } from '../model/report.js';
import { missingMs, type ServerHealth } from '../state/detector.js';
import { isDataReplaced } from '../state/restore.js';
import { emitEvent, save, type State } from '../state/state.js';
import {
  hasLostData,
  hasRestarted,
  isAlone,
  isFixedMasterAhead,
  isFixedMasterEmpty,
  isKnownBehind,
  othersOf,
} from './lost-data.js';
import { lacksData } from './successor.js';
import { viewsOf } from './verdict.js';

interface Reports {
  readonly before: ServerReport | null;
  readonly report: ServerReport;
}

/** A large jump counts only once a second report confirms it. Persisted at most once a second. */
export function maybeRaiseHighWaterMark(state: State, health: ServerHealth, { before, report }: Reports): void {
  const groupState = state.record.groupState;
  if (groupState?.phase !== 'stable' || groupState.master !== health.server || report.role !== 'master') return;
  if (isDataReplaced(state)) return;
  if (hasDroppedPartialRecord(state, { before, report })) save(state, { highWaterMark: report.position });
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
  if (isKnownBehind(state.record.highWaterMark, position)) maybeReportLoss(state, health.server, [position]);
  remember(state, isAlone(state) ? position : nextHighWaterMark(state.record.highWaterMark, position));
}

/**
 * Whether a process that had all the data has forked below the high-water mark. The old master's stream may end in a
 * partial record, which PostgreSQL counts as received but drops when it forks. That loses no write.
 */
function hasDroppedPartialRecord(state: State, { before, report }: Reports): boolean {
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
  if (
    highWaterMark.lineage === before?.lineage &&
    highWaterMark.offset === before.offset &&
    !state.isHighWaterMarkUnsaved
  )
    return;
  const isRecent = before !== null && state.now - state.highWaterMarkSavedAtMs < highWaterMarkPeriodMs(state);
  state.isHighWaterMarkUnsaved = isRecent || isIdleGrowth(state, highWaterMark);
  if (state.isHighWaterMarkUnsaved) {
    state.record = { ...state.record, highWaterMark };
    return;
  }
  state.highWaterMarkSavedAtMs = state.now;
  save(state, { highWaterMark });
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
 * Accepts the master's remaining data as authoritative when no server can replace it. This is immediate if no server
 * has better data, as after a power cut in which each started a new lineage. Otherwise a server with better data is
 * given time to return, unless the failover could not win an election anyway.
 */
export function maybeAcceptLoss(state: State, health: ServerHealth): void {
  const position = health.report?.position ?? null;
  if (!health.isDown || missingMs(health, state.now) > 0 || position === null || !hasLostData(state, health)) return;
  if (isDataReplaced(state)) return;
  const others = othersOf(state, health);
  const isBest = others.every((other) => isNoBetter(state, other, health));
  const waitedMs = state.now - (health.downSinceMs ?? state.now);
  const isOutvoted = waitedMs > state.config.downAfterMs && isAcceptedByOthers(state, health.server, position);
  if (!isBest && !isOutvoted && !isWaitOver(state, health, others)) return;
  health.isRestarted = false;
  if (!isBest || health.report?.hasData === false || isKnownBehind(state.record.highWaterMark, position)) {
    maybeReportLoss(state, health.server, [position]);
  }
  save(state, { highWaterMark: position });
}

/** Whether no server with better data is to be expected any more. */
function isWaitOver(state: State, master: ServerHealth, others: readonly ServerHealth[]): boolean {
  if (isFixedMasterEmpty(state, master)) return false;
  if (state.now - (master.downSinceMs ?? state.now) > state.config.rebootAfterMs) return true;
  return isFixedMasterAhead(state, master) && others.every((other) => other.isDown || isFinal(state, other, master));
}

/**
 * Reports how far the new master's best position falls short of the old high-water mark. Call before moving the mark.
 */
export function maybeReportLoss(state: State, server: ServerId, positions: readonly (Position | null)[]): void {
  const highWaterMark = state.votedHighWaterMark?.highWaterMark ?? state.record.highWaterMark;
  const known = positions.filter((position) => position !== null);
  if (highWaterMark === null || highWaterMark.offset === 0 || known.length === 0) return;
  const lags = known.flatMap((position) => lagBehind(highWaterMark, position) ?? []);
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
 * Whether the server responds and has no more of the old lineage than the master. If it has none of it and the master
 * is empty, it must be empty too.
 */
function isNoBetter(state: State, other: ServerHealth, master: ServerHealth): boolean {
  const { highWaterMark } = state.record;
  const { report, unansweredSinceMs, loadingSinceMs } = other;
  if (report === null || unansweredSinceMs !== null || loadingSinceMs !== null) return false;
  if (highWaterMark === null || report.position === null) return false;
  const reach = reachIn(highWaterMark, report.position);
  if (reach === null) return master.report?.hasData === true || report.hasData === false;
  const own = master.report?.position ?? null;
  return isFinal(state, other, master) && own !== null && reach <= (reachIn(highWaterMark, own) ?? -1);
}

/** An earlier report may omit writes that were in flight. */
function isFinal(state: State, { reportedAtMs }: ServerHealth, master: ServerHealth): boolean {
  return (reportedAtMs ?? 0) > (master.downSinceMs ?? state.now) + state.periods.graceMs;
}
