// The replication state of one stand-in server, after the rules of Redis 7. It has offsets, but no data.

import { randomBytes } from 'node:crypto';

/** Between the servers of a group, which have the same port on every host. */
export type Message =
  | { readonly kind: 'sync'; readonly id: string; readonly offset: number }
  | { readonly kind: 'ack'; readonly offset: number }
  | { readonly kind: 'leave' }
  | { readonly kind: 'synced'; readonly id: string; readonly offset: number; readonly isPartial: boolean }
  | { readonly kind: 'feed'; readonly bytes: number; readonly entry: Entry }
  | { readonly kind: 'drop' };

/** A command in the replication stream. */
export type Entry = readonly ['PING'] | readonly ['SET'] | readonly ['PUBLISH', channel: string, text: string];

export interface ReplicationOptions {
  readonly port: number;
  readonly nowMs: () => number;
  readonly send: (host: string, message: Message) => void;
  readonly apply: (entry: Entry) => void;
  readonly allowsFullSync: () => boolean;
}

const NO_ID = '0'.repeat(40);
/** The defaults of `repl-timeout` and `repl-ping-replica-period`. */
const [TIMEOUT_MS, PING_MS] = [60_000, 10_000];

export class Replication {
  readonly #options: ReplicationOptions;
  readonly #replicas = new Map<string, { offset: number; ackMs: number }>();
  #upstream: { readonly host: string; isUp: boolean; heardMs: number | null } | null = null;
  #id = newId();
  #offset = 0;
  #parent = { id: NO_ID, endOffset: -1 };
  #pingedMs = 0;

  constructor(options: ReplicationOptions) {
    this.#options = options;
  }

  get isMaster(): boolean {
    return this.#upstream === null;
  }

  /** Null makes the server a master. */
  follow(host: string | null): void {
    if (host === (this.#upstream?.host ?? null)) return;
    this.disconnect();
    this.#upstream = host === null ? null : { host, isUp: false, heardMs: null };
    if (host === null) this.#fork(newId());
    else this.#options.send(host, { kind: 'sync', id: this.#id, offset: this.#offset });
  }

  disconnect(): void {
    if (this.#upstream !== null) this.#options.send(this.#upstream.host, { kind: 'leave' });
    for (const host of this.#replicas.keys()) this.#options.send(host, { kind: 'drop' });
    this.#replicas.clear();
  }

  feed(entry: Entry, bytes = entry.join().length + 10 * entry.length): void {
    this.#offset += bytes;
    for (const host of this.#replicas.keys()) this.#options.send(host, { kind: 'feed', bytes, entry });
  }

  receive(host: string, message: Message): void {
    const nowMs = this.#options.nowMs();
    if (message.kind === 'sync') return this.#serve(host, message);
    if (message.kind === 'leave') return void this.#replicas.delete(host);
    if (message.kind === 'ack') {
      if (this.#replicas.has(host)) this.#replicas.set(host, { offset: message.offset, ackMs: nowMs });
      return;
    }
    const upstream = this.#upstream;
    if (upstream?.host !== host || (!upstream.isUp && message.kind !== 'synced')) return;
    upstream.isUp = message.kind !== 'drop';
    upstream.heardMs = nowMs;
    if (message.kind === 'feed') {
      this.feed(message.entry, message.bytes);
      this.#options.apply(message.entry);
    } else if (message.kind === 'synced') {
      if (!message.isPartial) [this.#id, this.#parent] = [message.id, { id: NO_ID, endOffset: -1 }];
      else if (message.id !== this.#id) this.#fork(message.id);
      this.#offset = message.offset;
    }
  }

  /** Call once a second. */
  tick(): void {
    const { send } = this.#options;
    const [nowMs, upstream] = [this.#options.nowMs(), this.#upstream];
    for (const [host, { ackMs }] of this.#replicas) if (nowMs - ackMs > TIMEOUT_MS) this.#replicas.delete(host);
    if (upstream === null) {
      if (this.#replicas.size === 0 || nowMs - this.#pingedMs < PING_MS) return;
      this.#pingedMs = nowMs;
      return this.feed(['PING']);
    }
    if (nowMs - (upstream.heardMs ?? nowMs) > TIMEOUT_MS) this.receive(upstream.host, { kind: 'drop' });
    const offset = this.#offset;
    send(upstream.host, upstream.isUp ? { kind: 'ack', offset } : { kind: 'sync', id: this.#id, offset });
  }

  countGoodReplicas(maxLagSeconds: number): number {
    return [...this.#replicas.values()].filter(({ ackMs }) => this.#secondsSince(ackMs) <= maxLagSeconds).length;
  }

  /** The lines of `INFO replication`. */
  info(): readonly string[] {
    const replicas = [...this.#replicas].map(
      ([host, { offset, ackMs }], index) =>
        `slave${index}:ip=${host},port=${this.#options.port},state=online,offset=${offset},lag=${this.#secondsSince(ackMs)}`,
    );
    return [
      ...this.#roleInfo(),
      `connected_slaves:${replicas.length}`,
      ...replicas,
      `master_replid:${this.#id}`,
      `master_replid2:${this.#parent.id}`,
      `master_repl_offset:${this.#offset}`,
      `second_repl_offset:${this.#parent.endOffset}`,
    ];
  }

  #roleInfo(): readonly string[] {
    if (this.#upstream === null) return ['role:master'];
    const { host, isUp, heardMs } = this.#upstream;
    const seconds = heardMs === null ? -1 : this.#secondsSince(heardMs);
    return [
      'role:slave',
      `master_host:${host}`,
      `master_port:${this.#options.port}`,
      `master_link_status:${isUp ? 'up' : 'down'}`,
      'master_sync_in_progress:0',
      `slave_repl_offset:${this.#offset}`,
      `${isUp ? 'master_last_io_seconds_ago' : 'master_link_down_since_seconds'}:${seconds}`,
      'slave_priority:100',
    ];
  }

  #serve(host: string, { id, offset }: { id: string; offset: number }): void {
    const isPartial =
      (id === this.#id && offset <= this.#offset) || (id === this.#parent.id && offset < this.#parent.endOffset);
    if (this.#upstream?.isUp === false || !(isPartial || this.#options.allowsFullSync())) return;
    this.#replicas.set(host, { offset: this.#offset, ackMs: this.#options.nowMs() });
    this.#options.send(host, { kind: 'synced', id: this.#id, offset: this.#offset, isPartial });
  }

  #fork(id: string): void {
    this.#parent = { id: this.#id, endOffset: this.#offset + 1 };
    this.#id = id;
  }

  #secondsSince(atMs: number): number {
    return Math.floor((this.#options.nowMs() - atMs) / 1000);
  }
}

export function newId(): string {
  return randomBytes(20).toString('hex');
}
