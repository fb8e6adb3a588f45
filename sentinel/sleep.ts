// Puts a group to sleep while nothing changes. It then sends no heartbeats of its own, and takes a full step only when
// an input, a link or a timeout gives it a reason. No promise depends on whether a group sleeps.

import { localMaster, isMember, localMonitorOf, localServer, serversOf, votersOf } from './kernel/index.js';
import { summaryOf } from './consensus/heartbeat.js';
import { acknowledgementsOf } from './detection/acknowledgements.js';
import { isIdle, isHealthy, patienceMs } from './detection/probe.js';
import { isVirtualAddressSettled, virtualAddressNotes } from './fencing/virtual-address.js';
import { requestedLengthMs } from './lease/lease-length.js';
import { holdsLease } from './lease/lease.js';
import { hasQuorum, isLive, livenessMs, whyCannotPromise } from './members/members.js';
import { disarmStep } from './lease/disarm.js';
import { promiseMs } from './model/config.js';
import { isAdjusted } from './fencing/guard.js';
import { compareGroupStates, isAtRest, type GroupState } from './model/group-state.js';
import type { MonitorId } from './model/ids.js';
import type { Input } from './model/input.js';
import type { ServerReport } from './model/report.js';
import { missingMs, type ServerHealth } from './state/detector.js';
import { localUnfenceFailure } from './state/failures.js';
import { linkTo, spacingMs } from './state/liveness-state.js';
import { pauseLeftMs } from './state/pause.js';
import { healthOf } from './state/server-health.js';
import type { Peer, State } from './state/state.js';
import { soleVoterStep } from './members/fixed-master.js';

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
    sleep.untilMs = state.now + timeoutMs(state);
  } else if (wasAsleep) {
    sleep.roundAtMs = state.now;
    state.isHeartbeatDue = true;
  }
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
  const { sleep, lease, promises, now } = state;
  if (sleep.phase !== 'asleep' || state.isHeartbeatDue || now >= sleep.untilMs) return false;
  for (const [monitor, peer] of state.peers) {
    if (isLive(state, peer) !== sleep.present.includes(monitor)) return false;
    if (isMember(state, monitor) && !isHeardOnLinkAlone(state, monitor, peer)) return false;
  }
  for (const health of state.serverHealth.values()) if (isOverdue(state, health)) return false;
  if (whyCannotPromise(state) !== null || (promises.given?.isRenewed === true && now >= promises.given.untilMs))
    return false;
  return lease.request === null || isLeaseSteady(state);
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
  const { record, promises, now } = state;
  const { groupState } = record;
  if (groupState === null || !isIdle(state) || !isAtRest(groupState) || hasOpenWork(state)) return false;
  if (record.promised !== groupState.epoch || state.durable.groupState !== groupState) return false;
  if (now < promises.owedUntilMs || now < state.standDownUntilMs || whyCannotPromise(state) !== null) return false;
  const isSteady = (health: ServerHealth): boolean =>
    health.process === null &&
    !health.isDropped &&
    (isHealthy(state, health) ? !isOverdue(state, health) : health.server !== groupState.master && isGone(health));
  if (!serversOf(state).every((server) => isSteady(healthOf(state, server)))) return false;
  return isMember(state, state.config.self) && hasQuorum(state) && isGuardSteady(state, groupState);
}

function hasOpenWork(state: State): boolean {
  const { joining, deferredVoteRequests, asked, divergences, lasting, config } = state;
  const { required, guaranteed } = acknowledgementsOf(state);
  return (
    joining.size + deferredVoteRequests.size + asked.open.size + divergences.size > 0 ||
    (state.reset ?? state.leaseLength.shorter ?? lasting.refusal) !== null ||
    (soleVoterStep(state) ?? disarmStep(state)) !== null ||
    required !== guaranteed ||
    required !== (config.acknowledgements ?? required) ||
    !isVirtualAddressSettled(state)
  );
}

function isGone({ isDown, evidence, unansweredSinceMs }: ServerHealth): boolean {
  return isDown && unansweredSinceMs !== null && (evidence === 'refused' || evidence === 'silent');
}

function isOverdue(state: State, health: ServerHealth): boolean {
  return !health.isDown && missingMs(health, state.now) > patienceMs(state);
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
    const { rest, version = null, echoes = [] } = peer.heartbeat ?? {};
    const echo = echoes.find(({ monitor }) => monitor === config.self);
    const hasHeard = echo !== undefined && echo.seq >= sleep.sinceSeq && echo.heldMs < livenessMs(state, peer);
    const hasGranted = lease.request === null || lease.grants.has(voter);
    return rest !== undefined && hasHeard && hasGranted && compareGroupStates(version, record.groupState) === 0;
  });
}

/** Whether the link alone shows the peer's presence or absence. Otherwise only heartbeats of the group can. */
function isHeardOnLinkAlone(state: State, monitor: MonitorId, peer: Peer): boolean {
  if (isLive(state, peer)) return peer.standing?.end === null;
  return state.now - linkTo(state.liveness, monitor).heardAtMs >= livenessMs(state, peer) || !peer.isLinked;
}

/** The minimum interval between the full steps of a group that only waits for a long timeout. */
const CHECK_MS = 1000;

/** How long a sleeping group needs no full step. */
function timeoutMs(state: State): number {
  const { tenure, lasting, peers, record } = state;
  const leftMs = pauseLeftMs(state);
  const isWaiting =
    !tenure.hasProvenStable ||
    tenure.crashes !== null ||
    lasting.isPaused ||
    leftMs > 0 ||
    localUnfenceFailure(state) !== null ||
    virtualAddressNotes(state).length > 0 ||
    (record.groupState?.former.length !== 0 && votersOf(state).some((voter) => peers.get(voter)?.isLinked === false));
  const checkMs = isWaiting ? Math.max(CHECK_MS, spacingMs(state.liveness)) : Number.POSITIVE_INFINITY;
  return leftMs > 0 ? Math.min(checkMs, leftMs) : checkMs;
}
