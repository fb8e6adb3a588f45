// A monitor's complete state for one group, what it knows of each server, and the primitives that emit effects.

import { periodsOf, type CoreConfig, type LeaseLength, type Periods } from '../model/config.js';
import type { Effect } from '../model/effect.js';
import type { EventData } from '../model/event.js';
import type { DurableRecord, Membership, Version } from '../model/group-state.js';
import type { Epoch, MonitorId, ServerId } from '../model/ids.js';
import type { ActionReply, Heartbeat, Message, SaveProgress, View, VoteRequest } from '../model/message.js';
import type { Position } from '../model/position.js';
import type { Random } from '../model/random.js';
import type { Activity, ServerReport } from '../model/report.js';
import type { Change } from '../model/request.js';
import { firstNumber, send, type KernelView, type StandingView } from '../kernel/index.js';
import { ServerHealth } from './health.js';
import type { Delegated, Leadership } from './leadership.js';
import type { Liveness } from './liveness.js';
import { Guard, Tenure, VirtualAddressHold } from './master.js';
import { NEVER, type Clock } from './timers.js';

/** Data without methods, so it can be copied and compared. The part that the kernel owns is read-only. */
export interface State extends Omit<KernelView, keyof PolicyState>, PolicyState {}

/** The part that the policy owns. Times are monotonic ms. */
export class PolicyState {
  config: CoreConfig;
  periods: Periods;
  /** When this run started or, if later, received its first group state. */
  groupStateSinceMs: number;
  /** Converts `now` to Unix time in ms, for display. Changes when the host's clock is set. */
  unixOffsetMs: number;
  /** Shared by all groups of this monitor. */
  readonly liveness: Liveness;
  readonly timers: Clock['timers'] = new Map();
  readonly sleep = new Sleep();
  readonly pace = new Pace();
  readonly leaseLength = new LeaseLengthState();
  guard = new Guard();
  /** Whether this monitor is about to stop. */
  isStopping = false;
  /**
   * Fencing tokens. `spent`: the latest group state that may be older than this run; null until known. `last`: 0 at
   * first.
   */
  readonly tokens: { spent: Version | null; last: number } = { spent: null, last: 0 };
  /** The virtual addresses on this host. */
  virtualAddress = new VirtualAddressHold();
  /**
   * The monitor that last showed a different group state of the same version, and when; null if there was none. One of
   * the two group states was never agreed.
   */
  disputed: { readonly by: MonitorId; readonly atMs: number } | null = null;
  /** When to try the disk again while muted; null otherwise. */
  nextPersistAtMs: number | null = null;
  readonly serverHealth = new Map<ServerId, ServerHealth>();
  readonly peers = new Map<MonitorId, Peer>();
  leadership: Leadership = { state: 'idle' };
  /** This monitor defers to another candidate until then. */
  standDownUntilMs = NEVER;
  /** A new master that is not announced to clients until it accepts writes, or null. */
  unreportedSwitch: UnreportedSwitch | null = null;
  /** Whether the quorum considers the master down. */
  isOdown = false;
  /** When that was reported; null if the master has been reported as up since. */
  odownReportedAtMs: number | null = null;
  isDrained = false;
  /** An upper bound on the start of the pause. */
  pauseBeganMs: number;
  readonly lasting = new Lasting();
  nextHeartbeatAtMs = NEVER;
  /** Since when news that is not urgent has waited for a heartbeat; null if there is none. */
  newsSinceMs: number | null = null;
  highWaterMarkSavedAtMs: number;
  /** Whether the high-water mark has risen since then. */
  isHighWaterMarkUnsaved = false;
  /** The merged high-water marks of this monitor's voters, from its election until the promotion; otherwise null. */
  votedHighWaterMark: { readonly highWaterMark: Position | null } | null = null;
  /**
   * When this monitor learned of the current master; the start of this run if that master was in its group state
   * already.
   */
  tenureSinceMs: number;
  tenure = new Tenure();
  /**
   * Since when the local master waits for a raised number of replicas, and its position shortly afterwards; null if it
   * does not. Reset by every new group state.
   */
  enforcement: { readonly sinceMs: number; readonly mark: Position | null } | null = null;
  /** Why the local server could not be unfenced for a long time, and when that was last tried; null if it could. */
  lastingUnfenceFailure: { readonly reason: string; readonly atMs: number } | null = null;
  /** Monitors that are being added, and until when to stay connected to each. */
  readonly joining = new Map<MonitorId, number>();
  /** Vote requests that are deferred until a promise expires. */
  readonly deferredVoteRequests = new Map<MonitorId, VoteRequest>();
  readonly connections = new Connections();
  /** In the order of their arrival. */
  readonly requests = new Map<string, PendingRequest>();
  /** The reset that an operator has confirmed here, and that waits for the end of all leases; null if there is none. */
  reset: { readonly lost: readonly MonitorId[]; readonly sinceMs: number } | null = null;
  readonly corrections = new Map<ServerId, Correction>();
  /** The number of this monitor's latest `actionRequest`. */
  actionSeq = 0;
  delegated: Delegated | null = null;
  /** The latest `actionRequest` that this monitor has accepted, with its reply; that is null while the action runs. */
  accepted: { readonly epoch: Epoch; readonly seq: number; reply: ActionReply | null } | null = null;
  /** Its latest refusal of one. A retransmission gets it too, because the leader may have moved on. */
  refused: ActionReply | null = null;
  /** Diverged writes that this monitor is saving, or failed to save. */
  readonly divergences = new Map<ServerId, Divergence>();
  readonly random: Random;

  constructor(config: CoreConfig, { now, seed, record }: Start, liveness: Liveness) {
    this.config = config;
    this.periods = periodsOf(config);
    this.liveness = liveness;
    this.unixOffsetMs = config.unixOffsetMs;
    this.groupStateSinceMs = this.tenureSinceMs = this.highWaterMarkSavedAtMs = this.connections.contactedAtMs = now;
    this.pauseBeganMs = now - (record?.pausedMs ?? 0);
    this.random = { word: seed | 0 };
    this.sleep.slot = liveness.groups.size;
    this.pace.seq = firstNumber(now + config.unixOffsetMs);
  }
}

export interface Start {
  /** Any integer. The same seed and inputs produce the same effects. */
  readonly seed: number;
  readonly now: number;
  /** The state that the previous run persisted; null at the first start. */
  readonly record: DurableRecord | null;
  /** What the monitor's groups share. The group can sleep only if that is stepped too. Default: one of its own. */
  readonly liveness?: Liveness;
}

/** Measurements of latency, and the backoff. Disks and network are assumed to be fast until measured. */
class Pace {
  /** The sequence number of the last heartbeat. No earlier run has used it, so a late reply cannot match. */
  seq = 0;
  /** Since when a write has made no progress; the time of the latest step while the disk is idle. */
  writingSinceMs = 0;
  /** How long the disk needed for the latest record, and when that was written. */
  diskMs = 0;
  writtenAtMs = 0;
  /** A moment within the latest suspension of this process. */
  suspendedAtMs = NEVER;
  /** When the scheduling delay became excessive; null if it is not. */
  lateSinceMs: number | null = null;
  /** Consecutive failed attempts to lead, the time of the last, and the end of the backoff. */
  failures = 0;
  failedAtMs = 0;
  backoffUntilMs = 0;
}

/** How far the group is on its way to sleep. */
class Sleep {
  /** `quiet`: nothing is happening here, but the voters have not all confirmed that yet. */
  phase: 'awake' | 'quiet' | 'asleep' = 'awake';
  /** What the heartbeats have said since the one with the number `sinceSeq`; null while awake. */
  summary: string | null = null;
  sinceSeq = 0;
  /** The other voters that were present at the last full step. */
  present: readonly MonitorId[] = [];
  /** When a timeout needs a full step. */
  untilMs = NEVER;
  /** The next round of probes while asleep; otherwise when probes were last put off, by sleep or by waiting. */
  roundAtMs = NEVER;
  /** The number of the report interval in which reports were last requested. */
  reportInterval = NEVER;
  /** Distinguishes the groups of a monitor, so that their rounds can be spread evenly. */
  slot = 0;
}

/** How the length of the lease is being changed. The rules are in lease/lease.ts and reconfigure.ts. */
class LeaseLengthState {
  /** The previous setting, while the configured length has been raised but is not granted yet; otherwise null. */
  shorter: LeaseLength | null = null;
  /** Whether the lease must outlast a restart of this monitor. */
  isRestarting = false;
}

/** The monitors that this one wants links to, and the group state from which they were chosen. */
class Connections {
  groupState: DurableRecord['groupState'] = null;
  isStale = true;
  /** When it last tried to contact disconnected voters. */
  contactedAtMs = NEVER;
}

/** What this monitor knows of another one. */
export class Peer {
  /** Whether its link was requested as that of a former member; null until one is requested. */
  isFormer: boolean | null = null;
  isLinked = false;
  /** Whether the last link ended because the peer's process exited. */
  hasClosed = false;
  /** When a link was last refused although the peer runs; null if that has not happened since the last link. */
  refusedAtMs: number | null = null;
  /**
   * When the current link started or came back after a silence, or the last one ended; null if there was none in this
   * run.
   */
  linkChangedAtMs: number | null = null;
  /** When its last heartbeat came, or the link last repeated it; null if none came on this link. */
  heardAtMs: number | null = null;
  /** When its next heartbeat was due or its process exited, if its last link has ended; otherwise null. */
  missedAtMs: number | null = null;
  heartbeat: Heartbeat | null = null;
  /** What its last heartbeat said while it was not a member; null if there was none on this link. */
  outsider: Outsider | null = null;
  /** When `heartbeat` itself came. The times in it count from then. */
  heartbeatAtMs: number | null = null;
  /** Null if the link has never repeated that heartbeat. */
  standing: StandingView | null = null;
  /** The epoch in the peer's last heartbeat, even if implausible. */
  claimed: Epoch | null = null;
  /** Whether it has sent an implausible epoch since its last valid heartbeat. */
  isIgnored = false;
  /** The highest promised epoch that the peer ever reported to be on its disk. */
  durableEpoch = 0 as Epoch;
  /** When it first said that the process of the server on its host is gone; null if it does not say so. */
  goneAtMs: number | null = null;
  /** The version of the group state that was last pushed to it. */
  sentVersion: Version | null = null;
}

export type Outsider = Pick<Heartbeat, 'version' | 'muted'>;

/** An operator's request that was accepted here and is not answered yet. */
export interface PendingRequest {
  readonly change: Change;
  /** The monitor that forwarded the request; null if the operator asked here. */
  readonly from: MonitorId | null;
  /** The monitor that the request was forwarded to; null while it is executed here. */
  readonly to: MonitorId | null;
  readonly sinceMs: number;
  /** The members when it arrived, against which it was validated. */
  readonly members: Membership;
  /** Extended if the disks or the network turn out to be slow. */
  deadlineMs: number;
  /**
   * The request is evaluated by probes after this moment, which may be in the future; null once it is being executed.
   */
  evaluateAfterMs: number | null;
  /** For a removal from a synchronous group: the master's position, which the other replicas must reach first. */
  mark?: Position | null;
}

/** Whether the request is being executed here, by the task that is in progress. */
export function isUnderway(request: PendingRequest): boolean {
  return request.to === null && request.evaluateAfterMs === null;
}

/** What `show/announcements.ts` saw at its last check. */
class Lasting {
  checkedAtMs = NEVER;
  /** Since when the master refuses writes, and whether that was reported; null while it takes them. */
  refusal: { readonly server: ServerId; readonly sinceMs: number; isReported: boolean } | null = null;
  isPaused = false;
}

interface UnreportedSwitch {
  /** The master that clients know. */
  readonly from: ServerId;
  readonly sinceMs: number;
  /** The group state that named the new master. There may be later group states when clients are told. */
  readonly version: Version;
}

/** A server that differs from the group state, and what was done about it. */
export interface Correction {
  readonly sinceMs: number;
  /** This monitor's last heartbeat before that. */
  readonly afterSeq: number;
  /** When the server was last told to follow; null if not yet. */
  followSentAtMs: number | null;
}

/** Adds an effect. Effects start in the order in which they are emitted. */
export function emit(state: State, effect: Exclude<Effect, { readonly kind: 'persist' | 'fence' | 'unfence' }>): void {
  state.effects.push(effect);
}

/** Sends to every linked peer. */
export function sendAll(state: State, message: Message): void {
  for (const [to, peer] of state.peers) if (peer.isLinked) send(state, to, message);
}

/**
 * For news that no peer waits for during a change of master, such as a vote that is still being written. It may then
 * share a later heartbeat. At any other time it is sent at the end of this step.
 */
export function sendHeartbeatSoon(state: State): void {
  state.newsSinceMs ??= state.now;
}

/**
 * Emits an event to people, clients and metrics. It belongs to the current group state, unless another version is
 * given.
 */
export function emitEvent(state: State, data: EventData, given: Version | null = state.record.groupState): void {
  const { groupState } = state.record;
  const version = given === null ? null : { epoch: given.epoch, version: given.version };
  const event = { atUnixMs: unixMs(state), version, master: groupState?.master ?? null, ...data };
  emit(state, { kind: 'event', event });
}

/** The current Unix time in ms, for display. */
export function unixMs({ now, unixOffsetMs }: Pick<State, 'now' | 'unixOffsetMs'>): number {
  return Math.round(now + unixOffsetMs);
}

/** Progress in saving a server's diverged writes. */
export interface Divergence {
  /** The server process that holds them: another process may hold something else. */
  readonly instance: string;
  readonly state: 'underway' | 'saved' | 'failed' | 'discarded';
  readonly sinceMs: number;
  /** Null if unknown. */
  readonly percent: number | null;
  /** Why saving failed; empty otherwise. */
  readonly reason: string;
}

/** Creates the entry on first use. */
export function healthOf(state: State, server: ServerId): ServerHealth {
  const known = state.serverHealth.get(server);
  if (known !== undefined) return known;
  const health = new ServerHealth(server, state.now);
  state.serverHealth.set(server, health);
  return health;
}

/** The health of the recorded master; null if there is none. */
export function masterHealth(state: State): ServerHealth | null {
  const master = state.record.groupState?.master;
  return master === undefined ? null : healthOf(state, master);
}

/** The master, unless it is being changed; otherwise null. */
export function stableMaster({ record: { groupState } }: State): ServerId | null {
  return groupState?.phase === 'stable' ? (groupState.master ?? null) : null;
}

/** The position in the server's last report; null if it is unknown. */
export function positionOf(state: State, server: ServerId): Position | null {
  return healthOf(state, server).report?.position ?? null;
}

/** The server's last report, if it came at `sinceMs` or later. */
export function reportSince(state: State, server: ServerId, sinceMs: number): ServerReport | null {
  const { report, reportedAtMs } = healthOf(state, server);
  return reportedAtMs !== null && reportedAtMs >= sinceMs ? report : null;
}

/** Probes the servers again within `gapMs`. */
export function hurry(state: State, servers: readonly ServerId[], gapMs: number): void {
  for (const health of servers.map((server) => healthOf(state, server)))
    health.nextProbeAtMs = Math.min(health.nextProbeAtMs, state.now + gapMs);
}

export function viewOf(state: Pick<State, 'now' | 'divergences' | 'guard'>, health: ServerHealth): View {
  const { report, provenLineage } = health;
  const activity = localActivity(state, health);
  // The detector keeps the fault until the next report, but it does not describe a server that is lost.
  const fault = health.isDown && health.unansweredSinceMs !== null ? null : health.fault;
  return {
    server: health.server,
    evidence: health.evidence,
    isDown: health.isDown,
    role: report?.role ?? null,
    follows: report?.upstream?.master ?? null,
    isLinked: report?.upstream?.isLinked === true && !health.isDropped,
    isSyncing: isCopying(report),
    refusal: report?.refusal ?? null,
    priority: report?.priority ?? null,
    position: report?.position ?? null,
    fault: fault?.kind ?? null,
    faultDetail: fault?.detail ?? null,
    answeredAgoMs: health.answeredAtMs === null ? null : Math.max(0, Math.round(state.now - health.answeredAtMs)),
    divergence: saveProgressOf(state, health.server),
    ...(report?.concerns === undefined ? {} : { concerns: report.concerns }),
    ...(report?.safeguards && { safeguards: report.safeguards }),
    ...(provenLineage !== null && provenLineage !== report?.position?.lineage && { formerLineage: provenLineage }),
    ...(report?.isClosed && { isClosed: true }),
    ...(report?.isRestored && { isRestored: true }),
    ...(report?.isUnpromotable && { isUnpromotable: true }),
    ...(isDiscardable(state, health) && { mayDiscard: true }),
    ...(activity !== null && { activity }),
  };
}

/** Whether the diverged writes of the server's current process have been saved, or discarded by an operator. */
export function isDiscardable(state: Pick<State, 'divergences'>, { server, report }: ServerHealth): boolean {
  const known = state.divergences.get(server);
  return (known?.state === 'saved' || known?.state === 'discarded') && known.instance === report?.instance;
}

/** Null for a remote server, and for one that responds. */
export function localActivity({ guard }: Pick<State, 'guard'>, { process }: ServerHealth): Activity | null {
  return process === null ? null : (guard.process ?? process.activity);
}

/** A replica that never had a link to its master counts as copying, even before the copy starts. */
function isCopying(report: ServerReport | null): boolean {
  const upstream = report?.upstream ?? null;
  return upstream !== null && (upstream.isSyncing || (!upstream.isLinked && upstream.downMs === null));
}

function saveProgressOf(state: Pick<State, 'divergences'>, server: ServerId): SaveProgress | null {
  const known = state.divergences.get(server);
  if (known?.state === 'underway') return { kind: 'underway', percent: known.percent };
  return known?.state === 'failed' ? { kind: 'failed', reason: known.reason } : null;
}
