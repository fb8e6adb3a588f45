// Schedules probes, processes their results, and updates each server's health (sdown).

import type { MonitorId, ServerId } from '../model/ids.js';
import type { View } from '../model/message.js';
import { completed, type Position } from '../model/position.js';
import { isLinkedTo, type ProbeResult, type ServerReport } from '../model/report.js';
import { isLocalServer, localMaster, localMonitorOf } from '../kernel/index.js';
import type { ServerHealth } from '../state/health.js';
import { crowding, linkTo, spacingMs } from '../state/liveness.js';
import { emit, emitEvent, healthOf, masterHealth, sendHeartbeatSoon, stableMaster } from '../state/state.js';
import type { State } from '../state/state.js';
import { isDue, startTimer } from '../state/timers.js';
import { isHeard, isPresent, missedAtMs } from '../members/presence.js';
import { watchedServers } from '../links/connections.js';
import {
  backPressureMs,
  firstLeaseMs,
  idleMs,
  isOverloaded,
  probePeriodMs,
  spacedMs,
  usualMs,
  waitMs,
} from '../links/pace.js';
import { holdsLease } from '../lease/lease.js';
import { maybeInspect, noteWork } from '../detection/activity.js';
import { evaluateHealth, healthEvent, missingMs, onProbed, suspicionMs } from '../detection/detector.js';
import type { HealthContext } from '../detection/detector.js';
import { extended, localVerdict, noteCrash, STABLE_MS } from '../detection/failures.js';
import { noteEnforcement } from '../synchronous/acknowledgements.js';
import { noteProgress } from '../successor/allowed-lag.js';
import { isRefusing, missingBytes } from '../successor/selection.js';
import { fullSyncRuleOf, withholdsFullSyncs } from '../data/full-sync.js';
import { hasLostData, isDownForRestore, maybeAcceptLoss, maybeRaiseHighWaterMark } from '../data/high-water-mark.js';

export function onProbeResult(state: State, server: ServerId, reported: ProbeResult): void {
  const health = state.serverHealth.get(server);
  if (health === undefined) return;
  const result =
    reported.kind === 'answered' ? { ...reported, position: withKnownAncestors(state, reported.position) } : reported;
  const before = health.report;
  const wasFaulty = health.fault?.kind ?? null;
  const askedAtMs = health.askedAtMs ?? state.now;
  if (isCrash(state, health, result)) noteCrash(state);
  onProbed(health, result, state.now);
  const { refusalGapMs } = state.periods;
  const retryMs = health.isDown ? spacedMs(state, refusalGapMs) : refusalGapMs;
  const restMs = isProbedRarely(state, health) ? spacingMs(state.liveness) + backPressureMs(state) : 0;
  const periodMs = probePeriodMs(state, server) / probesPerPeriod(state, health);
  const gapMs = Math.max(result.kind === 'refused' ? retryMs : periodMs, restMs);
  // If a report was requested while a ping was in progress, the next probe follows immediately.
  const isOwed = health.isReportWanted && result.kind === 'alive';
  health.nextProbeAtMs = isOwed ? state.now : askedAtMs + gapMs;
  if ((health.fault?.kind ?? null) !== wasFaulty) state.isHeartbeatDue = true;
  if (result.kind === 'answered') onReport(state, health, before, result);
}

/** Each group adds to the interval, so that the extra pings of a monitor cost no more with several groups. */
const MASTER_PING_MS = { min: 400, perGroup: 200 };

/**
 * Silence counts from the first unanswered probe, so the probe interval adds to the outage when the master's host is
 * lost. A remote master is therefore pinged between its regular probes too, unless the engine's probes are costly.
 */
function probesPerPeriod(state: State, { server, evidence }: ServerHealth): number {
  const { record, config, periods, liveness } = state;
  if (server !== record.groupState?.master || evidence !== null) return 1;
  if (config.localProbeFactor !== undefined) return 1;
  const intervalMs = Math.max(MASTER_PING_MS.min, MASTER_PING_MS.perGroup * liveness.groups.size);
  const count = Math.floor(periods.probeMs / intervalMs);
  return count > 1 && !isLocalServer(state, server) ? count : 1;
}

/** A lost server is mostly left to its local monitor, because each attempt costs a connection. */
export function isProbedRarely(state: State, { server, isDown, unansweredSinceMs }: ServerHealth): boolean {
  if (!isDown || unansweredSinceMs === null) return false;
  return (localMonitorOf(state, server) ?? state.config.self) !== state.config.self;
}

/** Whether the local master exited while unfenced. It may restart before any other monitor notices. */
function isCrash(state: State, { server, report }: ServerHealth, result: ProbeResult): boolean {
  const isNew = result.kind === 'answered' && report !== null && result.instance !== report.instance;
  if (!isNew && result.kind !== 'refused' && result.kind !== 'loading') return false;
  return state.fence.state === 'unfenced' && stableMaster(state) === server && localMaster(state) === server;
}

export function probeDue(state: State): void {
  if (state.sleep.phase === 'asleep') maybeProbeRound(state);
  for (const server of watchedServers(state)) {
    const health = healthOf(state, server);
    if (health.askedAtMs === null && isProbeDue(state, health)) probe(state, health);
  }
}

/** Requests a report from every server as soon as possible. */
export function probeNow(state: State): void {
  for (const server of state.serverHealth.keys()) probeSoon(state, server);
  probeDue(state);
}

/** Asks one server for a report at the next opportunity. */
export function probeSoon(state: Pick<State, 'now' | 'serverHealth'>, server: ServerId): void {
  const health = state.serverHealth.get(server);
  if (health !== undefined) Object.assign(health, { nextProbeAtMs: state.now, isReportWanted: true });
}

/** A lost connection is the first sign of an exit. In a switchover, the old master may exit deliberately. */
export function onConnectionLost(state: State, server: ServerId): void {
  const { groupState } = state.record;
  if (groupState?.phase !== 'switchover' || groupState.master !== server) probeSoon(state, server);
}

/**
 * Probes run slightly early to share a wake-up with other probes and the heartbeat. The exception is while a new master
 * is being unfenced, when back-to-back probes would slow its local monitor.
 */
function isProbeDue(state: State, health: ServerHealth): boolean {
  if (state.sleep.phase === 'asleep' && !isProbedBetweenRounds(state, health)) return false;
  const isExact = health.unansweredSinceMs !== null || state.leadership.state === 'activating';
  if (isExact) return isDue(state, 'probe', health.nextProbeAtMs);
  const canWait = !health.isReportWanted && (health.evidence === null || idleMs(state) > 0);
  return isDue(state, 'probe', health.nextProbeAtMs + (canWait ? backPressureMs(state) : 0), state.periods.slackMs);
}

/** For a sleeping group. A local server that is down may return as a writable master, and must then be fenced at once. */
function isProbedBetweenRounds(state: State, health: ServerHealth): boolean {
  const { isReportWanted, isDown, server } = health;
  return isReportWanted || (isDown && isLocalServer(state, server)) || probesPerPeriod(state, health) > 1;
}

/** Waking up costs more than a ping, so groups share their rounds. The batches are spread over the probe interval. */
const BATCH = { groups: 25, slots: 50, stride: 13 };

/**
 * A sleeping group probes in rounds. Each round pings the servers whose failure only this monitor might notice in time.
 * Some rounds ask all servers for a report instead, at the same moment, so that their positions can be compared.
 */
function maybeProbeRound(state: State): void {
  const { sleep, periods, now } = state;
  if (!isDue(state, 'probe', sleep.roundAtMs, periods.slackMs)) return;
  const phase = ((Math.floor(sleep.slot / BATCH.groups) * BATCH.stride) % BATCH.slots) / BATCH.slots;
  const round = Math.floor((now + periods.slackMs) / periods.probeMs - phase);
  sleep.roundAtMs = (round + 1 + phase) * periods.probeMs;
  startTimer(state, 'probe', sleep.roundAtMs);
  const rounds = Math.round(reportPeriodMs(state) / periods.probeMs);
  const interval = Math.floor((round + sleep.slot) / rounds);
  const isReportDue = interval !== sleep.reportInterval && !areReportsPostponed(state);
  if (isReportDue) sleep.reportInterval = interval;
  for (const health of state.serverHealth.values()) {
    health.isReportWanted ||= isReportDue;
    if (health.askedAtMs === null && (isReportDue || needsPing(state, health, round))) probe(state, health);
  }
}

const POSTPONED_REPORTS = { waits: 8, maxMs: 60_000 };

/** Late rounds would all ask for reports, which cost several times as much as pings, and so they would stay late. */
function areReportsPostponed(state: State): boolean {
  const { liveness, now } = state;
  if (!isOverloaded(liveness.load)) return false;
  const ageMs = now - (masterHealth(state)?.reportedAtMs ?? Number.NEGATIVE_INFINITY);
  return (
    ageMs < Math.min(POSTPONED_REPORTS.maxMs, reportPeriodMs(state) + POSTPONED_REPORTS.waits * waitMs(liveness.load))
  );
}

/** Remote servers are left to their local monitors, apart from a master that only other hosts may be unable to reach. */
function needsPing(state: State, { server, isDown }: ServerHealth, round: number): boolean {
  const { liveness, config, record, periods, now } = state;
  const localMonitor = localMonitorOf(state, server);
  const isMaster = server === record.groupState?.master;
  const isItsTurn = (round + state.sleep.slot) % Math.round(1 + SKIPPED_ROUNDS * crowding(liveness)) === 0;
  if (localMonitor === null) return true;
  if (localMonitor === config.self) return isMaster || isItsTurn;
  if (!isMaster) return !isDown && !isPresent(state, localMonitor);
  const isHostLate =
    now - linkTo(liveness, localMonitor).heardAtMs > liveness.cadence.heartbeatMs + 4 * periods.slackMs;
  return isHostLate || isItsTurn;
}

/** How many rounds a crowded monitor skips for a local replica, and for a remote master whose host is heard. */
const SKIPPED_ROUNDS = 3;

/** How long a sleeping group waits for a response before it wakes. Waking many groups would delay the response more. */
export function patienceMs(state: State): number {
  return spacedMs(state, suspicionMs(state.config));
}

function probe(state: State, health: ServerHealth): void {
  const depth = isPingEnough(state, health) ? 'ping' : 'report';
  health.askedAtMs = state.now;
  health.isReportWanted = false;
  const { server } = health;
  const patientMs = state.sleep.phase === 'asleep' ? patienceMs(state) : suspicionMs(state.config);
  if (health.unansweredSinceMs === null) startTimer(state, 'response', state.now + patientMs + 1);
  const fullSync = depth === 'report' ? fullSyncRuleOf(state, server) : null;
  // On a slow network, a new connection needs several round trips before the first response.
  const timeoutMs = Math.round(state.periods.probeTimeoutMs + 4 * usualMs(state, server));
  emit(state, { kind: 'probe', server, depth, timeoutMs, ...(fullSync && { fullSync }) });
}

/** A report costs this many times as much as a connection. */
const REPORT_COST = 5;

/** While nothing changes, a full report is needed only periodically. */
function isPingEnough(state: State, health: ServerHealth): boolean {
  if (health.isReportWanted || health.reportedAtMs === null || !isIdle(state) || !isHealthy(state, health))
    return false;
  if (state.sleep.phase === 'asleep') return true;
  return state.now - health.reportedAtMs < reportPeriodMs(state) - state.periods.slackMs;
}

/** Many groups space their reports out, except while a refusing or hung master is kept until a successor is known. */
function reportPeriodMs(state: State): number {
  const master = masterHealth(state);
  const isKept = master !== null && (isRefusing(master) || master.process !== null);
  return Math.max(state.periods.reportMs, isKept ? 0 : spacingMs(state.liveness, REPORT_COST));
}

/** Whether the server responds, and is a writable master or a connected replica, as the group state says. */
export function isHealthy({ record: { groupState } }: State, health: ServerHealth): boolean {
  const { evidence, fault, unansweredSinceMs, loadingSinceMs, report, server } = health;
  if ((evidence ?? fault ?? unansweredSinceMs ?? loadingSinceMs) !== null || groupState?.master === undefined)
    return false;
  if (server !== groupState.master) return isLinkedTo(report, groupState.master);
  return report?.role === 'master' && report.isFenced !== true && report.refusal === null;
}

/** Whether no change is in progress, and the local server is being neither fenced nor unfenced. */
export function isIdle(state: State): boolean {
  const { corrections, leadership, fence, isRecovering, record, requests, unreportedSwitch } = state;
  const isResting = leadership.state === 'idle' || leadership.state === 'leading';
  const isGuardIdle = fence.state !== 'fencing' && fence.state !== 'unfencing';
  const isQuiescent = unreportedSwitch === null && corrections.size === 0 && requests.size === 0;
  return isResting && isGuardIdle && isQuiescent && !isRecovering && record.groupState?.phase === 'stable';
}

/** Updates each server's sdown verdict and reports changes. */
export function evaluateServers(state: State): void {
  for (const health of state.serverHealth.values()) {
    maybeAcceptLoss(state, health);
    if (evaluateHealth(health, healthContext(state, health), state)) state.isHeartbeatDue = true;
    maybeReportHealth(state, health);
    maybeInspect(state, health);
    noteWork(state, health);
  }
}

function onReport(state: State, health: ServerHealth, before: ServerReport | null, report: ServerReport): void {
  if (isNews(before, report)) sendHeartbeatSoon(state);
  if (before !== null && before.instance !== report.instance) onRestarted(state, health, before);
  if (before === null && mayHaveRestartedUnseen(state, health.server, report)) health.isRestarted = true;
  if (before !== null && before.role !== report.role) {
    const isExpected = (report.role === 'master') === (state.record.groupState?.master === health.server);
    emitEvent(state, { kind: isExpected ? 'roleMatches' : 'roleMismatch', server: health.server, role: report.role });
  }
  if (withholdsFullSyncs(state)) renewFullSyncRule(state, health, before);
  if (report.upstream?.isLinked === true && before?.upstream?.isLinked !== true) health.linkedAtMs = state.now;
  if (state.config.resyncsByItself === true) noteDropped(state, health, before);
  health.isKeepingUp = isKeepingUp(state, report);
  maybeRaiseHighWaterMark(state, health, before, report);
  noteProgress(state, health, report);
  noteEnforcement(state, health.server, report);
}

/**
 * A replica does not notice that Redis has closed its link while a background save holds the socket open. It receives
 * nothing until the save ends, and only the master's list of replicas shows that.
 */
function noteDropped(state: State, health: ServerHealth, before: ServerReport | null): void {
  const { server, report } = health;
  if (report?.upstream?.isLinked !== true || report.upstream.master !== before?.upstream?.master)
    Object.assign(health, { isDropped: false, unlistedReports: 0 });
  if (report?.role !== 'master') return;
  for (const replica of state.serverHealth.values()) {
    if (!isLinkedTo(replica.report, server)) continue;
    // The master may list it under another address, so its absence proves nothing unless it is new, or the list is empty.
    const wasListed = replica.isDropped || before?.replicas.includes(replica.server) === true;
    replica.unlistedReports = report.replicas.length === 0 ? replica.unlistedReports + 1 : 0;
    const isDropped = (wasListed && !report.replicas.includes(replica.server)) || replica.unlistedReports > 1;
    state.isHeartbeatDue ||= isDropped !== replica.isDropped;
    replica.isDropped = isDropped;
  }
}

/** The rule travels with a request for a report. It is due in a new lineage, and while a replica waits for its source. */
function renewFullSyncRule(state: State, health: ServerHealth, before: ServerReport | null): void {
  const { position = null, upstream = null } = health.report ?? {};
  if (position?.lineage !== before?.position?.lineage) probeSoon(state, health.server);
  if (upstream === null || (upstream.isLinked && before?.upstream?.isLinked === true)) return;
  const source = state.serverHealth.get(upstream.master);
  if (source !== undefined) source.isReportWanted = true;
}

/**
 * Whether a replica has reached the master's previous position and is close to its latest. Evaluated when the report
 * arrives, because the master moves on and the replica would later appear to lag.
 */
function isKeepingUp(state: State, report: ServerReport): boolean {
  const master = state.record.groupState?.master;
  if (master === undefined || report.position === null || !isLinkedTo(report, master)) return false;
  const { earlierPosition, report: latest } = healthOf(state, master);
  if (earlierPosition === null || missingBytes(report, earlierPosition) > 0) return false;
  return missingBytes(report, latest?.position ?? null) <= state.config.maxLagBytes;
}

/** A master may have restarted with old data, so probe the replicas before they resynchronize from it. */
function onRestarted(state: State, health: ServerHealth, before: ServerReport): void {
  emitEvent(state, { kind: 'serverRestarted', server: health.server });
  const isAgain = state.now - (health.restarts?.lastAtMs ?? state.now) < STABLE_MS;
  health.restarts = extended(isAgain ? health.restarts : null, state.now);
  const isMaster = before.role === 'master' && health.report?.role === 'master';
  if (!isMaster || state.record.groupState?.master !== health.server) return;
  health.isRestarted = true;
  for (const server of state.serverHealth.keys()) probeSoon(state, server);
}

/**
 * Whether the master may have restarted together with this monitor, as after a power cut. Its position alone does not
 * show that, because the persisted high-water mark may be older than the snapshot from which it started.
 */
function mayHaveRestartedUnseen(state: State, server: ServerId, { role, isFenced }: ServerReport): boolean {
  const isSameMaster = state.record.groupState?.master === server && state.tenureSinceMs === state.startedAtMs;
  return isSameMaster && role === 'master' && isFenced === true;
}

/** Whether the report warrants a heartbeat. */
function isNews(before: ServerReport | null, report: ServerReport): boolean {
  const facts = ({ role, refusal, priority, upstream }: ServerReport): string =>
    [role, refusal, priority, upstream?.isLinked, upstream?.isSyncing, upstream?.master].join();
  return before === null || facts(before) !== facts(report);
}

function healthContext(state: State, health: ServerHealth): HealthContext {
  const groupState = state.record.groupState;
  const localMonitor = localMonitorOf(state, health.server);
  // The response may have arrived, and be waiting for its turn.
  const { backlogMs } = state.liveness.load;
  const isMaster = groupState?.phase === 'stable' && groupState.master === health.server;
  return {
    isLocalMonitor: localMonitor === state.config.self,
    provenGoneAtMs: localMonitor === null ? null : (state.peers.get(localMonitor)?.goneAtMs ?? null),
    isMaster,
    abandonment: !isMaster ? null : isDownForRestore(state, health) ? 'restore' : localVerdict(state, health.server),
    lease: leaseOf(state, localMonitor),
    usualMs: missingMs(health, state.now) === 0 ? 0 : usualMs(state, health.server) + backlogMs,
    firstLeaseMs: health.fencedSinceMs === null ? 0 : firstLeaseMs(state),
    orphanedSinceMs: isMaster && groupState.isDisarmed !== true ? orphanedSinceMs(state, localMonitor) : null,
    hasLostData: hasLostData(state, health),
  };
}

function orphanedSinceMs(state: State, localMonitor: MonitorId | null): number | null {
  if (localMonitor === null || isHeard(state, localMonitor)) return null;
  return Math.max(missedAtMs(state, localMonitor), state.pace.suspendedAtMs);
}

/**
 * The age of this monitor's promise to the server's local monitor. The local monitor itself uses the lease that it
 * holds.
 */
function leaseOf(state: State, localMonitor: MonitorId | null): NonNullable<HealthContext['lease']> {
  const { given } = state.promises;
  if (given === null || given.localMonitor !== localMonitor || state.now >= given.untilMs) return 'none';
  if (localMonitor === state.config.self) return holdsLease(state) ? 'fresh' : 'none';
  return state.now - given.sinceMs <= state.config.downAfterMs ? 'fresh' : 'old';
}

function maybeReportHealth(state: State, health: ServerHealth): void {
  const { isDown } = health;
  if (isDown === (health.downReportedAtMs !== null) || (!isDown && health.isForgotten)) return;
  health.downReportedAtMs = isDown ? state.now : null;
  emitEvent(state, healthEvent(health));
}

/**
 * Adds all known ancestors to a position that a server has reported. A server may list only the nearest (Redis does),
 * and this monitor may have missed older ones, so the group state and the peers' views are used too.
 */
export function withKnownAncestors(state: State, position: Position | null): Position | null {
  return position && knownPositions(state).reduce(completed, position);
}

/** Masters first: a replica reports the offset at which it switched lineage, which may precede the fork. */
function knownPositions(state: State): readonly Position[] {
  const { highWaterMark, groupState } = state.record;
  const masters = [groupState?.firstPosition ?? null, highWaterMark].filter((position) => position !== null);
  const others: Position[] = [];
  const add = ({ role, position }: Pick<View, 'role' | 'position'>): void => {
    if (position !== null) (role === 'master' ? masters : others).push(position);
  };
  for (const { report } of state.serverHealth.values()) if (report !== null) add(report);
  for (const { heartbeat } of state.peers.values()) heartbeat?.views.forEach(add);
  return masters.concat(others);
}
