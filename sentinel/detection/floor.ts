import { isEnough, serversOf } from '../members/members.js';
import { floorPeriodMs } from '../members/pace.js';
import type { ServerId } from '../model/ids.js';
import { borneOut, furthest, hasLeft, lagBehind, reachIn } from '../model/position.js';
import type { Position, ServerReport } from '../model/report.js';
import { missingMs, type ServerHealth } from '../state/detector.js';
import { healthOf } from '../state/server-health.js';
import { announce, save, type State } from '../state/state.js';
import { hasLostData, hasRestarted, isAlone } from './lost-data.js';
import { lacksData } from './successor.js';
import { viewsOf } from './verdict.js';

interface Reports {
  readonly before: ServerReport | null;
  readonly report: ServerReport;
}

/**
 * Remembers the master's highest position (the floor): neither a successor nor the master itself may later hold much
 * less. A large step counts only after another report confirms it. Written to disk at most once a second.
 */
export function maybeRaiseFloor(state: State, health: ServerHealth, { before, report }: Reports): void {
  const table = state.record.table;
  if (table?.phase !== 'stable' || table.master !== health.server || report.role !== 'master') return;
  if (hasDroppedRemnant(state, { before, report })) save(state, { floor: report.position });
  if (report.position === null || hasLostData(state, health)) return;
  if (hasRestarted(state, health) && !isNewHistorySettled(state, health, report.position)) return;
  health.isRestarted = false;
  // The server may have copied other data since its last report. Then that report says nothing about the present ones.
  const earlier = before?.position ?? null;
  const known = earlier !== null && !hasLeft(report.position, earlier) ? earlier : state.record.floor;
  const position = isAlone(state) ? report.position : borneOut(known, report.position, state.config.maxLagBytes);
  if (position !== report.position) health.isReportWanted = true;
  if (isBelowFloor(state, position)) maybeAnnounceLoss(state, health.server, [position]);
  remember(state, isAlone(state) ? position : nextFloor(state.record.floor, position));
}

/**
 * Whether a process that had the data has forked below the floor. The stream from the old master may end in the middle of
 * a record. PostgreSQL counts that part as received, and drops it when it forks. No write is lost by that.
 */
function hasDroppedRemnant(state: State, { before, report }: Reports): boolean {
  const { floor } = state.record;
  if (floor === null || report.position === null || before?.instance !== report.instance) return false;
  const isForked = report.position.ancestors[0]?.history === floor.history && hasLeft(report.position, floor);
  return isForked && before.position?.history === floor.history && !lacksData(state, before);
}

/**
 * Whether the history that a restart has begun counts from now on: a replica follows it, or it has more writes than a
 * failover may lose. Until then the replicas with the old history can still take the master's place. If they are all away
 * and the master lacks nothing, its first write is enough: after another restart it may not name the old history any more.
 */
function isNewHistorySettled(state: State, master: ServerHealth, position: Position): boolean {
  const { floor } = state.record;
  const writtenBytes = position.offset - (floor === null ? 0 : (reachIn(floor, position) ?? 0));
  if (isAlone(state) || writtenBytes > state.config.maxLagBytes) return true;
  const others = serversOf(state).flatMap((server) => (server === master.server ? [] : healthOf(state, server)));
  if (others.some(({ report }) => report?.position?.history === position.history)) return true;
  const known = [floor, ...others.map(({ report }) => report?.position ?? null)];
  const lacksNothing = known.every((each) => each === null || !hasLeft(position, each));
  return writtenBytes > 0 && lacksNothing && others.every(({ isDown }) => isDown);
}

function remember(state: State, floor: Position): void {
  const before = state.record.floor;
  if (floor.history === before?.history && floor.offset === before.offset && !state.isFloorUnsaved) return;
  state.isFloorUnsaved = before !== null && state.now - state.floorSavedAtMs < floorPeriodMs(state);
  if (state.isFloorUnsaved) {
    state.record = { ...state.record, floor };
    return;
  }
  state.floorSavedAtMs = state.now;
  save(state, { floor });
}

/** A master that goes on from a snapshot never reaches the floor of its former history. */
function nextFloor(floor: Position | null, position: Position): Position {
  return floor !== null && hasLeft(position, floor) ? position : (furthest(floor, position) ?? position);
}

/**
 * Accepts the master's data loss when no server can take its place: its present data become the data of the group. This
 * happens at once if no other server has better data, as after a power cut in which every server began a new history.
 * Otherwise a server with better data first gets the time to come back, unless it could not be elected anyway.
 */
export function maybeAcceptLoss(state: State, health: ServerHealth): void {
  const position = health.report?.position ?? null;
  if (!health.isDown || missingMs(health, state.now) > 0 || position === null || !hasLostData(state, health)) return;
  const others = serversOf(state).filter((server) => server !== health.server);
  const isBest = others.every((server) => isNoBetter(state, healthOf(state, server), health));
  const waitedMs = state.now - (health.downSinceMs ?? state.now);
  const isOutvoted = waitedMs > state.config.downAfterMs && isAcceptedByOthers(state, health.server, position);
  if (!isBest && !isOutvoted && waitedMs <= state.config.rebootAfterMs) return;
  health.isRestarted = false;
  if (!isBest || health.report?.hasData === false || isBelowFloor(state, position)) {
    maybeAnnounceLoss(state, health.server, [position]);
  }
  save(state, { floor: position });
}

/** False if the histories cannot be compared, as after a restart from an append-only file: nothing may be lost then. */
function isBelowFloor({ record: { floor } }: State, position: Position): boolean {
  return floor !== null && hasLeft(position, floor) && lagBehind(floor, position) !== null;
}

/** Before the floor moves to a new master: announces what the best of its positions lacks of the old one. */
export function maybeAnnounceLoss(state: State, server: ServerId, positions: readonly (Position | null)[]): void {
  const floor = state.votedFloor?.floor ?? state.record.floor;
  const known = positions.filter((position) => position !== null);
  if (floor === null || floor.offset === 0 || known.length === 0) return;
  const lags = known.flatMap((position) => lagBehind(floor, position) ?? []);
  const bytes = lags.length === 0 ? null : Math.min(...lags);
  if (bytes !== 0) announce(state, { kind: 'writesLost', server, bytes });
}

/** Whether so many voters have nothing against the master's present history that the others cannot elect a leader. */
function isAcceptedByOthers(state: State, master: ServerId, { history }: Position): boolean {
  const accepting = viewsOf(state, master).filter(
    ({ view }) => view.evidence === null && view.position?.history === history,
  );
  return !isEnough(state, (voter) => accepting.every(({ monitor }) => monitor !== voter));
}

/**
 * Whether the server answers, and has no more of the lost history than the master. If it has nothing of it, it must also
 * have no data if the master has none.
 */
function isNoBetter(state: State, other: ServerHealth, master: ServerHealth): boolean {
  const { floor } = state.record;
  const { report, unansweredSinceMs, loadingSinceMs, reportedAtMs } = other;
  if (report === null || unansweredSinceMs !== null || loadingSinceMs !== null) return false;
  if (floor === null || report.position === null) return false;
  const reach = reachIn(floor, report.position);
  if (reach === null) return master.report?.hasData === true || report.hasData === false;
  // An earlier report may lack writes that were still on their way.
  const isFinal = (reportedAtMs ?? 0) > (master.downSinceMs ?? state.now) + state.periods.graceMs;
  const own = master.report?.position ?? null;
  return isFinal && own !== null && reach <= (reachIn(floor, own) ?? -1);
}
