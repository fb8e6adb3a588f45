import { isNeverPromoted } from '../model/config.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import {
  hasQuorum,
  isLive,
  isPresent,
  localMonitorOf,
  needed,
  quorumOf,
  serversOf,
  votersOf,
} from '../members/members.js';
import { notesOf } from './notes.js';
import { leadsEpoch } from '../consensus/heartbeat.js';
import { isServerOdown, viewsOf } from '../detection/verdict.js';
import { heldMs, promiseLeft } from '../lease/lease.js';
import type { GroupSnapshot, LeaseSnapshot, MonitorSnapshot, ServerSnapshot } from './snapshot.js';
import { lagBehind } from '../model/position.js';
import type { Position } from '../model/report.js';
import type { State } from '../state/state.js';
import { statusOf } from './status.js';
import { writeStop } from '../fencing/write-stop.js';
import { healthOf, viewOf } from '../state/server-health.js';

/** The whole of what this monitor knows, as plain data. */
export function snapshot(state: State): GroupSnapshot {
  const { groupState, promised } = state.record;
  return {
    group: state.config.group,
    self: state.config.self,
    epoch: groupState?.epoch ?? promised,
    version: groupState?.version ?? 0,
    phase: groupState?.phase ?? 'unsettled',
    master: groupState?.master ?? null,
    clientMaster: state.unreportedSwitch?.from ?? groupState?.master ?? null,
    target: groupState?.target ?? null,
    order: serversOf(state),
    sinceUnixMs: groupState?.sinceUnixMs ?? null,
    quorum: quorumOf(state),
    majority: needed(state),
    hasQuorum: hasQuorum(state),
    servers: serversOf(state).map((server) => serverSnapshot(state, server)),
    monitors: votersOf(state)
      .toSorted()
      .map((voter) => monitorSnapshot(state, voter)),
    former: groupState?.former ?? [],
    nextVoters: groupState?.next?.voters ?? null,
    leadership: state.leadership.state,
    leader: leaderOf(state),
    lease: leaseSnapshot(state),
    virtualAddress: state.config.hasVirtualAddress ? state.virtualAddress.state : null,
    writeStop: writeStop(state),
    notes: notesOf(state),
  };
}

function serverSnapshot(state: State, server: ServerId): ServerSnapshot {
  const { groupState } = state.record;
  const health = healthOf(state, server);
  const views = viewsOf(state, server).toSorted((a, b) => (a.monitor < b.monitor ? -1 : 1));
  const own = viewOf(state, health);
  return {
    server,
    role: groupState === null ? null : server === groupState.master ? 'master' : 'replica',
    status: statusOf(state, server),
    localMonitor: localMonitorOf(state, server),
    priority: own.priority,
    position: own.position,
    lagBytes: lagOf(state, server, own.position),
    isLinked: own.isLinked,
    isSdown: health.isDown,
    isOdown: isServerOdown(state, server),
    sdownForMs: health.downSinceMs === null ? null : state.now - health.downSinceMs,
    answeredAgoMs: own.answeredAgoMs,
    instance: health.report?.instance ?? null,
    details: isNeverPromoted(state.config, server)
      ? { ...health.report?.details, promotion: 'never' }
      : health.report?.details,
    views,
  };
}

function leaseSnapshot(state: State): LeaseSnapshot {
  const { groupState } = state.record;
  const localMonitor = groupState === null ? null : localMonitorOf(state, groupState.master);
  const own = { monitor: state.config.self, promise: promiseLeft(state), held: heldMs(state) };
  const others = [...state.peers].map(([monitor, peer]) => ({
    monitor,
    promise: isLive(state, peer) ? (peer.heartbeat?.promise ?? null) : null,
    held: isLive(state, peer) ? (peer.heartbeat?.heldMs ?? null) : null,
  }));
  const all = [own, ...others].toSorted((a, b) => (a.monitor < b.monitor ? -1 : 1));
  return {
    isOn: state.config.lease !== null && localMonitor !== null,
    localMonitor,
    heldMs: all.find(({ monitor }) => monitor === localMonitor)?.held ?? null,
    promises: all.flatMap(({ monitor, promise }) => (promise === null ? [] : [{ monitor, ...promise }])),
  };
}

function lagOf(state: State, server: ServerId, position: Position | null): number | null {
  const { groupState } = state.record;
  if (groupState === null || server === groupState.master || position === null) return null;
  const held = healthOf(state, groupState.master).report?.position ?? null;
  return held === null ? null : lagBehind(held, position);
}

function monitorSnapshot(state: State, monitor: MonitorId): MonitorSnapshot {
  const isSelf = monitor === state.config.self;
  const peer = state.peers.get(monitor);
  const heardAtMs = peer?.heardAtMs ?? null;
  return {
    monitor,
    isSelf,
    isLive: isPresent(state, monitor),
    heardAgoMs: isSelf || heardAtMs === null ? null : state.now - heardAtMs,
    promised: isSelf ? state.record.promised : (peer?.heartbeat?.promised ?? null),
    votedFor: isSelf ? state.record.votedFor : null,
    muted: isSelf ? state.muted : (peer?.heartbeat?.muted ?? null),
  };
}

function leaderOf(state: State): MonitorId | null {
  if (leadsEpoch(state) !== null) return state.config.self;
  let leader: MonitorId | null = null;
  let highest = -1;
  for (const [monitor, peer] of state.peers) {
    const leads = isLive(state, peer) ? (peer.heartbeat?.leads ?? -1) : -1;
    if (leads > highest) {
      highest = leads;
      leader = monitor;
    }
  }
  return leader;
}
