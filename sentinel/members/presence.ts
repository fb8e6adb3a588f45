// Which monitors are present, and what their latest heartbeats say.

import { compareGroupStates, type Version } from '../model/group-state.js';
import type { MonitorId } from '../model/ids.js';
import type { Heartbeat } from '../model/message.js';
import { votersOf } from '../kernel/index.js';
import type { Peer, State } from '../state/state.js';
import { isDue } from '../state/timers.js';

/** Whether the peer is linked and was heard recently. */
export function isLive(state: State, peer: Peer): boolean {
  if (!peer.isLinked || peer.heardAtMs === null) return false;
  return !isDue(state, 'presence', peer.heardAtMs + livenessMs(state, peer));
}

/** The latest heartbeat of another monitor, if that is present. */
export function heartbeatOf(state: State, monitor: MonitorId | null): Heartbeat | null {
  const peer = monitor === null ? undefined : state.peers.get(monitor);
  return peer !== undefined && isLive(state, peer) ? peer.heartbeat : null;
}

/** The version of the monitor's group state, as last heard; null if it has none, or was never heard. */
export function versionOf({ config, record, peers }: State, monitor: MonitorId): Version | null {
  return monitor === config.self ? record.groupState : (peers.get(monitor)?.heartbeat?.version ?? null);
}

/** Whether a voter that is present has a later group state. It is about to send it, and it may name another master. */
export function isOutdated(state: State, voters = liveVoters(state)): boolean {
  return voters.some((voter) => compareGroupStates(versionOf(state, voter), state.record.groupState) > 0);
}

/** Whether the peer has just reconnected. It may still be waiting for an earlier probe, so its views may be stale. */
export function isNewlyLinked({ now, config, peers }: State, peer: MonitorId): boolean {
  const { isLinked = false, linkChangedAtMs = null } = peers.get(peer) ?? {};
  return isLinked && now - (linkChangedAtMs ?? now) < config.downAfterMs;
}

export function hasNewLink(state: State): boolean {
  return [...state.peers.keys()].some((peer) => isNewlyLinked(state, peer));
}

/** How long a peer counts as present after a heartbeat. Its interval may be longer than this monitor's. */
export function livenessMs(state: State, peer: Peer): number {
  return 3 * heartbeatIntervalMs(state, peer.heartbeat);
}

/** The interval that a peer advertises is capped. */
function heartbeatIntervalMs({ periods }: State, beat: Heartbeat | null): number {
  return Math.max(periods.heartbeatMs, Math.min(2000, beat?.everyMs ?? 0));
}

/** This monitor and every voter that is present, in the order of the voters. */
export function liveVoters(state: State): readonly MonitorId[] {
  return votersOf(state).filter((voter) => isPresent(state, voter));
}

/** Whether the peer has reported that it hears the monitor. */
export function hears(state: State, listener: MonitorId, monitor: MonitorId): boolean {
  const peer = state.peers.get(listener);
  return (
    peer?.heartbeat?.echoes.some((echo) => echo.monitor === monitor && echo.heldMs < livenessMs(state, peer)) === true
  );
}

/** Whether another voter that is present reports that it hears the monitor. */
export function isHeardByOthers(state: State, monitor: MonitorId): boolean {
  return liveVoters(state).some((voter) => hears(state, voter, monitor));
}

/** The number of this monitor's latest heartbeat that the peer has confirmed; 0 if there is none. */
export function echoedSeq({ peers, config }: State, peer: MonitorId): number {
  return peers.get(peer)?.heartbeat?.echoes.find(({ monitor }) => monitor === config.self)?.seq ?? 0;
}

/** Whether this monitor, or one that it hears, hears the monitor. */
export function isHeard(state: State, monitor: MonitorId | null): boolean {
  return monitor !== null && (isPresent(state, monitor) || isHeardByOthers(state, monitor));
}

/** When the monitor's next heartbeat is or was due, or when its process exited. */
export function missedAtMs(state: State, monitor: MonitorId): number {
  const { heardAtMs = null, missedAtMs: endedAtMs = null, heartbeat = null } = state.peers.get(monitor) ?? {};
  if (heardAtMs === null) return endedAtMs ?? state.startedAtMs;
  return heardAtMs + heartbeatIntervalMs(state, heartbeat);
}

/** Whether the monitor runs, but refuses a link. It may be under a later group state, which it cannot send. */
export function isRefusing({ now, peers }: State, monitor: MonitorId | null): boolean {
  const refusedAtMs = monitor === null ? null : (peers.get(monitor)?.refusedAtMs ?? null);
  return refusedAtMs !== null && now - refusedAtMs < REFUSAL_MS;
}

/** Several attempts to link. */
const REFUSAL_MS = 5000;

/** Whether the monitor is this one, or is heard now. */
export function isPresent(state: State, monitor: MonitorId): boolean {
  if (monitor === state.config.self) return true;
  const peer = state.peers.get(monitor);
  return peer !== undefined && isLive(state, peer);
}
