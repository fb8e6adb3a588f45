// Caps connections and buffered bytes, per sender and in total. A full port evicts the longest-idle connection of the
// sender that has the most, so no sender can lock the others out.

export interface LimitedConnection {
  readonly sender: string;
  /** Null exempts the connection from eviction. */
  lastActiveMs(): number | null;
  /** Must close the connection and `release` it. */
  evict(): void;
}

interface SenderUsage {
  readonly connections: Set<LimitedConnection>;
  bufferedBytes: number;
}

export interface ConnectionLimitsOptions {
  readonly max: number;
  /** Lowers `max` if file descriptors are scarce. */
  readonly room?: (() => number) | undefined;
  readonly maxPerSender: number;
  /** Unprocessed input plus unsent output. Above this total, each sender is held to an equal share. */
  readonly maxBufferedBytes?: number;
  /** Called before a connection is evicted or refused, with the sender responsible. */
  readonly onFull: (limit: 'connections' | 'connections_per_sender', sender: string) => void;
}

const MIB = 1_048_576;
const MAX_BUFFERED_BYTES_PER_SENDER = 8 * MIB;
const DEFAULT_MAX_BUFFERED_BYTES = 64 * MIB;

/** How the descriptors that the groups do not need are divided. */
const SHARES = { resp: 0.7, http: 0.15, handshakes: 0.15 };
/** An operator must be able to connect, however low the limit is. */
const MIN_CONNECTIONS = 16;

export function shareOf(spareDescriptors: (() => number) | undefined, use: keyof typeof SHARES): () => number {
  return () => Math.max(MIN_CONNECTIONS, Math.floor((spareDescriptors?.() ?? Number.POSITIVE_INFINITY) * SHARES[use]));
}

export class ConnectionLimits {
  readonly #options: ConnectionLimitsOptions;
  readonly #senders = new Map<string, SenderUsage>();
  readonly #bufferedBy = new Map<LimitedConnection, number>();
  #bufferedBytes = 0;

  constructor(options: ConnectionLimitsOptions) {
    this.#options = options;
  }

  /** Evicts another connection if necessary. Returns false if none can be evicted. */
  admit(connection: LimitedConnection): boolean {
    const { max, room, maxPerSender, onFull } = this.#options;
    const existing = this.#senders.get(connection.sender);
    const isSenderFull = existing !== undefined && existing.connections.size >= maxPerSender;
    if (isSenderFull || this.#bufferedBy.size >= Math.min(max, room?.() ?? max)) {
      const [sender, usage] = isSenderFull ? [connection.sender, existing] : this.#busiestSender();
      onFull(isSenderFull ? 'connections_per_sender' : 'connections', sender);
      if (!evictIdlest(usage)) return false;
    }
    const usage = this.#senders.get(connection.sender) ?? { connections: new Set(), bufferedBytes: 0 };
    this.#senders.set(connection.sender, usage);
    usage.connections.add(connection);
    this.#bufferedBy.set(connection, 0);
    return true;
  }

  release(connection: LimitedConnection): void {
    const usage = this.#senders.get(connection.sender);
    if (usage === undefined || !this.#bufferedBy.has(connection)) return;
    this.setBuffered(connection, 0);
    this.#bufferedBy.delete(connection);
    usage.connections.delete(connection);
    if (usage.connections.size === 0) this.#senders.delete(connection.sender);
  }

  /** Records how many bytes a connection has buffered. Returns false if its sender is over quota. */
  setBuffered(connection: LimitedConnection, bytes: number): boolean {
    const usage = this.#senders.get(connection.sender);
    const before = this.#bufferedBy.get(connection);
    if (usage === undefined || before === undefined) return true;
    this.#bufferedBy.set(connection, bytes);
    usage.bufferedBytes += bytes - before;
    this.#bufferedBytes += bytes - before;
    const { maxBufferedBytes = DEFAULT_MAX_BUFFERED_BYTES } = this.#options;
    const fairShare =
      this.#bufferedBytes > maxBufferedBytes ? maxBufferedBytes / this.#senders.size : MAX_BUFFERED_BYTES_PER_SENDER;
    return usage.bufferedBytes <= Math.min(fairShare, MAX_BUFFERED_BYTES_PER_SENDER);
  }

  #busiestSender(): readonly [sender: string, usage: SenderUsage] {
    let largest: readonly [string, SenderUsage] = ['', { connections: new Set(), bufferedBytes: 0 }];
    for (const entry of this.#senders) if (entry[1].connections.size > largest[1].connections.size) largest = entry;
    return largest;
  }
}

function evictIdlest({ connections }: SenderUsage): boolean {
  let chosen: { readonly connection: LimitedConnection; readonly atMs: number } | null = null;
  for (const connection of connections) {
    const atMs = connection.lastActiveMs();
    if (atMs !== null && (chosen === null || atMs < chosen.atMs)) chosen = { connection, atMs };
  }
  chosen?.connection.evict();
  return chosen !== null;
}
