// An in-memory server that models enough of Redis to be supervised: roles, replication, fencing and failures.

import {
  serverId,
  type ActionResult,
  type Effect,
  type FullSyncRule,
  type Position,
  type ProbeResult,
  type ProcessReport,
  type ServerId,
  type ServerReport,
  type WriteRefusal,
} from '../../../sentinel/index.js';
import { continues, positionOf, type Segments, type Stream } from './lineage.js';

/** The duration of a full sync, during which a replica serves its old data. */
const FULL_SYNC_MS = 300;

/** How long a replica takes to reconnect after its master restarts. */
const RECONNECT_MS = 500;

/** The longest that a command waits in the queue. A caller would have closed its connection by then. */
const MAX_QUEUE_MS = 1000;

/** What a host shows where no server was ever started. */
export const NO_PROCESS = { activity: 'unknown', isDurable: false } as const;

export class ModelServer {
  readonly id: ServerId;
  /** The last octet of its host's address. */
  readonly n: number;
  isUp = true;
  /** The process is paused. Requests from clients and monitors wait in the backlogs. */
  isHung = false;
  /** Its monitor has paused it, and only that monitor lets it continue. */
  isSuspended = false;
  /** Its monitor's packet filter drops the traffic of all other clients. This outlasts a restart of the server. */
  isBlocked = false;
  /** The gate has not opened its port since it started, so only its local monitor reaches it. */
  isClosed = false;
  clientBacklog: (() => void)[] = [];
  backlog: (() => void)[] = [];
  /** Repeats the probes in the backlog, as their monitors do when the process exits and its connections are reset. */
  retries: (() => void)[] = [];
  role: 'master' | 'replica' = 'replica';
  master: ServerId | null = null;
  hasSynced = true;
  priority = 100;
  /** Applies while it is a master; null for no rule. */
  replicaRule: ReplicaRule | null = null;
  isFenced = false;
  fault: ProbeResult | null = null;
  /** Why it refuses writes on its own, such as a full disk or full memory. */
  refusal: WriteRefusal | null = null;
  memory: ServerReport['memory'];
  /** How many bytes this replica stays behind its master. */
  lagBytes = 0;
  /** The delay of its replication stream. */
  streamMs = 0;
  /**
   * Whether it reports its ancestor after a restart. Redis does from an RDB snapshot, but not from an append-only file.
   */
  reportsAncestor = true;
  /** It is configured to refuse writes after starting, until it is unfenced. */
  startsFenced = false;
  /** How its monitor opens a new process; null if that starts open. */
  gate: Gate | null = null;
  /** Whether it serves full syncs; null if it cannot withhold them. It withholds them whenever its role or process changes. */
  servesFullSync: boolean | null = null;
  /** It is a replica whose master withholds the full sync that it needs. */
  isAwaitingFullSync = false;
  /** While it saves before its exit: the offset of its previous snapshot, to which a kill would take it back. */
  snapshotOffset: number | null = null;
  /** Called just before a full sync replaces its data, or a monitor kills it. */
  onDestroy: ((by: 'a full sync' | 'a kill') => void) | null = null;
  /** How long each command takes. */
  slowMs = 0;
  /** How long it takes to copy the data of a master. */
  fullSyncMs = FULL_SYNC_MS;
  failsToPromote = false;
  failsToHold = false;
  /** The replicas whose acknowledgements count while it is a master; null if replication is asynchronous. */
  acknowledgers: readonly ServerId[] | null = null;
  /** How many of them a commit waits for. It persists across restarts. */
  waitsFor = 0;
  /** The number that its agent is about to apply, and when; null if there is none. */
  nextWaitsFor: { readonly count: number; readonly atMs: number } | null = null;
  /** Whether it is a master with enough of those replicas connected. */
  isSyncAssured = false;
  /** It stays disconnected from its master, even across restarts, until it is told to follow. */
  isDetached = false;
  /** The epoch of the failover for which this process was detached, if any. */
  detachedInEpoch: number | null = null;
  /** When the watchdog blocks all traffic except its local monitor's; infinite while the watchdog is disarmed. */
  passesUntilMs = Number.POSITIVE_INFINITY;
  /** When the guard process stops it; infinite while that watchdog is disarmed. */
  guardedUntilMs = Number.POSITIVE_INFINITY;
  now = 0;
  /** When its process started. */
  startedAtMs = 0;
  #lineages: Segments = [{ lineage: 'h0', fromOffset: 0 }];
  #position: Position = positionOf(this.#lineages, 0);
  #heldUntilMs = 0;
  #linkLostAtMs: number | null = null;
  /** Whether this process has ever been connected to its master. If not, it cannot report how long the link is down. */
  #hasLinked = true;
  #copyDoneAtMs: number | null = null;
  #upstreamInstance: string | null = null;
  #reconnectAtMs = 0;
  #busyUntilMs = 0;
  #starts = 1;
  #promotions = 0;
  #instance: string;
  /** When each replica last responded. */
  readonly #heardAtMs = new Map<ServerId, number>();
  /** The replicas that get one full sync, although it withholds them from all others. */
  #pastBarrier = new Set<ServerId>();
  #replayed: { readonly kept: Stream; readonly lineage: string } | null = null;
  #latest = new RecentWrites();

  constructor(n: number, port = 6379) {
    this.n = n;
    this.id = serverId(`10.0.0.${n}:${port}`);
    this.#instance = `${this.id}#1`;
  }

  get instance(): string {
    return this.#instance;
  }

  get position(): Position {
    return this.#position;
  }

  get lineages(): Segments {
    return this.#lineages;
  }

  get isHeld(): boolean {
    return this.now < this.#heldUntilMs;
  }

  /** Whether a client's write would be acknowledged at this moment. */
  get isWritable(): boolean {
    const isAnswering = this.isUp && !this.isHung && this.fault === null && !this.isFilteredAt(this.now);
    const isRefusing = this.isFenced || this.isHeld || this.refusal !== null;
    return this.role === 'master' && isAnswering && !isRefusing && !this.hasTooFewReplicas;
  }

  /** Whether a block, the gate or the watchdog drops the traffic of its clients and replicas. */
  isFilteredAt(nowMs: number): boolean {
    return this.isBlocked || (this.isClosed && this.isUp) || nowMs >= this.passesUntilMs;
  }

  /** Whether its replica rule forbids writes. */
  get hasTooFewReplicas(): boolean {
    return this.replicaRule !== null && !hasEnoughReplicas(this.replicaRule, this.#heardAtMs.values(), this.now);
  }

  /** Whether it is a replica that is receiving its master's stream. */
  get isLinked(): boolean {
    return this.#linkLostAtMs === null && this.#copyDoneAtMs === null;
  }

  /** Queues a command that arrives at `atMs`, and returns when it completes. Commands run one at a time. */
  enqueue(atMs: number): number {
    this.#busyUntilMs = Math.min(Math.max(atMs, this.#busyUntilMs), atMs + MAX_QUEUE_MS) + this.slowMs;
    return this.#busyUntilMs;
  }

  get stream(): Stream {
    return { lineages: this.#lineages, offset: this.#position.offset };
  }

  write(bytes: number): void {
    const { offset } = this.#position;
    this.#latest.note(this.now, offset);
    this.#position = { ...this.#position, offset: offset + bytes };
  }

  /** Resumes a hung process, which first works through the backlogs of clients and monitors. */
  wake(): void {
    if (this.isSuspended) return;
    this.isHung = false;
    this.retries = [];
    for (const run of [...this.clientBacklog.splice(0), ...this.backlog.splice(0)]) run();
  }

  /** A monitor's SIGSTOP. */
  suspend(): void {
    this.isHung = true;
    this.isSuspended = true;
  }

  /** SIGCONT. In this model, whatever else the process was busy with has ended meanwhile. */
  unsuspend(): void {
    if (!this.isSuspended) return;
    this.isSuspended = false;
    this.wake();
  }

  /** What its host shows of the process. */
  inspect(): Omit<ProcessReport, 'isBlockable'> {
    if (this.isSuspended) return { activity: 'unknown', isDurable: false, isStopped: true };
    const work = this.snapshotOffset === null ? 'slow-command' : 'shutting-down';
    return { activity: this.isHung ? work : 'unknown', isDurable: false };
  }

  restart(as: 'before' | 'master' | 'empty' = 'before'): void {
    this.isUp = true;
    this.isHung = false;
    this.isSuspended = false;
    this.backlog = [];
    this.retries = [];
    this.clientBacklog = [];
    this.#busyUntilMs = 0;
    this.#heldUntilMs = 0;
    this.isFenced = this.startsFenced;
    this.isClosed = this.gate !== null;
    this.servesFullSync &&= false;
    this.#pastBarrier.clear();
    if (this.snapshotOffset !== null) this.revertTo(this.snapshotOffset);
    this.snapshotOffset = null;
    this.#starts += 1;
    this.startedAtMs = this.now;
    this.#instance = `${this.id}#${this.#starts}`;
    this.#hasLinked = false;
    this.detachedInEpoch = null;
    if (as === 'master') this.#becomeMaster();
    if (as === 'empty') this.lose();
    else if (this.role === 'master') this.#beginLineage(`${this.id}/start${this.#starts}`);
    if (this.role === 'master' && !this.reportsAncestor) this.#position = { ...this.#position, ancestors: [] };
  }

  /** Restarts from an append-only file. It keeps its data, but its position no longer shows them. */
  restartFromLog(): void {
    const kept = this.data;
    this.reportsAncestor = false;
    this.restart('empty');
    this.write(1);
    this.#replayed = { kept, lineage: this.#position.lineage };
  }

  /** What it really holds. That differs from `stream` between a restart from its log and the next write or full sync. */
  get data(): Stream {
    const isReplayed = this.#replayed?.lineage === this.#position.lineage && this.#position.offset === 1;
    return (isReplayed ? this.#replayed?.kept : null) ?? this.stream;
  }

  #beginLineage(lineage: string): void {
    const { offset } = this.#position;
    this.#lineages = [...this.#lineages, { lineage, fromOffset: offset }];
    this.#position = positionOf(this.#lineages, offset);
    this.#latest = new RecentWrites();
  }

  /** Reverts to an RDB snapshot taken at `offset`, as after a crash. */
  revertTo(offset: number): void {
    this.#lineages = this.#lineages.filter(({ fromOffset }, index) => index === 0 || fromOffset < offset);
    this.#position = positionOf(this.#lineages, offset);
  }

  /** Deletes all data and starts a new lineage. */
  lose(): void {
    this.#lineages = [{ lineage: `${this.id}/empty${this.#starts}`, fromOffset: 0 }];
    this.#position = positionOf(this.#lineages, 0);
    this.#latest = new RecentWrites();
    this.hasSynced = this.role === 'master';
  }

  /** Becomes a fenced master with other data, as when it loads a backup. */
  replaceData(lineage: string, bytes: number): void {
    this.#becomeMaster();
    this.isFenced = true;
    this.servesFullSync &&= false;
    this.#lineages = [{ lineage, fromOffset: 0 }];
    this.#position = positionOf(this.#lineages, bytes);
    this.#latest = new RecentWrites();
    this.hasSynced = true;
  }

  promote({ isReturn } = { isReturn: false }): ActionResult {
    if (this.failsToPromote) return { isDone: false, reason: 'ERR cannot be promoted' };
    if (this.role === 'replica') {
      this.isFenced = true;
      this.servesFullSync &&= false;
      this.#promotions += 1;
      this.#beginLineage(`${this.id}/${this.#promotions}`);
      this.#becomeMaster();
    } else if (!isReturn) this.isFenced = true;
    return this.#done();
  }

  follow(master: ServerId): ActionResult {
    if (this.role === 'replica' && this.master === master && !this.isDetached) return this.#done();
    this.isDetached = false;
    this.role = 'replica';
    this.master = master;
    this.#linkLostAtMs = this.now;
    this.#copyDoneAtMs = null;
    this.#upstreamInstance = null;
    this.#reconnectAtMs = 0;
    return this.#done();
  }

  /** Applies the rule of a probe as the Redis engine does. `waiting`: the replicas that wait for a full sync. */
  limitFullSyncs(rule: FullSyncRule | undefined, waiting: readonly ServerId[]): void {
    if (this.servesFullSync === null || this.role !== 'master' || this.isFenced) return;
    const { lineage = this.#position.lineage, withheldFrom = [], servedTo = [], needsBarrier = false } = rule ?? {};
    if (lineage !== this.#position.lineage) return;
    const isMember = (id: ServerId): boolean => servedTo.includes(id) || withheldFrom.includes(id);
    const isServed = (id: ServerId): boolean =>
      isMember(id) ? servedTo.includes(id) : Number.isFinite(rule?.unknownWaitMs);
    const mayServe = waiting.length > 0 && waiting.every(isServed);
    this.servesFullSync = withheldFrom.length === 0 || (mayServe && !needsBarrier);
    this.#pastBarrier = new Set(mayServe && needsBarrier ? waiting : []);
  }

  /** A Redis replica without a link serves no copy, so it is made a fenced master first. */
  prepareCopy(): ActionResult {
    const isDetached = this.servesFullSync !== null && this.role === 'replica' && !this.isLinked;
    return isDetached ? this.promote() : this.fence(true);
  }

  /** Copies a stream that extends its own. */
  catchUp({ lineages, offset }: Stream): void {
    this.#lineages = lineages;
    this.#position = positionOf(lineages, offset);
  }

  hold(timeoutMs: number): ActionResult {
    if (this.failsToHold) return { isDone: false, reason: 'ERR unknown command' };
    this.#heldUntilMs = this.now + timeoutMs;
    return this.#done();
  }

  resume(): ActionResult {
    this.#heldUntilMs = 0;
    return this.#done();
  }

  fence(isFenced: boolean): ActionResult {
    this.isFenced = isFenced;
    return this.#done();
  }

  report(replicas: readonly ServerId[]): ProbeResult {
    if (!this.isUp) return { kind: 'refused' };
    if (this.fault !== null) return this.fault;
    const { role, instance, position, priority } = this;
    const isMaster = role === 'master';
    const withinMs = this.replicaRule?.withinMs ?? MAX_STREAM_DELAY_MS;
    const counted = replicas.filter(
      (id) => this.now - (this.#heardAtMs.get(id) ?? Number.NEGATIVE_INFINITY) <= withinMs,
    );
    return {
      kind: 'answered',
      role,
      instance,
      position,
      isFenced: isMaster ? this.isFenced || this.isClosed : null,
      ...(isMaster && this.isClosed && { isClosed: true }),
      refusal: this.refusal ?? (isMaster && !this.isFenced && this.hasTooFewReplicas ? 'few-replicas' : null),
      shortage: null,
      ...(this.memory && { memory: this.memory }),
      hasData: this.#position.offset > 0,
      ...(!this.reportsAncestor && { hasLog: true }),
      priority,
      upstream: isMaster ? null : this.#upstream(),
      replicas: isMaster ? replicas : [],
      ...(isMaster && counted.length > 0 && { countedReplicas: counted }),
      ...(isMaster && this.acknowledgers !== null ? { acknowledgers: this.acknowledgers } : {}),
      ...(isMaster && this.waitsFor > 0 ? { waitsFor: this.waitsFor } : {}),
      ...(isMaster && this.isSyncAssured ? { isSyncAssured: true } : {}),
      ...(this.detachedInEpoch === null ? {} : { detachedInEpoch: this.detachedInEpoch }),
    };
  }

  /**
   * Brings a replica up to date. `upstream` is null if its master is unreachable. Only members count for the replica
   * rule: PostgreSQL's agent ignores other standbys, and for Redis the monitor raises the minimum by their number.
   */
  replicate(upstream: ModelServer | null, isMember = true): void {
    this.isAwaitingFullSync = false;
    if (this.role === 'master' || !this.isRunning) return;
    if (upstream === null || this.isDetached || !upstream.isRunning || upstream.role !== 'master') {
      this.#linkLostAtMs ??= this.now;
      this.#copyDoneAtMs = null;
      return;
    }
    if (!this.#isConnected(upstream)) return void (this.#linkLostAtMs ??= this.now);
    const isContinued = this.hasSynced && continues(upstream.position, this.#position);
    const isWithheld = !upstream.#pastBarrier.delete(this.id) && upstream.servesFullSync === false;
    this.isAwaitingFullSync = !isContinued && this.#copyDoneAtMs === null && isWithheld;
    if (this.isAwaitingFullSync) return void (this.#linkLostAtMs ??= this.now);
    this.#linkLostAtMs = null;
    this.#hasLinked = true;
    if (!isContinued && !this.#isCopied()) return;
    if (!isContinued) this.onDestroy?.('a full sync');
    this.#copyDoneAtMs = null;
    this.hasSynced = true;
    if (isMember) upstream.#heardAtMs.set(this.id, this.now);
    this.#applyStream(upstream, isContinued);
  }

  get isRunning(): boolean {
    return this.isUp && !this.isHung && this.fault?.kind !== 'loading';
  }

  /** A replica takes a while to reconnect after its master restarts. */
  #isConnected(upstream: ModelServer): boolean {
    if (this.#upstreamInstance !== upstream.instance) {
      if (this.#upstreamInstance !== null) this.#reconnectAtMs = this.now + RECONNECT_MS;
      this.#upstreamInstance = upstream.instance;
    }
    return this.now >= this.#reconnectAtMs;
  }

  /** Starts a full sync if none is running. */
  #isCopied(): boolean {
    this.#copyDoneAtMs ??= this.now + this.fullSyncMs;
    return this.now >= this.#copyDoneAtMs;
  }

  /** Applies the master's stream. The replica keeps what it already has of that stream, regardless of `lagBytes`. */
  #applyStream(upstream: ModelServer, isContinued: boolean): void {
    const sentOffset = upstream.#latest.offsetAt(this.now - this.streamMs, upstream.position.offset) - this.lagBytes;
    const offset = isContinued ? Math.max(this.#position.offset, sentOffset) : upstream.position.offset;
    if (offset === upstream.position.offset) {
      this.#lineages = upstream.lineages;
      this.#position = upstream.position;
    } else if (offset !== this.#position.offset || this.#position.lineage !== upstream.position.lineage) {
      const last = upstream.lineages.findLastIndex(({ fromOffset }) => fromOffset <= offset);
      this.#lineages = upstream.lineages.slice(0, Math.max(0, last) + 1);
      const isLatest = this.#lineages.length === upstream.lineages.length;
      this.#position = isLatest ? { ...upstream.position, offset } : positionOf(this.#lineages, offset);
    }
  }

  #upstream(): Extract<ProbeResult, { kind: 'answered' }>['upstream'] {
    if (this.master === null) return null;
    const isSyncing = this.#copyDoneAtMs !== null;
    const lostMs = this.now - (this.#linkLostAtMs ?? this.now);
    const downMs = this.isLinked ? 0 : this.hasSynced && this.#hasLinked ? lostMs : null;
    return {
      master: this.master,
      isLinked: this.isLinked,
      downMs,
      isSyncing,
      ...(this.isDetached ? { isDetached: true } : {}),
    };
  }

  #done(): ActionResult {
    return { isDone: true, position: this.#position };
  }

  #becomeMaster(): void {
    this.role = 'master';
    this.master = null;
    this.isDetached = false;
    this.#heldUntilMs = 0;
    this.#linkLostAtMs = null;
    this.#copyDoneAtMs = null;
  }
}

/** An effect that changes a server. */
export type ModelAction = Extract<
  Effect,
  { kind: 'promote' | 'follow' | 'saveDivergedWrites' | 'hold' | 'resume' | 'fence' | 'unfence' }
>;

/** The part of an action that reaches the server. */
export type ServerCommand =
  | { readonly kind: 'promote'; readonly isReturn: boolean }
  | { readonly kind: 'follow'; readonly master: ServerId }
  | { readonly kind: 'hold'; readonly timeoutMs: number }
  | { readonly kind: 'saveDivergedWrites' | 'resume' | 'fence' | 'unfence' };

/** The result of an unfence that is not sent, because a fence has been requested since. */
export const SUPERSEDED: ActionResult = { isDone: false, reason: 'superseded by a fence' };

export function perform(server: ModelServer, action: ServerCommand): ActionResult {
  switch (action.kind) {
    case 'promote':
      return server.promote(action);
    case 'follow':
      return server.follow(action.master);
    case 'saveDivergedWrites':
      return server.prepareCopy();
    case 'hold':
      return server.hold(action.timeoutMs);
    case 'resume':
      return server.resume();
    case 'fence':
      return server.fence(true);
    case 'unfence':
      return server.fence(false);
  }
}

export interface Gate {
  /** From the probe that finds a new process until its port is open. */
  readonly admissionMs: number;
  /** If not, a master stays closed until it is unfenced or demoted, like a Redis that cannot withhold full syncs. */
  readonly opensMaster: boolean;
}

/** As in Redis: a master accepts writes only if `minReplicas` replicas have responded within `withinMs`. */
export interface ReplicaRule {
  readonly minReplicas: number;
  readonly withinMs: number;
}

/** The maximum delay of a replication stream. */
const MAX_STREAM_DELAY_MS = 100;

/** A server's recent writes and the offset before each, for replicas that receive them late. */
class RecentWrites {
  readonly #writes: { readonly atMs: number; readonly beforeOffset: number }[] = [];

  note(now: number, beforeOffset: number): void {
    while ((this.#writes[0]?.atMs ?? now) < now - MAX_STREAM_DELAY_MS) this.#writes.shift();
    this.#writes.push({ atMs: now, beforeOffset });
  }

  /** The offset of the stream at `atMs`, given that it is `offset` now. */
  offsetAt(atMs: number, offset: number): number {
    return this.#writes.find((write) => write.atMs > atMs)?.beforeOffset ?? offset;
  }
}

function hasEnoughReplicas({ minReplicas, withinMs }: ReplicaRule, heardAtMs: Iterable<number>, now: number): boolean {
  let healthy = 0;
  for (const atMs of heardAtMs) if (now - atMs <= withinMs) healthy += 1;
  return healthy >= minReplicas;
}
