// A Redis client that writes continuously, follows the master, and logs each acknowledged write, so that outages and
// lost writes can be measured.

import type { Cancel, Timers } from '../../../src/platform/timers.js';
import type { Endpoint } from '../free-ports.js';
import { newRedisClient } from '../redis-client.js';
import { findMaster, type MasterFinder } from './master-finder.js';
import type { AcknowledgedWrite, Redirect, WriteLog } from './write-log.js';

export interface WriterOptions {
  readonly monitors: readonly Endpoint[];
  readonly group: string;
  readonly timers: Timers;
  readonly everyMs: number;
  /** Writers with different prefixes do not interfere with each other. */
  readonly keyPrefix: string;
}

/** Keeps a forgotten writer from exhausting memory. */
const MAX_WRITES = 100_000;
const FIND_AGAIN_AFTER_MS = 10;
/** After this long without a reply, the server may be down, so the writer asks the monitors again. */
const STALL_MS = 250;

/** Starts writing immediately. A failed write is retried on the next master until it is acknowledged. */
export class Writer {
  readonly #options: WriterOptions;
  readonly #finder: MasterFinder;
  readonly #acknowledged: AcknowledgedWrite[] = [];
  readonly #redirects: Redirect[] = [];
  readonly #startedMs: number;
  readonly #waiting: PendingWrite[] = [];
  #link: MasterLink | null = null;
  #issued = 0;
  #isAsking = false;
  #cancelTick: Cancel | null = null;
  #cancelFind: Cancel | null = null;
  #isClosed = false;

  constructor(options: WriterOptions) {
    this.#options = options;
    this.#startedMs = options.timers.nowMs();
    this.#finder = findMaster({ ...options, onSwitch: (master) => this.#moveTo(master) });
    this.#find();
    this.#tick();
  }

  /** Grows while the writer runs. */
  get log(): WriteLog {
    return { acknowledged: this.#acknowledged, redirects: this.#redirects };
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTick?.();
    this.#cancelFind?.();
    this.#finder.close();
    this.#link?.abandon();
  }

  #tick(): void {
    const { timers, everyMs } = this.#options;
    const nowMs = timers.nowMs();
    if (this.#issued < MAX_WRITES) this.#waiting.push({ number: this.#issued++, issuedMs: nowMs });
    this.#flush();
    if (this.#link !== null && this.#link.silentMs() > STALL_MS) this.#findSoon();
    const nextMs = this.#startedMs + Math.ceil((nowMs - this.#startedMs + 1) / everyMs) * everyMs;
    this.#cancelTick = timers.after(nextMs - nowMs, () => this.#tick());
  }

  #flush(): void {
    const link = this.#link;
    if (link === null || !link.isReady()) return;
    for (const write of this.#waiting.splice(0)) link.send(write);
  }

  #findSoon(): void {
    this.#cancelFind ??= this.#options.timers.after(FIND_AGAIN_AFTER_MS, () => this.#find());
  }

  #find(): void {
    this.#cancelFind = null;
    if (this.#isAsking || this.#isClosed) return;
    this.#isAsking = true;
    void this.#finder.ask().then((master) => {
      this.#isAsking = false;
      if (this.#isClosed) return;
      if (master !== null) this.#moveTo(master);
      if (this.#link === null) this.#findSoon();
    });
  }

  #moveTo(server: Endpoint): void {
    if (this.#link !== null && nameOf(this.#link.server) === nameOf(server)) return;
    this.#abandon('closed');
    const link: MasterLink = openMasterLink({
      ...this.#options,
      server,
      onReady: () => this.#flush(),
      onAcknowledged: (write) => this.#note(write, server),
      onLost: (kind) => {
        if (this.#link !== link) return;
        this.#abandon(kind);
        this.#findSoon();
      },
    });
    this.#link = link;
  }

  #abandon(kind: string): void {
    const { timers } = this.#options;
    const unanswered = this.#link?.abandon() ?? [];
    this.#link = null;
    for (const _ of unanswered) this.#redirects.push({ kind, atMs: timers.nowMs() });
    this.#waiting.unshift(...unanswered);
  }

  #note(write: PendingWrite, server: Endpoint): void {
    this.#acknowledged.push({ ...write, acknowledgedMs: this.#options.timers.nowMs(), server: nameOf(server) });
  }
}

function nameOf({ address, port }: Endpoint): string {
  return `${address}:${port}`;
}

interface PendingWrite {
  readonly number: number;
  readonly issuedMs: number;
}

/** The connection to the server that the writer believes to be the master. */
interface MasterLink {
  readonly server: Endpoint;
  isReady(): boolean;
  /** Time since the server's last reply. */
  silentMs(): number;
  send(write: PendingWrite): void;
  /** Closes the connection and returns the unanswered writes. */
  abandon(): readonly PendingWrite[];
}

interface MasterLinkOptions {
  readonly server: Endpoint;
  readonly timers: Timers;
  readonly keyPrefix: string;
  readonly onReady: () => void;
  readonly onAcknowledged: (write: PendingWrite) => void;
  /** The server refused a write or the connection closed, which makes the link unusable. `kind` is the reason. */
  readonly onLost: (kind: string) => void;
}

/** Connects immediately. No listener is called after `abandon`. */
function openMasterLink(options: MasterLinkOptions): MasterLink {
  const { server, timers, keyPrefix } = options;
  const client = newRedisClient(server);
  const inFlight = new Set<PendingWrite>();
  let state: 'connecting' | 'ready' | 'abandoned' = 'connecting';
  let heardMs = timers.nowMs();
  const lose = (kind: string) => {
    if (state !== 'abandoned') options.onLost(kind);
  };
  client.once('end', () => lose('closed'));
  client.connect().then(
    () => {
      if (state !== 'connecting') return;
      state = 'ready';
      options.onReady();
    },
    () => lose('closed'),
  );
  return {
    server,
    isReady: () => state === 'ready',
    silentMs: () => timers.nowMs() - heardMs,
    send: (write) => {
      inFlight.add(write);
      client.set(`${keyPrefix}${write.number}`, String(write.number)).then(
        () => {
          heardMs = timers.nowMs();
          if (inFlight.delete(write)) options.onAcknowledged(write);
        },
        (error: unknown) => lose(kindOf(error)),
      );
    },
    abandon: () => {
      state = 'abandoned';
      client.disconnect();
      const unanswered = [...inFlight];
      inFlight.clear();
      return unanswered;
    },
  };
}

/** A Redis error reply begins with its code. Any other error means that the connection closed. */
function kindOf(error: unknown): string {
  return error instanceof Error && error.name === 'ReplyError' ? (error.message.split(' ')[0] ?? 'ERR') : 'closed';
}

const KEYS_AT_ONCE = 500;

/** Counts the acknowledged writes that are missing on the server. Rejects if the server does not respond. */
export async function countLostWrites({
  server,
  writes,
  keyPrefix,
}: {
  server: Endpoint;
  writes: readonly AcknowledgedWrite[];
  keyPrefix: string;
}): Promise<number> {
  const client = newRedisClient({ ...server, commandTimeoutMs: 5000 });
  let lost = 0;
  try {
    await client.connect();
    for (let from = 0; from < writes.length; from += KEYS_AT_ONCE) {
      const part = writes.slice(from, from + KEYS_AT_ONCE);
      const values = await client.mget(part.map(({ number }) => `${keyPrefix}${number}`));
      lost += part.filter(({ number }, index) => values[index] !== String(number)).length;
    }
  } finally {
    client.disconnect();
  }
  return lost;
}
