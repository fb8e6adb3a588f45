// Sends and receives heartbeats, which carry a monitor's view of the servers and its lease request.

import { virtualAddressNotes } from '../fencing/virtual-address.js';
import { isImpossible, reportImpossibleEpoch } from './epoch-check.js';
import type { Epoch, MonitorId } from '../model/ids.js';
import {
  abstainsUntilMs,
  heldMs,
  localMaster,
  onLeaseRequest,
  onSameGroupState,
  promiseLeft,
  requestLease,
} from '../lease/lease.js';
import { isLive, localMonitorOf, whyCannotPromise, serversOf } from '../members/members.js';
import type { Heartbeat } from '../model/message.js';
import { checkForStaleState } from './persistence.js';
import { diskMs, echoesOf, lateMs, nextSeq, noteEcho, leaderTimeoutMs } from '../members/pace.js';
import { earlyMs } from '../detection/probe.js';
import { isAbandoned, shouldAbandon } from '../detection/reach.js';
import { onPeerPaused, pausedMs } from '../state/pause.js';
import { localVerdict } from '../detection/past-failures.js';
import { localUnfenceFailure } from '../state/failures.js';
import { raiseTimeline } from '../detection/timeline.js';
import { masterFence } from '../detection/witnesses.js';
import { healthOf, viewOf } from '../state/server-health.js';
import { emit, emitEvent, send, type Peer, type State } from '../state/state.js';
import { compareGroupStates, isAtRest } from '../model/group-state.js';
import { localUnfenceDenial } from '../fencing/write-stop.js';

/** Sends this monitor's whole view to every peer when a heartbeat is due or something has changed. */
export function maybeSendHeartbeat(state: State): void {
  if (!state.isHeartbeatDue && state.now < state.nextHeartbeatAtMs - earlyMs(state, state.periods.heartbeatMs)) return;
  const isLeading = leadsEpoch(state) !== null && state.leadership.state !== 'leading';
  const periodMs = isLeading ? state.periods.busyHeartbeatMs : state.periods.heartbeatMs;
  state.isHeartbeatDue = false;
  state.nextHeartbeatAtMs = state.now + periodMs;
  const beat = heartbeat(state);
  for (const [to, peer] of state.peers) if (peer.isLinked) emit(state, { kind: 'send', to, message: beat });
}

/** The epoch that this monitor currently leads, if any. */
export function leadsEpoch(state: State): Epoch | null {
  const { leadership } = state;
  return 'epoch' in leadership && leadership.state !== 'campaigning' ? leadership.epoch : null;
}

function heartbeat(state: State): Heartbeat {
  const { groupState, promised, highestTimeline } = state.record;
  const seq = nextSeq(state);
  const fence = masterFence(state);
  return {
    kind: 'heartbeat',
    seq,
    everyMs: state.periods.heartbeatMs,
    echoes: echoesOf(state),
    diskMs: diskMs(state),
    lateMs: lateMs(state),
    promised,
    durableEpoch: state.durable.promised,
    version: groupState === null ? null : { epoch: groupState.epoch, version: groupState.version },
    master: groupState?.master ?? null,
    leads: leadsEpoch(state),
    views: serversOf(state).map((server) => viewOf(state, healthOf(state, server))),
    lease: groupState === null || shouldAbandon(state, groupState.master) ? null : requestLease(state, seq),
    longestLeaseMs: state.record.longestLeaseMs,
    promise: promiseLeft(state),
    abstainsMs: Math.max(0, Math.ceil(abstainsUntilMs(state) - state.now)),
    highWaterMark: groupState !== null && healthOf(state, groupState.master).isDown ? state.record.highWaterMark : null,
    heldMs: heldMs(state),
    obstacle: localUnfenceDenial(state),
    ...failuresHere(state),
    ...(highestTimeline === undefined ? {} : { highestTimeline }),
    ...(fence === null ? {} : { masterFence: fence }),
    muted: whyCannotPromise(state),
    virtualAddressNotes: virtualAddressNotes(state),
    ...(groupState === null || groupState.pause === null ? {} : { pausedMs: pausedMs(state) }),
    ...(state.isDrained ? { isDrained: true } : {}),
    ...(state.config.levels && { levels: state.config.levels }),
  };
}

/** In characters. The reason may be program output, and peers reject oversized heartbeats. */
const MAX_REASON = 1000;

/** Failures of the local server that other monitors cannot observe. */
function failuresHere(state: State): Pick<Heartbeat, 'unfenceFailure' | 'abandonment'> {
  const [unfenceFailure, master] = [localUnfenceFailure(state), localMaster(state)];
  const abandonment = master === null ? null : localVerdict(state, master);
  return {
    ...(unfenceFailure === null ? {} : { unfenceFailure: unfenceFailure.slice(0, MAX_REASON) }),
    ...(abandonment === null ? {} : { abandonment }),
  };
}

export function onHeartbeat(state: State, from: MonitorId, beat: Heartbeat): void {
  const peer = state.peers.get(from);
  if (peer === undefined) return;
  const before = peer.claimed;
  peer.claimed = beat.promised;
  if (isImpossible(state, beat.promised)) {
    return reportImpossibleEpoch(state, { from, before, epoch: beat.promised });
  }
  const wasLive = isLive(state, peer);
  noteEcho(state, peer, beat);
  peer.heardAtMs = state.now;
  peer.heartbeat = beat;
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
  sendNewerGroupState(state, from, peer);
  const { groupState } = state.record;
  if (compareGroupStates(groupState, beat.version) === 0) {
    onSameGroupState(state, from);
    onPeerPaused(state, beat.pausedMs ?? 0);
  }
  if (groupState !== null && !isAbandoned(state, groupState.master)) onLeaseRequest(state, from, beat);
}

/** A joining or removed monitor is sent the current group state. Only its version and ability to vote are recorded. */
export function onNonMemberHeartbeat(state: State, from: MonitorId, { version, muted }: Heartbeat): void {
  const peer = state.peers.get(from);
  if (peer === undefined) return;
  peer.heardAtMs = state.now;
  peer.heartbeat = { ...EMPTY_HEARTBEAT, version, muted };
  sendNewerGroupState(state, from, peer);
}

const EMPTY_HEARTBEAT: Heartbeat = {
  kind: 'heartbeat',
  seq: 0,
  everyMs: 0,
  echoes: [],
  diskMs: 0,
  lateMs: 0,
  promised: 0 as Epoch,
  durableEpoch: 0 as Epoch,
  version: null,
  master: null,
  leads: null,
  views: [],
  lease: null,
  longestLeaseMs: 0,
  promise: null,
  abstainsMs: 0,
  highWaterMark: null,
  heldMs: null,
  obstacle: null,
  muted: null,
  virtualAddressNotes: [],
};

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
function sendNewerGroupState(state: State, to: MonitorId, peer: Peer): void {
  const { groupState } = state.record;
  if (groupState === null) return;
  const known = peer.heartbeat?.version ?? null;
  const isSent = compareGroupStates(groupState, peer.sentVersion) <= 0 && peer.heartbeat?.muted?.kind !== 'noState';
  if (compareGroupStates(groupState, known) <= 0 || isSent) return;
  peer.sentVersion = { epoch: groupState.epoch, version: groupState.version };
  send(state, to, { kind: 'groupState', groupState });
}
