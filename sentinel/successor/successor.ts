// Applies the rules of selection.ts to the current state, to choose a successor or a group's first master.

import { isNeverPromoted, isRuleOn } from '../model/config.js';
import { forcedTarget } from '../model/group-state.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import { furthest, sharedLineage, type Position } from '../model/position.js';
import type { ServerReport } from '../model/report.js';
import type { Unfit } from '../model/request.js';
import { isEnough, isLocalServer, localMonitorOf, serversOf } from '../kernel/index.js';
import { canReport, isUnusable } from '../state/health.js';
import { healthOf, masterHealth, positionOf, stableMaster, type State } from '../state/state.js';
import { currentRestore, failedServer, isDrained } from '../maintenance/restrictions.js';
import { canActOn, canPromote, isAttended, isMasterFixed } from '../members/members.js';
import { hears, isHeardByOthers, isPresent } from '../members/presence.js';
import { isTooLate, loadOf } from '../links/pace.js';
import { isDisarmed } from '../lease/disarm.js';
import { isReplayed, isReturning } from '../detection/activity.js';
import { missingMs } from '../detection/detector.js';
import { pastFailureOf } from '../detection/failures.js';
import { isReachableByMajority, mayBeReachableByMajority } from '../detection/reachability.js';
import {
  hasFreshReport,
  isAnswering,
  isLost,
  isReachable,
  localView,
  peerHighWaterMarks,
  viewsOf,
} from '../detection/verdict.js';
import { isCoveredBySync, neededWitnesses } from '../synchronous/witnesses.js';
import { allowedLagBytes } from './allowed-lag.js';
import { exclusion, isRefusing, missingBytes, rank, rulesAmong, sourceAmong } from './selection.js';
import type { Candidate, Exclusion, Rules } from './selection.js';

/** A replica's link may have been down for this many times `downAfter`, plus the time that the master has been down. */
const LINK_DOWN_FACTOR = 10;

interface Allowance {
  /** How many bytes of writes the operator has agreed to lose. */
  readonly acceptLossBytes: number;
  /** On an operator's request, a failed server is eligible too. */
  readonly takesFailed?: true;
}

const NO_LOSS: Allowance = { acceptLossBytes: 0 };

/** The servers that could replace the master, best first. */
export function successors(state: State, allowance = NO_LOSS): readonly ServerId[] {
  if (currentRestore(state) !== null) return [];
  const rules = rulesOf(state, allowance);
  return rank(candidatesOf(state), rules).map((candidate) => candidate.server);
}

/**
 * The successors that no present monitor knows to be too far behind. A leader goes by the voters' high-water marks, and
 * this monitor's own may be old. There are none after a failover has failed to replace the suspended master.
 */
export function undisputedSuccessors(state: State): readonly ServerId[] {
  return state.guard.hasFailoverFailed ? [] : successors(state).filter((server) => isUndisputed(state, server));
}

export function isUndisputed(state: State, server: ServerId): boolean {
  return peerHighWaterMarks(state).every((mark) => isNearHighWaterMark(state, server, mark));
}

/** Whether the master is down, and no server could replace it without an operator. */
export function hasNoSuccessor(state: State): boolean {
  return state.isOdown && successors(state).length === 0;
}

/**
 * The probable successors, best first, in an order that all monitors agree on. Positions are ignored while responses
 * are slow, because each monitor would see its local server as the most advanced.
 */
export function likelySuccessors(state: State): readonly ServerId[] {
  if (!isAnswerLate(state)) return successors(state);
  const candidates = candidatesOf(state).map((candidate) => {
    const { isDown, fault, report } = healthOf(state, candidate.server);
    const [isReachable, blind] = [!isDown && fault === null, report && { ...report, position: null }];
    return { ...candidate, isReachable, isReachableByMajority: isReachable, report: blind };
  });
  return rank(candidates, rulesOf(state)).map((candidate) => candidate.server);
}

/** Whether a server that could replace the master responds so late that its position may be out of date. */
function isAnswerLate(state: State): boolean {
  return candidatesOf(state).some(({ server }) => {
    const health = healthOf(state, server);
    const answerMs = Math.max(health.took[0] ?? 0, missingMs(health, state.now));
    return !health.isDown && answerMs >= state.periods.positionWaitMs;
  });
}

/**
 * The replacement for a master that responds but refuses writes (out of memory, for example), or whose local monitor has
 * been too slow, for `downAfterMs`. Null if no switchover is needed or no server would do better.
 */
export function autoSwitchover(state: State): ServerId | null {
  const master = masterHealth(state);
  if (master === null) return null;
  const lateSinceMs = isLocalServer(state, master.server) ? state.pace.lateSinceMs : null;
  const sinceMs = isRefusing(master) ? master.refusingSinceMs : lateSinceMs;
  const isDue = sinceMs !== null && state.now - sinceMs >= state.config.downAfterMs;
  return isDue && canActOn(state, master.server) ? healthierSuccessor(state) : null;
}

/**
 * The target of an automatic switchover, even if none is due yet. A server that has failed before replaces only a
 * master that accepts no writes at all.
 */
export function healthierSuccessor(state: State): ServerId | null {
  const master = masterHealth(state);
  if (master === null || isMasterFixed(state)) return null;
  const isHealthier = (server: ServerId): boolean =>
    !isRefusing(healthOf(state, server)) &&
    !wouldBeFull(state, server) &&
    (isRefusing(master) || pastFailureOf(state, server) === null) &&
    isReachableByMajority(state, server) &&
    !isTooLate(state, localMonitorDelayMs(state, server));
  return successors(state).find(isHealthier) ?? null;
}

/**
 * Whether the server has no room for what a full master holds. Its own use says little: a replica needs less memory than
 * a master with the same data.
 */
function wouldBeFull(state: State, server: ServerId): boolean {
  const report = masterHealth(state)?.report;
  const limitBytes = healthOf(state, server).report?.memory?.limitBytes ?? Number.POSITIVE_INFINITY;
  return report?.refusal === 'memory-full' && limitBytes <= (report.memory?.usedBytes ?? 0);
}

/** The scheduling delay of the server's local monitor; 0 if that monitor is absent. */
function localMonitorDelayMs(state: State, server: ServerId): number {
  const localMonitor = localMonitorOf(state, server);
  return localMonitor === null || !isPresent(state, localMonitor) ? 0 : loadOf(state, localMonitor).lateMs;
}

/** The best server that has not been tried, or null. */
export function chooseSuccessor(state: State, tried: readonly ServerId[], allowance?: Allowance): ServerId | null {
  return successors(state, allowance).find((server) => !tried.includes(server)) ?? null;
}

/**
 * A server that has writes which the successor of a lost master is missing, or null. With synchronous replication the
 * witnesses supply every acknowledged write. If no server with a fresh report is ahead, one that is late in answering
 * is tried until it is down.
 */
export function sourceFor(state: State, server: ServerId): ServerId | null {
  const candidates = candidatesOf(state);
  const successor = candidates.find((candidate) => candidate.server === server);
  if (successor === undefined || neededWitnesses(state) > 0) return null;
  const withLate = candidates.map((each) => ({ ...each, isReachable: canReport(healthOf(state, each.server)) }));
  const { highWaterMark } = rulesOf(state);
  const source = sourceAmong(candidates, successor, highWaterMark) ?? sourceAmong(withLate, successor, highWaterMark);
  return source?.server ?? null;
}

/** Whether the successor reports that it is a master, and not just because it was restarted without its data. */
export function isSeenPromoted(state: State, server: ServerId): boolean {
  const { report } = healthOf(state, server);
  return report?.role === 'master' && isReachable(state, server) && !hasLostWrites(state, server, report.position);
}

/** Whether the server has lost data since it was chosen, and another server still has that data. */
export function hasLostWrites(state: State, server: ServerId, position: Position | null): boolean {
  if (forcedTarget(state.record.groupState) === server) return false;
  const { highWaterMark, maxLagBytes } = rulesOf(state, NO_LOSS, state.config.maxLagBytes);
  if (highWaterMark === null || position === null || position.offset >= highWaterMark.offset) return false;
  const isEmptied = sharedLineage(highWaterMark, position) === null;
  if (isEmptied && isWorthWaiting(state, highWaterMark, server)) return true;
  if (!isEmptied && highWaterMark.offset - position.offset <= maxLagBytes) return false;
  const next = chooseSuccessor(state, [server]);
  if (next === null) return false;
  // Under a maximum lag that is a duration, the next server may be missing as much.
  return isEmptied || (healthOf(state, next).report?.position?.offset ?? Number.POSITIVE_INFINITY) > position.offset;
}

/**
 * A server that has the old data may be unreachable or ineligible. An empty successor waits for it indefinitely. One
 * whose data merely cannot be compared waits for `rebootAfterMs` after the master was lost.
 */
function isWorthWaiting(state: State, highWaterMark: Position, emptied: ServerId): boolean {
  const lostAtMs = healthOf(state, state.record.groupState?.master ?? emptied).downSinceMs;
  const isEmpty = healthOf(state, emptied).report?.hasData === false && canBeHeldBack(state, emptied);
  if (lostAtMs === null || (!isEmpty && state.now - lostAtMs > state.config.rebootAfterMs)) return false;
  if (isEmpty && serversOf(state).some((server) => server !== emptied && !isAnswering(state, server))) return true;
  return serversOf(state).some((server) => {
    const { isDown, report } = healthOf(state, server);
    const position = server === emptied || isDown ? null : (report?.position ?? null);
    return position !== null && sharedLineage(highWaterMark, position) !== null;
  });
}

/** Whether the server can be kept from accepting writes and serving full syncs while better data is awaited. */
export function canBeHeldBack(state: State, server: ServerId): boolean {
  return localMonitorOf(state, server) !== null;
}

/**
 * Whether the master is merely fenced, and this server would get no lease either. A failover would then restore no
 * service, and discard the writes that the server lacks.
 */
export function isFutile(state: State, server: ServerId): boolean {
  const [master, localMonitor] = [stableMaster(state), localMonitorOf(state, server)];
  if (master === null || localMonitor === null) return false;
  const lacksVoters = isPresent(state, localMonitor) && !hearsEnough(state, localMonitor);
  return lacksVoters && !isLost(state, viewsOf(state, master));
}

/** Why the server cannot replace the master; null if it can. */
export function whyUnfit(state: State, server: ServerId): Unfit | null {
  return whyExcluded(state, server)?.unfit ?? null;
}

/** Like `whyUnfit`, but includes the exceeded limit. */
export function whyExcluded(state: State, server: ServerId): Exclusion | null {
  const candidates = candidatesOf(state);
  const candidate = candidates.find((each) => each.server === server);
  if (candidate === undefined) return { unfit: isLeaving(state, server) ? 'leaving' : 'unreachable' };
  return exclusion(candidate, rulesAmong(candidates, rulesOf(state)));
}

/** What a successor is compared with: the high-water mark or, without one, the master's position at its promotion. */
export function markForSuccessor({ record }: State, mark: Position | null): Position | null {
  return mark ?? record.groupState?.firstPosition ?? null;
}

/** Whether the server is within the maximum lag of both this monitor's high-water mark and a voter's. */
export function isNearHighWaterMark(state: State, server: ServerId, voted: Position | null): boolean {
  const highWaterMark = furthest(state.record.highWaterMark, voted);
  return missingBytes(healthOf(state, server).report, highWaterMark) <= rulesOf(state).maxLagBytes;
}

/** Whether the server responds, and its monitor can make it the master, or it is one that needs no monitor. */
export function canServe(state: State, server: ServerId): boolean {
  if (!isReachable(state, server)) return false;
  return isAttended(state, server) || (isDisarmed(state) && healthOf(state, server).report?.role === 'master');
}

/**
 * The recorded master if it can keep its role: it responds, is still a master and has its data. Otherwise null. It may
 * count as down for lack of a lease.
 */
export function presentMaster(state: State): ServerId | null {
  const master = masterHealth(state);
  if (master === null || isUnusable(master) || !isAnswering(state, master.server)) return null;
  return master.report?.role === 'master' && !lacksData(state, master.report) ? master.server : null;
}

/** Whether the server is further behind the high-water mark than the configuration allows. */
export function lacksData(state: State, report: ServerReport): boolean {
  return missingBytes(report, state.record.highWaterMark) > state.config.maxLagBytes;
}

/**
 * The initial master of a new group: the only server that claims the role, provided that a majority of the servers
 * respond and none follows one that does not. Otherwise null; if several claim it, the operator must choose. Stateless
 * servers need no such precaution.
 */
export function soleMaster(state: State): ServerId | null {
  const servers = serversOf(state);
  const reachable = servers.filter((server) => isReachable(state, server));
  const masters = reachable.filter((server) => healthOf(state, server).report?.role === 'master');
  const [master] = masters;
  if (state.config.picksFirstMaster === true)
    return firstCandidates(state).find((each) => masters.includes(each)) ?? null;
  // The server that responds may be a former master, and the one that the replicas follow its successor.
  const followsUnseen = (server: ServerId): boolean => {
    const upstream = healthOf(state, server).report?.upstream?.master;
    return upstream !== undefined && servers.includes(upstream) && !reachable.includes(upstream);
  };
  const isCertain = masters.length === 1 && reachable.length * 2 > servers.length && !reachable.some(followsUnseen);
  return isCertain ? (master ?? null) : null;
}

/** The servers without data that may become the first master. With `rejoin: manual` the preferred one is awaited. */
export function firstCandidates(state: State): readonly ServerId[] {
  const allowed = serversOf(state).filter((server) => !isNeverPromoted(state.config, server));
  return state.config.rejoin === 'manual' ? allowed.slice(0, 1) : allowed;
}

function candidatesOf(state: State): readonly Candidate[] {
  const { groupState } = state.record;
  const candidates: Candidate[] = [];
  for (const [place, server] of serversOf(state).entries()) {
    const { report } = healthOf(state, server);
    const isPresentMaster = server === groupState?.master && report?.role !== 'replica';
    if (isPresentMaster || isLeaving(state, server)) continue;
    const isReachable = hasFreshReport(state, server);
    const localMonitor = localMonitorOf(state, server);
    candidates.push({
      server,
      // Only the local monitor can see some obstacles, such as a forwarded port.
      report: report && localView(state, server)?.isUnpromotable ? { ...report, isUnpromotable: true } : report,
      isReachable,
      place,
      isReachableByMajority: isReachable && mayBeReachableByMajority(state, server),
      isControllable: canPromote(state, server) && !isFaultyLocally(state, server),
      isGuarded: localMonitor !== null && hearsEnough(state, localMonitor),
      isDrained: localMonitor !== null && isDrained(state, localMonitor) && isRuleOn(state.config, 'drained-last'),
      isBarred: isNeverPromoted(state.config, server),
      hasFailedRecently: pastFailureOf(state, server) !== null,
    });
  }
  return candidates;
}

/** Whether an unfinished membership change removes the server. No group state can name such a server as master. */
export function isLeaving({ record }: State, server: ServerId): boolean {
  return record.groupState?.next?.order.includes(server) === false;
}

/** Whether the server's local monitor reports that it cannot act on it. */
function isFaultyLocally(state: State, server: ServerId): boolean {
  return (localView(state, server)?.fault ?? null) !== null;
}

/** Whether the local monitor is present and connected to enough voters to get a lease. */
function hearsEnough(state: State, localMonitor: MonitorId): boolean {
  if (localMonitor === state.config.self) return true;
  const isConnected = (voter: MonitorId): boolean => voter === localMonitor || hears(state, localMonitor, voter);
  return isPresent(state, localMonitor) && isEnough(state, isConnected);
}

/**
 * A failover gives up no writes while a server that may have them is about to return, or the master has returned with
 * its log. This is for servers that keep their data in memory, since only their replicas can restart with less than they
 * had.
 */
function toleratedLagBytes(state: State): number {
  if (state.config.resyncsByItself !== true) return allowedLagBytes(state);
  const mayHaveAll = (server: ServerId): boolean => {
    const health = healthOf(state, server);
    return isReturning(state, health) || (server === state.record.groupState?.master && isReplayed(state, health));
  };
  return serversOf(state).some(mayHaveAll) && presentMaster(state) === null ? 0 : allowedLagBytes(state);
}

function rulesOf(state: State, allowance = NO_LOSS, lagBytes = toleratedLagBytes(state)): Rules {
  const isChoosing = 'epoch' in state.leadership && state.leadership.state !== 'leading';
  const { highWaterMark } = (isChoosing ? state.votedHighWaterMark : null) ?? state.record;
  const allowedBytes = Math.max(lagBytes, allowance.acceptLossBytes);
  // A master that loads its data counts as down much later than it has closed its links.
  const { loadingSinceMs = null, downReportedAtMs = null } = masterHealth(state) ?? {};
  const lostAtMs = loadingSinceMs ?? downReportedAtMs;
  const linkDownMs = LINK_DOWN_FACTOR * state.config.downAfterMs + state.now - (lostAtMs ?? state.now);
  return {
    highWaterMark: markForSuccessor(state, highWaterMark),
    maxLagBytes:
      isRuleOn(state.config, 'high-water-mark') && !isCoveredBySync(state) ? allowedBytes : Number.POSITIVE_INFINITY,
    maxLinkDownMs: allowance.acceptLossBytes > 0 ? Number.POSITIVE_INFINITY : linkDownMs,
    isUnconfirmed: allowance.acceptLossBytes === 0 && lacksWitnesses(state),
    isPlanned: !state.isOdown && presentMaster(state) !== null,
    failed: allowance.takesFailed === true ? null : failedServer(state),
  };
}

/** A running master has every acknowledged write, so a switchover needs no witness. */
function lacksWitnesses(state: State): boolean {
  const needed = neededWitnesses(state);
  if (needed === 0 || (presentMaster(state) !== null && !state.isOdown)) return false;
  const hasData = (server: ServerId): boolean => positionOf(state, server) !== null;
  const counts = (server: ServerId): boolean =>
    isAnswering(state, server) && hasData(server) && canBeFinal(state, server);
  return serversOf(state).filter(counts).length <= needed;
}

/** Whether its local monitor, or the master's, can stop the server from acknowledging further writes. */
function canBeFinal(state: State, server: ServerId): boolean {
  const master = state.record.groupState?.master ?? server;
  if (server === master || (canActOn(state, server) && !isFaultyLocally(state, server))) return true;
  const localMonitor = localMonitorOf(state, master);
  return canActOn(state, master) || (localMonitor !== null && isHeardByOthers(state, localMonitor));
}
