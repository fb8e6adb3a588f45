// The snapshot: one monitor's view of a group at one moment, as read-only plain data.

import { isNeverPromoted } from '../model/config.js';
import type { Acknowledgements, Former, Phase } from '../model/group-state.js';
import type { Epoch, MonitorId, ServerId } from '../model/ids.js';
import type { Heartbeat } from '../model/message.js';
import { lagBehind, type Position } from '../model/position.js';
import type { Details } from '../model/report.js';
import type { MuteCause } from '../model/request.js';
import { abstainsUntilMs, localMonitorOf, serversOf, votersOf } from '../kernel/index.js';
import type { ServerHealth } from '../state/health.js';
import { healthOf, masterHealth, type State } from '../state/state.js';
import { hasQuorum, masterMonitor, needed, quorumOf } from '../members/members.js';
import { heartbeatOf, isPresent } from '../members/presence.js';
import { heldMs, promiseLeft } from '../lease/lease.js';
import { isServerOdown, sortedViews, type SeenView } from '../detection/verdict.js';
import { soleMaster } from '../successor/successor.js';
import { writeStop, type WriteStop } from '../fencing/write-stop.js';
import { leadsEpoch } from '../consensus/heartbeat.js';
import { notesOf, type Note } from './notes.js';
import { statusOf, type Status } from './status.js';

export interface GroupSnapshot {
  readonly group: string;
  readonly self: MonitorId;
  readonly epoch: Epoch;
  readonly version: number;
  /** `unsettled` until a first group state exists. */
  readonly phase: Phase | 'unsettled';
  readonly master: ServerId | null;
  /** Where clients are sent: to the former master until its successor accepts writes. */
  readonly clientMaster: ServerId | null;
  readonly target: ServerId | null;
  readonly order: readonly ServerId[];
  /** Unix time in ms of the last change of master or order; null before the first group state. */
  readonly sinceUnixMs: number | null;
  readonly quorum: number;
  readonly majority: number;
  readonly hasQuorum: boolean;
  /** In the order of the group state. */
  readonly servers: readonly ServerSnapshot[];
  /** In the order of their ids; includes this monitor itself. */
  readonly monitors: readonly MonitorSnapshot[];
  /** Hosts that were removed, the latest last. */
  readonly former: readonly Former[];
  /** The voters after the membership change that is in progress; null if there is none. */
  readonly nextVoters: readonly MonitorId[] | null;
  /** State of this monitor's own part in a failover (a state of sentinel/leader/transitions.ts). */
  readonly leadership: string;
  /** The monitor that leads now, as far as this one knows. */
  readonly leader: MonitorId | null;
  readonly lease: LeaseSnapshot;
  /** Those of the group state; absent if the engine has no synchronous replication. */
  readonly acknowledgements?: Acknowledgements;
  /** Why clients cannot write to the master that responds; null if nothing is known to hinder them. */
  readonly writeStop: WriteStop | null;
  /** The state of the group's virtual addresses on this host; null if the group has none. */
  readonly virtualAddress: 'unknown' | 'claiming' | 'held' | 'releasing' | 'free' | null;
  /** For a watched group that needs several of its servers. `isActiveActive`: all of them work as masters. */
  readonly workers?: { readonly working: number; readonly needed: number; readonly isActiveActive: boolean };
  /** What the operator should know; empty if all is healthy. Monitors that see the same have the same notes. */
  readonly notes: readonly Note[];
}

/** The holder of the lease, and the voters' promises. */
export interface LeaseSnapshot {
  /** False in a watched group, and if the master has no local monitor. */
  readonly isOn: boolean;
  readonly localMonitor: MonitorId | null;
  /** The master may accept writes without an armed watchdog. */
  readonly isDisarmed?: true;
  /** The remaining lease time, as last reported; null without a lease. */
  readonly heldMs: number | null;
  /** How much longer this monitor refuses to vote, as after a restart. Absent in a watched group. */
  readonly abstainsMs?: number;
  /** Active promises and their remaining time in ms, sorted by monitor. */
  readonly promises: readonly ({ readonly monitor: MonitorId } & NonNullable<Heartbeat['promise']>)[];
}

/** One server, as the group sees it. */
export interface ServerSnapshot {
  readonly server: ServerId;
  /** By the group state; null before the first group state. */
  readonly role: 'master' | 'replica' | null;
  /** Agreed among the monitors. */
  readonly status: Status;
  /** The monitor that shares the host with it; null if there is none or it is not unique. */
  readonly localMonitor: MonitorId | null;
  readonly priority: number | null;
  readonly position: Position | null;
  /** Bytes behind the master; null if unknown or on the master. */
  readonly lagBytes: number | null;
  readonly isLinked: boolean;
  /** By the master's last report, its commits count this replica's acknowledgements. */
  readonly isSynchronous?: true;
  /** Whether this monitor considers the server down, and whether the quorum does. */
  readonly isSdown: boolean;
  readonly isOdown: boolean;
  readonly sdownForMs: number | null;
  readonly answeredAgoMs: number | null;
  readonly instance: string | null;
  /** Engine-specific facts; absent if there are none. */
  readonly details?: Details | undefined;
  /** A replica that clients are not to be told about. */
  readonly isUnannounced?: boolean;
  /** In an active-active group: Unix time in ms at which this monitor saw it fail or come back. */
  readonly sinceUnixMs?: number | undefined;
  /** What each live monitor sees. */
  readonly views: readonly SeenView[];
}

/** One monitor, as this one knows it. */
export interface MonitorSnapshot {
  readonly monitor: MonitorId;
  readonly isSelf: boolean;
  /** Heard from recently, on a link that is up. Always true for this monitor itself. */
  readonly isLive: boolean;
  /** Null for this monitor itself, and for a monitor that was never heard. */
  readonly heardAgoMs: number | null;
  readonly promised: Epoch | null;
  readonly votedFor: MonitorId | null;
  readonly muted: MuteCause | null;
}

export function snapshot(state: State): GroupSnapshot {
  const { groupState, promised } = state.record;
  return {
    group: state.config.group,
    self: state.config.self,
    epoch: groupState?.epoch ?? promised,
    version: groupState?.version ?? 0,
    phase: groupState?.phase ?? 'unsettled',
    master: groupState?.master ?? null,
    clientMaster: clientMasterOf(state),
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
    ...(groupState?.acknowledgements && { acknowledgements: groupState.acknowledgements }),
    virtualAddress: state.config.hasVirtualAddress ? state.virtualAddress.state : null,
    writeStop: writeStop(state),
    notes: [...notesOf(state)],
  };
}

/** The server to which clients are sent. During a takeover, that is the one that the previous supervisor has chosen. */
export function clientMasterOf(state: State): ServerId | null {
  const known = state.unreportedSwitch?.from ?? state.record.groupState?.master;
  return known ?? (state.config.isTakingOver === true ? soleMaster(state) : null);
}

function serverSnapshot(state: State, server: ServerId): ServerSnapshot {
  const { groupState } = state.record;
  const health = healthOf(state, server);
  const barred = isNeverPromoted(state.config, server) && {
    details: { ...health.report?.details, promotion: 'never' },
  };
  return {
    ...probedSnapshot(health, masterHealth(state), state.now),
    ...barred,
    role: groupState === null ? null : server === groupState.master ? 'master' : 'replica',
    status: statusOf(state, server),
    localMonitor: localMonitorOf(state, server),
    isOdown: isServerOdown(state, server),
    views: sortedViews(state, server),
  };
}

/** The part of a server's snapshot that comes from this monitor's own probes, in a led or a watched group. */
export function probedSnapshot(health: ServerHealth, master: ServerHealth | null, now: number) {
  const { server, report, downSinceMs, answeredAtMs } = health;
  const [position, reference] = [report?.position ?? null, health === master ? null : master?.report?.position];
  const { waitsFor = 0, acknowledgers = [] } = master?.report ?? {};
  return {
    server,
    priority: report?.priority ?? null,
    position,
    lagBytes: position && reference ? lagBehind(reference, position) : null,
    isLinked: report?.upstream?.isLinked === true && !health.isDropped,
    ...(waitsFor > 0 && acknowledgers.includes(server) && { isSynchronous: true as const }),
    isSdown: health.isDown,
    sdownForMs: downSinceMs === null ? null : now - downSinceMs,
    answeredAgoMs: answeredAtMs === null ? null : Math.max(0, Math.round(now - answeredAtMs)),
    instance: report?.instance ?? null,
    ...(report?.isUnannounced && { isUnannounced: true }),
    ...(report?.details && { details: report.details }),
  };
}

function leaseSnapshot(state: State): LeaseSnapshot {
  const { groupState } = state.record;
  const localMonitor = masterMonitor(state);
  const own = { promise: promiseLeft(state), heldMs: heldMs(state) };
  const wordOf = (monitor: MonitorId | null) => (monitor === state.config.self ? own : heartbeatOf(state, monitor));
  const voters = votersOf(state).toSorted();
  const promises = voters.map((monitor) => ({ monitor, promise: wordOf(monitor)?.promise }));
  return {
    isOn: localMonitor !== null,
    localMonitor,
    ...(groupState?.isDisarmed && { isDisarmed: true }),
    heldMs: wordOf(localMonitor)?.heldMs ?? null,
    abstainsMs: Math.max(0, Math.ceil(abstainsUntilMs(state) - state.now)),
    promises: promises.flatMap(({ monitor, promise }) => (promise ? { monitor, ...promise } : [])),
  };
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
  const epochOf = (monitor: MonitorId): number => heartbeatOf(state, monitor)?.leads ?? -1;
  const leaders = [...state.peers.keys()].filter((monitor) => epochOf(monitor) >= 0);
  return leaders.toSorted((a, b) => epochOf(b) - epochOf(a))[0] ?? null;
}
