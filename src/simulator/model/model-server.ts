import {
  serverId,
  type ActionResult,
  type Effect,
  type Position,
  type ProbeResult,
  type ServerId,
  type WriteRefusal,
} from '../../../sentinel/index.js';
import { continues, positionOf, type Lineage, type Stream } from './lineage.js';
import { LatestWrites } from './latest-writes.js';
import { isMet, type ReplicaRule } from './replica-rule.js';

/** How long a replica needs for a complete copy, in virtual ms. Until then it serves its old data. */
const COPY_MS = 300;

/** How long a replica needs to connect again after a restart of its master, in virtual ms. */
const RECONNECT_MS = 500;

/**
 * A server obeys a command at most this much later, in virtual ms: callers that wait longer have closed their
 * connection.
 */
const LONGEST_QUEUE_MS = 1000;

/** A server that exists only in memory: enough of Redis to be supervised. */
export class ModelServer {
  readonly id: ServerId;
  /** The last part of its host's address. */
  readonly n: number;
  isUp = true;
  /** Its process is stopped. Requests of clients and monitors wait in its sockets. */
  isHung = false;
  clientBacklog: (() => void)[] = [];
  backlog: (() => void)[] = [];
  role: 'master' | 'replica' = 'replica';
  master: ServerId | null = null;
  hasSynced = true;
  priority = 100;
  /** As a master it refuses writes if too few replicas have answered lately; null: it has no such rule. */
  replicaRule: ReplicaRule | null = null;
  /** Refuses writes because its local monitor fenced it. */
  isFenced = false;
  fault: ProbeResult | null = null;
  /** Refuses writes by itself, because its disk or its memory is full. */
  refusal: WriteRefusal | null = null;
  /** How many bytes this replica stays behind its master. */
  lagBytes = 0;
  /** The delay of the writes that it receives, in virtual ms. */
  streamMs = 0;
  /** Whether it still reports its ancestor after a restart: after a snapshot it does, after an append-only file not. */
  remembersOrigin = true;
  /** Its configuration makes it refuse writes after a start, until its local monitor opens it. */
  startsFenced = false;
  /** How long it needs to carry out a command, in virtual ms. */
  slowMs = 0;
  /** Fails to be promoted, and to pause writes. */
  failsToPromote = false;
  failsToHold = false;
  /** The replicas whose acknowledgements count while it is a master; null: its commits wait for none. */
  acknowledgers: readonly ServerId[] | null = null;
  /** Whether it is a master that has enough of them at present. */
  isSyncAssured = false;
  /** It does not connect to its master until it is told to follow, not even after a restart. */
  isDetached = false;
  /** The epoch of the failover for which this process was detached; null if there is none. */
  detachedInEpoch: number | null = null;
  /** When the watchdog stops its traffic, except that with its own monitor; infinite while it is not armed. */
  passesUntilMs = Number.POSITIVE_INFINITY;
  now = 0;
  #lineages: Lineage = [{ lineage: 'h0', fromOffset: 0 }];
  #position: Position = positionOf(this.#lineages, 0);
  #heldUntilMs = 0;
  #linkLostAtMs: number | null = null;
  /** Whether this process ever had a link to its master. If not, it cannot say for how long the link is down. */
  #hasLinked = true;
  #copyDoneAtMs: number | null = null;
  #upstreamInstance: string | null = null;
  #reconnectAtMs = 0;
  #busyUntilMs = 0;
  #starts = 1;
  #promotions = 0;
  #instance: string;
  /** When each replica last answered. */
  readonly #heardAtMs = new Map<ServerId, number>();
  #latest = new LatestWrites();

  constructor(n: number) {
    this.n = n;
    this.id = serverId(`10.0.0.${n}:6379`);
    this.#instance = `${this.id}#1`;
  }

  get instance(): string {
    return this.#instance;
  }

  get position(): Position {
    return this.#position;
  }

  get lineages(): Lineage {
    return this.#lineages;
  }

  get isHeld(): boolean {
    return this.now < this.#heldUntilMs;
  }

  /** Whether a client's write would be acknowledged at this moment. */
  get isWritable(): boolean {
    const isAnswering = this.isUp && !this.isHung && this.fault === null && this.now < this.passesUntilMs;
    const isRefusing = this.isFenced || this.isHeld || this.refusal !== null;
    return this.role === 'master' && isAnswering && !isRefusing && !this.isAlone;
  }

  /** Too few replicas answer, so its own rule forbids writes. */
  get isAlone(): boolean {
    return this.replicaRule !== null && !isMet(this.replicaRule, this.#heardAtMs.values(), this.now);
  }

  /** Whether it is a replica that receives its master's stream at this moment. */
  get isLinked(): boolean {
    return this.#linkLostAtMs === null && this.#copyDoneAtMs === null;
  }

  /** When it has carried out a command that arrives at `atMs`. It does one thing after another. */
  turnMs(atMs: number): number {
    this.#busyUntilMs = Math.min(Math.max(atMs, this.#busyUntilMs), atMs + LONGEST_QUEUE_MS) + this.slowMs;
    return this.#busyUntilMs;
  }

  /** All writes that it has at this moment. */
  get stream(): Stream {
    return { lineages: this.#lineages, offset: this.#position.offset };
  }

  /** A client's write. */
  write(bytes: number): void {
    const { offset } = this.#position;
    this.#latest.note(this.now, offset);
    this.#position = { ...this.#position, offset: offset + bytes };
  }

  /** A stopped process continues. It first does what it was told meanwhile, by clients and monitors. */
  wake(): void {
    this.isHung = false;
    for (const run of [...this.clientBacklog.splice(0), ...this.backlog.splice(0)]) run();
  }

  restart(as: 'before' | 'master' | 'empty' = 'before'): void {
    this.isUp = true;
    this.isHung = false;
    this.backlog = [];
    this.clientBacklog = [];
    this.#busyUntilMs = 0;
    this.#heldUntilMs = 0;
    this.isFenced = this.startsFenced;
    this.#starts += 1;
    this.#instance = `${this.id}#${this.#starts}`;
    this.#hasLinked = false;
    this.detachedInEpoch = null;
    if (as === 'master') this.#becomeMaster();
    if (as === 'empty') this.lose();
    else if (this.role === 'master') this.#beginHistory(`${this.id}/start${this.#starts}`);
    if (this.role === 'master' && !this.remembersOrigin) this.#position = { ...this.#position, ancestors: [] };
  }

  /** From now on its writes belong to a new lineage. */
  #beginHistory(lineage: string): void {
    const { offset } = this.#position;
    this.#lineages = [...this.#lineages, { lineage, fromOffset: offset }];
    this.#position = positionOf(this.#lineages, offset);
    this.#latest = new LatestWrites();
  }

  /** Goes back to a snapshot that was saved at this offset, as a server does that has crashed. */
  goBackTo(offset: number): void {
    this.#lineages = this.#lineages.filter(({ fromOffset }, place) => place === 0 || fromOffset < offset);
    this.#position = positionOf(this.#lineages, offset);
  }

  /** Deletes all data. A master begins a new lineage. */
  lose(): void {
    this.#lineages = [{ lineage: `${this.id}/empty${this.#starts}`, fromOffset: 0 }];
    this.#position = positionOf(this.#lineages, 0);
    this.#latest = new LatestWrites();
    this.hasSynced = this.role === 'master';
  }

  promote({ unfences, isReturn }: Pick<Extract<Effect, { kind: 'promote' }>, 'unfences' | 'isReturn'>): ActionResult {
    if (this.failsToPromote) return { isDone: false, reason: 'ERR cannot be promoted' };
    if (this.role === 'replica') {
      this.isFenced = !unfences;
      this.#promotions += 1;
      this.#beginHistory(`${this.id}/${this.#promotions}`);
      this.#becomeMaster();
    } else if (!isReturn) this.isFenced = !unfences;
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

  /** Gets the writes of a stream that continues its own. */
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
    return {
      kind: 'answered',
      role,
      instance,
      position,
      isFenced: isMaster ? this.isFenced : null,
      refusal: this.refusal ?? (isMaster && !this.isFenced && this.isAlone ? 'few-replicas' : null),
      shortage: null,
      hasData: this.#position.offset > 0,
      priority,
      upstream: isMaster ? null : this.#upstream(),
      replicas: isMaster ? replicas : [],
      ...(isMaster && this.acknowledgers !== null ? { acknowledgers: this.acknowledgers } : {}),
      ...(isMaster && this.isSyncAssured ? { isSyncAssured: true } : {}),
      ...(this.detachedInEpoch === null ? {} : { detachedInEpoch: this.detachedInEpoch }),
    };
  }

  /** Brings a replica up to date with its master; null when the master cannot be reached. */
  replicate(upstream: ModelServer | null): void {
    if (this.role === 'master' || !this.isUp || this.isHung) return;
    if (upstream === null || this.isDetached || !upstream.isUp || upstream.isHung || upstream.role !== 'master') {
      this.#linkLostAtMs ??= this.now;
      this.#copyDoneAtMs = null;
      return;
    }
    if (!this.#isConnected(upstream)) return void (this.#linkLostAtMs ??= this.now);
    this.#linkLostAtMs = null;
    this.#hasLinked = true;
    const isContinued = this.hasSynced && continues(upstream.position, this.#position);
    if (!isContinued && !this.#isCopied()) return;
    this.#copyDoneAtMs = null;
    this.hasSynced = true;
    upstream.#heardAtMs.set(this.id, this.now);
    this.#takeOver(upstream, isContinued);
  }

  /** After a restart of its master, a replica needs a while to connect again. */
  #isConnected(upstream: ModelServer): boolean {
    if (this.#upstreamInstance !== upstream.instance) {
      if (this.#upstreamInstance !== null) this.#reconnectAtMs = this.now + RECONNECT_MS;
      this.#upstreamInstance = upstream.instance;
    }
    return this.now >= this.#reconnectAtMs;
  }

  /** A replica that cannot continue the stream first needs a complete copy. */
  #isCopied(): boolean {
    this.#copyDoneAtMs ??= this.now + COPY_MS;
    return this.now >= this.#copyDoneAtMs;
  }

  /** The new copy is complete. The replica keeps what it already has of the stream, whatever its `lagBytes`. */
  #takeOver(upstream: ModelServer, isContinued: boolean): void {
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
