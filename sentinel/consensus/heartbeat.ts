// Sends and receives heartbeats, which carry a monitor's view of the servers and its lease request. The heartbeats of
// the links repeat them, until the conditions of a renewal no longer hold.

import { isRuleOn } from '../model/config.js';
import { compareGroupStates, isAtRest } from '../model/group-state.js';
import type { Epoch, MonitorId } from '../model/ids.js';
import type { Heartbeat, View } from '../model/message.js';
import {
  abstainsUntilMs,
  freeAtMs,
  isMember,
  kernel,
  localMaster,
  localMonitorOf,
  masterFence,
  mayGrant,
  send,
  serversOf,
} from '../kernel/index.js';
import { crowding, linkTo } from '../state/liveness.js';
import { emitEvent, healthOf, masterHealth, viewOf, type Outsider, type Peer, type State } from '../state/state.js';
import { isDue, startTimer } from '../state/timers.js';
import { onPeerPaused, pausedMs } from '../maintenance/restrictions.js';
import { whyCannotPromise } from '../members/members.js';
import { isLive, isPresent, liveVoters } from '../members/presence.js';
import { backPressureMs, diskMs, echoesOf, isTooLate, leaderTimeoutMs, waitMs } from '../links/pace.js';
import { maxLengthMs, mayRequest, promiseLeft, requestLease } from '../lease/lease.js';
import { localUnfenceFailure, localVerdict } from '../detection/failures.js';
import { raiseTimeline } from '../data/high-water-mark.js';
import { isAbandoned, shouldAbandon } from '../master/abandonment.js';
import { isProbedRarely, probeSoon } from '../probes/probe.js';
import { virtualAddressNotes } from '../fencing/virtual-address.js';
import { fenceReport } from '../fencing/write-stop.js';
import { isImpossible, reportImpossibleEpoch } from './epoch-check.js';
import { checkForStaleState } from './persistence.js';

/** Whether something has changed, or the group is awake and its interval has passed. */
export function isHeartbeatDue(state: State): boolean {
  const { lease, sleep, periods } = state;
  if (state.isHeartbeatDue || isDue(state, 'heartbeat', newsDueAtMs(state))) return true;
  if (sleep.phase === 'asleep' || !isDue(state, 'heartbeat', state.nextHeartbeatAtMs, periods.slackMs)) return false;
  const isAsking = lease.request !== null && lease.grants.size < liveVoters(state).length - 1;
  if (isAsking || 'task' in state.leadership) return true;
  return isDue(state, 'heartbeat', state.nextHeartbeatAtMs + backPressureMs(state), periods.slackMs);
}

/** It grows with the backlog, but stays well below the timeouts that such news extends. */
const NEWS_DELAY_MS = { min: 40, max: 150 };

/** When waiting news gets a heartbeat of its own. Each costs a step on every peer, and so delays a change of master. */
function newsDueAtMs({ newsSinceMs, isOdown, record, unreportedSwitch, liveness }: State): number {
  if (newsSinceMs === null) return Number.POSITIVE_INFINITY;
  const isMasterChanging = isOdown || (record.groupState?.target ?? unreportedSwitch) !== null;
  const { min, max } = NEWS_DELAY_MS;
  return newsSinceMs + (isMasterChanging ? Math.min(max, min + liveness.load.backlogMs) : 0);
}

/** Sends this monitor's whole view to every peer. */
export function sendHeartbeat(state: State): void {
  const { pace, periods, sleep } = state;
  const isLeading = leadsEpoch(state) !== null && state.leadership.state !== 'leading';
  const busyMs = Math.min(periods.heartbeatMs, periods.busyHeartbeatMs + state.liveness.load.backlogMs);
  const seq = (pace.seq += 1);
  const lease = wantsLease(state) ? requestLease(state, seq) : null;
  state.isHeartbeatDue = false;
  state.newsSinceMs = null;
  state.nextHeartbeatAtMs = state.now + (isLeading ? busyMs : periods.heartbeatMs);
  if (sleep.phase !== 'asleep') startTimer(state, 'heartbeat', state.nextHeartbeatAtMs);
  const beat = { seq, lease, ...contentOf(state), ...(sleep.phase !== 'awake' && { rest: sleep.phase }) };
  for (const [to, peer] of state.peers) {
    if (peer.isLinked) send(state, to, { withdrawals: linkTo(state.liveness, to).withdrawals, ...beat });
  }
}

/** What a heartbeat would say now, apart from the numbers that change by themselves. */
export function summaryOf(state: State): string {
  const { views, echoes, promise, heldMs: held, abstainsMs, ...content } = contentOf(state);
  return JSON.stringify([
    { ...content, diskMs: 0, pausedMs: 0 },
    views.map((view) => ({ ...view, position: view.position?.lineage, answeredAgoMs: 0 })),
    echoes.map(({ monitor, durableEpoch }) => isMember(state, monitor) && [isPresent(state, monitor), durableEpoch]),
    [promise?.localMonitor, held !== null, abstainsMs > 0, state.lease.request?.lengthMs],
  ]);
}

/** The epoch that this monitor currently leads, if any. */
export function leadsEpoch(state: State): Epoch | null {
  const { leadership } = state;
  return 'epoch' in leadership && leadership.state !== 'campaigning' ? leadership.epoch : null;
}

function contentOf(state: State): Omit<Heartbeat, 'seq' | 'lease' | 'withdrawals'> {
  const [{ groupState, promised, highestTimeline }, master] = [state.record, localMaster(state)];
  return {
    kind: 'heartbeat',
    everyMs: state.periods.heartbeatMs,
    echoes: echoesOf(state),
    diskMs: diskMs(state),
    promised,
    durableEpoch: state.durable.promised,
    version: groupState === null ? null : { epoch: groupState.epoch, version: groupState.version },
    master: groupState?.master ?? null,
    leads: leadsEpoch(state),
    views: serversOf(state).map((server) => viewOf(state, healthOf(state, server))),
    longestLeaseMs: state.record.longestLeaseMs,
    promise: promiseLeft(state),
    abstainsMs: Math.max(0, Math.ceil(abstainsUntilMs(state) - state.now)),
    highWaterMark: masterHealth(state)?.isDown === true ? state.record.highWaterMark : null,
    ...fenceReport(state),
    unfenceFailure: localUnfenceFailure(state)?.slice(0, MAX_REASON),
    abandonment: (master && localVerdict(state, master)) ?? undefined,
    highestTimeline,
    masterFence: masterFence(state) ?? undefined,
    muted: whyCannotPromise(state),
    virtualAddressNotes: virtualAddressNotes(state),
    pausedMs: groupState?.pause ? pausedMs(state) : undefined,
    isDrained: state.isDrained || undefined,
    levels: state.config.levels,
  };
}

/** In characters. The reason may be program output, and peers reject oversized heartbeats. */
const MAX_REASON = 1000;

export function onHeartbeat(state: State, from: MonitorId, beat: Heartbeat): void {
  const peer = state.peers.get(from);
  if (peer === undefined) return;
  peer.claimed = beat.promised;
  if (isImpossible(state, beat.promised)) {
    peer.standing = null;
    return reportImpossibleEpoch(state, from, beat.promised);
  }
  peer.isIgnored = false;
  const wasLive = isLive(state, peer);
  for (const view of beat.views) maybeVerify(state, from, view);
  const standing = kernel.standingOf(state, from, beat.withdrawals);
  Object.assign(peer, { heartbeat: beat, heardAtMs: state.now, heartbeatAtMs: state.now, standing });
  // The peer cannot sleep until it knows that this heartbeat has arrived.
  if (state.sleep.phase === 'asleep' && beat.rest !== 'asleep') state.isHeartbeatDue = true;
  peer.durableEpoch = Math.max(peer.durableEpoch, beat.durableEpoch) as Epoch;
  checkForStaleState(state, from, beat);
  noteProcessExit(state, from, peer);
  noteLeader(state, beat);
  raiseTimeline(state, beat.highestTimeline ?? 0);
  if (!wasLive) {
    emitEvent(state, { kind: 'monitorConnected', monitor: from });
    peer.linkChangedAtMs = state.now;
    // Leaders skip a server whose local monitor cannot reach a majority.
    state.isHeartbeatDue = true;
  }
  sendNewerGroupState(state, from, peer, beat);
  const { groupState } = state.record;
  kernel.onHeartbeat(state, from, beat);
  if (compareGroupStates(groupState, beat.version) === 0) onPeerPaused(state, beat.pausedMs ?? 0);
  onLeaseRequest(state, from, beat);
}

/**
 * A monitor probes a server as soon as a peer reaches one that is lost, or the local monitor misses a response, so that
 * all timeouts begin together. While the group sleeps, any change that a peer has seen is a reason.
 */
function maybeVerify(state: State, from: MonitorId, view: View): void {
  const [{ server, evidence }, health] = [view, state.serverHealth.get(view.server)];
  const before = state.peers.get(from)?.heartbeat?.views.find((each) => each.server === server);
  const isBack =
    evidence !== 'silent' && evidence !== 'refused' && health !== undefined && isProbedRarely(state, health);
  const isMissed = evidence === 'silent' && before?.evidence !== evidence && localMonitorOf(state, server) === from;
  const isChanged = state.sleep.phase === 'asleep' && VERIFIED.some((key) => view[key] !== before?.[key]);
  if (isBack || isMissed || isChanged) probeSoon(state, server);
}

const VERIFIED: readonly (keyof View)[] = ['evidence', 'role', 'follows', 'isLinked', 'refusal', 'priority', 'fault'];

/** A joining or removed monitor is sent the current group state. Only its version and ability to vote are recorded. */
export function onNonMemberHeartbeat(state: State, from: MonitorId, { version, muted }: Heartbeat): void {
  const peer = state.peers.get(from);
  if (peer === undefined) return;
  Object.assign(peer, { heardAtMs: state.now, heartbeat: null, standing: null, outsider: { version, muted } });
  sendNewerGroupState(state, from, peer, { version, muted });
}

/** Do not campaign while another monitor is leading a change. */
function noteLeader(state: State, beat: Heartbeat): void {
  const { promised, groupState } = state.record;
  if (beat.leads === null || beat.leads < promised || groupState === null || isAtRest(groupState)) return;
  state.standDownUntilMs = state.now + leaderTimeoutMs(state);
}

/** Records when the local monitor first reported that the server process on its host is gone. */
function noteProcessExit(state: State, from: MonitorId, peer: Peer): void {
  const kept = peer.heartbeat?.views.find((view) => localMonitorOf(state, view.server) === from);
  const isGone = kept !== undefined && kept.isDown && kept.evidence === 'refused';
  peer.goneAtMs = isGone ? (peer.goneAtMs ?? state.now) : null;
}

/**
 * Updates a lagging peer once per version. A peer that lost its state is updated repeatedly, since it cannot vote until
 * then.
 */
function sendNewerGroupState(state: State, to: MonitorId, peer: Peer, { version, muted }: Outsider): void {
  const { groupState } = state.record;
  if (groupState === null) return;
  const isSent = compareGroupStates(groupState, peer.sentVersion) <= 0 && muted?.kind !== 'noState';
  if (compareGroupStates(groupState, version) <= 0 || isSent) return;
  peer.sentVersion = { epoch: groupState.epoch, version: groupState.version };
  send(state, to, { kind: 'groupState', groupState });
}

/** Brings the presence of peers and the ends of promises up to date. It decides nothing and has no effects. */
export function followLinks(state: State): void {
  const { liveness, pace } = state;
  for (const [monitor, peer] of state.peers) {
    if (peer.standing === null || peer.heardAtMs === null) continue;
    const link = linkTo(liveness, monitor);
    // A heartbeat follows every withdrawal of a running group, but may wait for its turn on both monitors.
    const untilMs = (peer.standing.end ?? link).heardAtMs + waitMs(liveness.load) + waitMs(link.load);
    peer.heardAtMs = Math.max(peer.heardAtMs, Math.min(link.heardAtMs, untilMs));
  }
  if (kernel.applyRenewals(state)) state.isHeartbeatDue = true;
  // Switching many groups over would delay the monitor even more, so they tolerate more, and lengthen their leases.
  const isLate = isTooLate(state, (1 - crowding(liveness)) * liveness.load.lateMs);
  pace.lateSinceMs = isLate ? (pace.lateSinceMs ?? state.now) : null;
}

/**
 * Whether this monitor is the master's local monitor, and should have the lease. It keeps that of a silent master until
 * the fence has succeeded, because the master may respond to its clients again at any moment.
 */
function wantsLease(state: State): boolean {
  const master = state.record.groupState?.master;
  if (master === undefined || !mayRequest(state)) return false;
  return !shouldAbandon(state, master) || (healthOf(state, master).process !== null && state.fence.state !== 'fenced');
}

/** Ends the request, or the renewal of a promise, that this monitor would not make again. */
export function reviewRenewals(state: State): void {
  const { lease, record, config } = state;
  startTimer(state, 'abstention', state.promises.owedUntilMs);
  startTimer(state, 'promise', freeAtMs(state));
  // A peer that was absent counts again only with a new heartbeat.
  for (const peer of state.peers.values()) if (!isLive(state, peer)) peer.standing = null;
  if (lease.request !== null && (lease.request.groupState !== record.groupState || !wantsLease(state)))
    kernel.stopRequesting(state);
  const { given } = state.promises;
  if (given?.isRenewed !== true || given.localMonitor === config.self) return;
  const { heartbeat = null, standing = null } = state.peers.get(given.localMonitor) ?? {};
  const isRequested = standing?.end === null && heartbeat !== null && heartbeat.lease !== null;
  const isAllowed = isRequested && wantsToGrant(state, given.localMonitor, heartbeat);
  if (!(state.now < given.untilMs && isAllowed) && isRuleOn(config, 'withdraw-grant')) kernel.stopRenewing(state);
}

function onLeaseRequest(state: State, from: MonitorId, beat: Heartbeat): void {
  if (!wantsToGrant(state, from, beat)) return;
  const isRenewed = state.peers.get(from)?.standing?.end === null;
  const recordedMs = Math.min(maxLengthMs(state.config), beat.longestLeaseMs);
  kernel.grantLease(state, from, beat, { isRenewed, recordedMs });
}

/** Whether the heartbeat asks for a lease that this voter may grant, that is not too long, and for a master that may stay. */
function wantsToGrant(state: State, from: MonitorId, beat: Heartbeat): boolean {
  const master = state.record.groupState?.master;
  if (master === undefined || beat.lease === null || beat.lease.lengthMs > maxLengthMs(state.config)) return false;
  return mayGrant(state, from, beat) && !isAbandoned(state, master);
}
