// Puts a group to sleep while nothing changes. It then sends no heartbeats of its own, and takes a full step only when
// an input, a link or a timeout gives it a reason. No promise depends on whether a group sleeps.

import { promiseMs } from '../model/config.js';
import { compareGroupStates, isAtRest, type GroupState } from '../model/group-state.js';
import type { MonitorId } from '../model/ids.js';
import type { Input } from '../model/input.js';
import type { ServerReport } from '../model/report.js';
import { isMember, localMaster, localMonitorOf, localServer, serversOf, votersOf } from '../kernel/index.js';
import type { ServerHealth } from '../state/health.js';
import { linkTo } from '../state/liveness.js';
import { healthOf, type Peer, type State } from '../state/state.js';
import { isDue, startTimer } from '../state/timers.js';
import { hasQuorum, whyCannotPromise } from '../members/members.js';
import { echoedSeq, hears, isLive, livenessMs } from '../members/presence.js';
import { idleMs, spacedMs } from '../links/pace.js';
import { holdsLease, requestedLengthMs } from '../lease/lease.js';
import { isMissing } from '../detection/detector.js';
import { isHealthy, isIdle, patienceMs } from '../probes/probe.js';
import { isAdjusted } from '../fencing/guard.js';
import { summaryOf } from '../consensus/heartbeat.js';

/**
 * Moves the group between awake, quiet and asleep. It sleeps only when every voter that is present is quiet too, and
 * has confirmed what this monitor last said.
 */
export function reconcileSleep(state: State): void {
  const { sleep } = state;
  const wasAsleep = sleep.phase === 'asleep';
  if (!isQuiet(state)) Object.assign(sleep, { phase: 'awake', summary: null });
  else if (wasAsleep || state.isHeartbeatDue) {
    const summary = summaryOf(state);
    if (summary !== sleep.summary) Object.assign(sleep, { summary, sinceSeq: state.pace.seq + 1 });
    sleep.phase = isAgreed(state) ? 'asleep' : 'quiet';
  }
  if (sleep.phase === 'asleep') {
    sleep.present = [...state.peers].flatMap(([monitor, peer]) => (isLive(state, peer) ? monitor : []));
    sleep.untilMs = state.timers.get('background') ?? Number.POSITIVE_INFINITY;
    return;
  }
  const { leadership, periods, now } = state;
  const isActive = 'task' in leadership || leadership.state === 'campaigning';
  startTimer(state, 'tick', now + (isActive ? periods.tickMs : spacedMs(state, periods.tickMs)) + idleMs(state) / 2);
  if (!wasAsleep) return;
  sleep.roundAtMs = now;
  state.isHeartbeatDue = true;
}

/** Whether the input tells a sleeping group nothing new. Call it before the input is applied. */
export function isRoutine(state: State, input: Input): boolean {
  if (state.sleep.phase !== 'asleep') return false;
  if (input.kind === 'virtualAddressMoved') return input.result.isDone;
  if (input.kind !== 'probed') return input.kind === 'persisted';
  const { result } = input;
  const health = state.serverHealth.get(input.server);
  if (health === undefined) return false;
  if (health.isDown) return result.kind === health.evidence;
  return result.kind === 'alive' || (result.kind === 'answered' && isSameReport(health.report, result));
}

/** Whether a sleeping group can skip the full step, because time and the links have changed nothing. */
export function isUndisturbed(state: State): boolean {
  const { sleep, lease, promises } = state;
  if (sleep.phase !== 'asleep' || state.isHeartbeatDue || isDue(state, 'sleep', sleep.untilMs)) return false;
  for (const [monitor, peer] of state.peers) {
    if (isLive(state, peer) !== sleep.present.includes(monitor)) return false;
    if (isMember(state, monitor) && !isHeardOnLinkAlone(state, monitor, peer)) return false;
  }
  for (const health of state.serverHealth.values()) if (isOverdue(state, health)) return false;
  const { isRenewed = false, localMonitor, untilMs = 0 } = promises.given ?? {};
  if (isRenewed && localMonitor !== state.config.self && isDue(state, 'promise', untilMs)) return false;
  return whyCannotPromise(state) === null && (lease.request === null || isLeaseSteady(state));
}

/** Only the position may have advanced. Ancestors, details and memory in use are not compared: they decide nothing. */
function isSameReport(before: ServerReport | null, report: ServerReport): boolean {
  if (before === null || (report.position?.offset ?? 0) < (before.position?.offset ?? 0)) return false;
  const textOf = (each: ServerReport): string =>
    JSON.stringify({ ...each, position: each.position?.lineage, details: undefined, memory: undefined });
  return textOf(before) === textOf(report);
}

/** Whether nothing is in progress, and the master works. Replicas and monitors may be down. */
function isQuiet(state: State): boolean {
  const { record } = state;
  const { groupState } = record;
  if (groupState === null || !isIdle(state) || !isAtRest(groupState) || state.timers.has('work')) return false;
  if (record.promised !== groupState.epoch || state.durable.groupState !== groupState) return false;
  if (whyCannotPromise(state) !== null) return false;
  const isSteady = (health: ServerHealth): boolean =>
    health.process === null &&
    !health.isDropped &&
    (isHealthy(state, health) ? !isOverdue(state, health) : health.server !== groupState.master && isGone(health));
  if (!serversOf(state).every((server) => isSteady(healthOf(state, server)))) return false;
  return isMember(state, state.config.self) && hasQuorum(state) && isGuardSteady(state, groupState);
}

function isGone({ isDown, evidence, unansweredSinceMs }: ServerHealth): boolean {
  return isDown && unansweredSinceMs !== null && (evidence === 'refused' || evidence === 'silent');
}

function isOverdue(state: State, health: ServerHealth): boolean {
  return !health.isDown && isMissing(health, state, patienceMs(state));
}

/** Whether the local server is fenced or unfenced as it should be, under a lease that the links renew. */
function isGuardSteady(state: State, { master }: GroupState): boolean {
  const { config, fence, promises, record } = state;
  if (master === undefined) return true;
  // The length on disk shrinks only while requests are processed.
  const { localMonitor = config.self, lengthMs = 0 } = promises.given ?? {};
  const reportedMs = state.peers.get(localMonitor)?.heartbeat?.longestLeaseMs ?? 0;
  if (record.longestLeaseMs >= 2 * Math.max(promiseMs(config), lengthMs, reportedMs)) return false;
  if (localMaster(state) !== null) return fence.state === 'unfenced' && isAdjusted(state) && isLeaseSteady(state);
  const isFenced = localServer(state) === null || fence.state === 'fenced';
  return isFenced && (localMonitorOf(state, master) === null || promises.given?.isRenewed === true);
}

function isLeaseSteady(state: State): boolean {
  const { config, lease, pace } = state;
  if (pace.lateSinceMs !== null || !holdsLease(state)) return false;
  return lease.request?.lengthMs === requestedLengthMs(state, config.lease);
}

function isAgreed(state: State): boolean {
  const { config, peers, record, lease, sleep } = state;
  return votersOf(state).every((voter) => {
    const peer = peers.get(voter);
    if (peer === undefined || !isHeardOnLinkAlone(state, voter, peer)) return voter === config.self;
    if (!isLive(state, peer)) return true;
    const { rest, version = null } = peer.heartbeat ?? {};
    const hasHeard = echoedSeq(state, voter) >= sleep.sinceSeq && hears(state, voter, config.self);
    const hasGranted = lease.request === null || lease.grants.has(voter);
    return rest !== undefined && hasHeard && hasGranted && compareGroupStates(version, record.groupState) === 0;
  });
}

/** Whether the link alone shows the peer's presence or absence. Otherwise only heartbeats of the group can. */
function isHeardOnLinkAlone(state: State, monitor: MonitorId, peer: Peer): boolean {
  if (isLive(state, peer)) return peer.standing?.end === null;
  return state.now - linkTo(state.liveness, monitor).heardAtMs >= livenessMs(state, peer) || !peer.isLinked;
}
