// Decides which monitors to stay connected to and which servers to probe.

import type { MonitorId, ServerId } from '../model/ids.js';
import { isMember, ownRemoval, serversOf, votersOf } from '../kernel/index.js';
import { spacingMs } from '../state/liveness.js';
import { emit, emitEvent, Peer, type State } from '../state/state.js';
import { isDue, startTimer } from '../state/timers.js';
import { missedAtMs } from '../members/presence.js';

/** How long to stay connected to a joining member. Longer than the request may take. */
const JOIN_TIMEOUT_MS = 15_000;

const MAX_JOINING = 8;

/**
 * Keeps links to the monitors that the group state names, to those that are to be added, and to removed hosts, which
 * must learn that they were removed. Forgets servers that are no longer watched.
 */
export function reconcileConnections(state: State): void {
  const { connections, record, joining } = state;
  for (const [joiner, untilMs] of joining) {
    if (!isMember(state, joiner) && !isDue(state, 'join', untilMs)) continue;
    joining.delete(joiner);
    connections.isStale = true;
  }
  forgetServers(state);
  maybeContactVoters(state);
  if (connections.groupState === record.groupState && !connections.isStale) return;
  Object.assign(connections, { groupState: record.groupState, isStale: false });
  reconcileLinks(state, wantedPeers(state));
}

export function onLinked(state: State, monitor: MonitorId): void {
  if (!isMember(state, monitor) && !state.peers.has(monitor)) return;
  const linked = { isLinked: true, hasClosed: false, refusedAtMs: null, linkChangedAtMs: state.now, sentVersion: null };
  state.peers.set(monitor, Object.assign(state.peers.get(monitor) ?? new Peer(), linked));
  state.isHeartbeatDue = true;
}

export function onRefused(state: State, monitor: MonitorId): void {
  const peer = state.peers.get(monitor);
  if (peer?.isLinked === false) peer.refusedAtMs = state.now;
}

/** A closed link is the earliest sign that a monitor has exited. If it was the leader, stop waiting for it. */
export function onUnlinked(state: State, monitor: MonitorId, isClosed: boolean): void {
  const peer = state.peers.get(monitor);
  if (peer === undefined) return;
  const { heartbeat, durableEpoch, isFormer } = peer;
  const times = { linkChangedAtMs: state.now, missedAtMs: Math.min(state.now, missedAtMs(state, monitor)) };
  state.peers.set(
    monitor,
    Object.assign(new Peer(), { heartbeat, durableEpoch, isFormer, hasClosed: isClosed }, times),
  );
  emitEvent(state, { kind: 'monitorDisconnected', monitor });
  const isLeader = (peer.heartbeat?.leads ?? null) !== null || state.record.votedFor === monitor;
  if (isLeader) state.standDownUntilMs = Math.min(state.standDownUntilMs, state.now);
}

/** Connects to a monitor that is being added. */
export function admit(state: State, joiner: MonitorId): void {
  if (isMember(state, joiner) || joiner === state.config.self) return;
  if (!state.joining.has(joiner) && state.joining.size >= MAX_JOINING) return;
  state.joining.set(joiner, state.now + JOIN_TIMEOUT_MS);
  state.connections.isStale = true;
}

/** Interval between attempts to contact a disconnected voter. */
const CONTACT_INTERVAL_MS = 3000;

/**
 * A voter that lost its state may learn an old group state from a removed host. If that makes it the only voter, it
 * contacts nobody, so hosts that were added since must contact it (ADR 0068).
 */
function maybeContactVoters(state: State): void {
  const { connections, record, now, peers, config } = state;
  if (record.groupState === null || record.groupState.former.length === 0 || !isMember(state, config.self)) return;
  const absent = votersOf(state).filter((voter) => peers.get(voter)?.isLinked === false);
  const intervalMs = Math.max(CONTACT_INTERVAL_MS, spacingMs(state.liveness));
  if (absent.length === 0 || !isDue(state, 'contact', connections.contactedAtMs + intervalMs)) return;
  connections.contactedAtMs = now;
  startTimer(state, 'contact', now + intervalMs);
  for (const peer of absent) emit(state, { kind: 'contact', peer });
}

/** A sole remaining voter accepts a link from an unknown monitor, which may have a newer group state. */
export function onContacted(state: State, peer: MonitorId): void {
  const { groupState } = state.record;
  if (groupState === null || groupState.former.length === 0) return;
  if (votersOf(state).every((voter) => voter === state.config.self)) admit(state, peer);
}

/** Every server that this monitor probes: the group's, those to be added, and its own after its removal. */
export function watchedServers(state: State): readonly ServerId[] {
  const servers = serversOf(state);
  const own = ownRemoval(state)?.server ?? null;
  if (state.requests.size === 0 && own === null) return servers;
  const added = [...state.requests.values()].map(({ change }) => (change.kind === 'add' ? change.server : null));
  return [...new Set([...servers, ...added, own])].filter((server) => server !== null);
}

/**
 * The monitors to connect to, and whether each is a former member. Configured peers count only until this monitor has a
 * group state that includes it.
 */
function wantedPeers(state: State): Map<MonitorId, boolean> {
  const { groupState } = state.record;
  const { self, voters } = state.config;
  const former = (groupState?.former ?? []).flatMap(({ monitor }) => (monitor === null ? [] : [monitor]));
  const configured =
    groupState === null || !isMember(state, self) ? voters.filter((each) => !former.includes(each)) : [];
  const wanted = new Map<MonitorId, boolean>(former.map((monitor) => [monitor, true]));
  for (const monitor of [...configured, ...state.joining.keys(), ...votersOf(state)]) wanted.set(monitor, false);
  wanted.delete(self);
  return wanted;
}

function reconcileLinks(state: State, wanted: ReadonlyMap<MonitorId, boolean>): void {
  const { peers } = state;
  for (const [peer, isFormer] of wanted) {
    if (peers.get(peer)?.isFormer !== isFormer) emit(state, { kind: 'link', peer, isFormer });
    peers.set(peer, Object.assign(peers.get(peer) ?? new Peer(), { isFormer }));
  }
  for (const peer of peers.keys()) if (!wanted.has(peer) && peers.delete(peer)) emit(state, { kind: 'unlink', peer });
}

function forgetServers(state: State): void {
  const watched = watchedServers(state);
  if (state.serverHealth.size <= watched.length) return;
  for (const server of state.serverHealth.keys()) {
    if (watched.includes(server)) continue;
    state.serverHealth.delete(server);
    state.corrections.delete(server);
    emit(state, { kind: 'detach', server });
  }
}
