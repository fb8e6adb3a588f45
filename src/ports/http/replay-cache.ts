// The fast path for load balancer probes. A load balancer sends the same bytes repeatedly, each time on a new connection,
// and replaying the previous response costs much less than parsing and routing the request.

import type { Socket } from 'node:net';
import type { Cancel, Timers } from '../../platform/timers.js';

/** A complete response as it was sent, after which the connection was closed. */
interface RecordedResponse {
  readonly bytes: Buffer;
  /** Whether the same request would get the same response now. */
  readonly isValid: () => boolean;
}

const MAX_ENTRIES = 256;
const MAX_REQUEST_BYTES = 1024;
/** A response includes a `Date` header, which has a resolution of one second. */
const TTL_MS = 1000;

export class ReplayCache {
  readonly #nowMs: () => number;
  readonly #entries = new Map<string, { readonly response: RecordedResponse; readonly expiresAtMs: number }>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** The response to exactly these bytes; null if none is cached or it is no longer valid. */
  get(request: Buffer): Buffer | null {
    const entry = request.length > MAX_REQUEST_BYTES ? undefined : this.#entries.get(request.toString('latin1'));
    if (entry === undefined || this.#nowMs() >= entry.expiresAtMs) return null;
    return entry.response.isValid() ? entry.response.bytes : null;
  }

  set(request: Buffer, response: RecordedResponse): void {
    if (request.length > MAX_REQUEST_BYTES) return;
    if (this.#entries.size >= MAX_ENTRIES) this.#entries.clear();
    this.#entries.set(request.toString('latin1'), { response, expiresAtMs: this.#nowMs() + TTL_MS });
  }
}

interface PendingConnectionsOptions {
  readonly replayCache: Pick<ReplayCache, 'get'>;
  readonly timers: Timers;
  /** Takes over a connection that the cache cannot serve, with the bytes that were already read from it. */
  readonly admit: (socket: Socket, firstBytes: Buffer | null) => void;
}

/** Client limits apply only after admission, so both the number of pending connections and their wait are bounded. */
const MAX_PENDING = 16;
const MAX_WAIT_MS = 250;

/** Holds new connections until their first bytes arrive. Most are probes, which are then served from the cache. */
export class PendingConnections {
  readonly #options: PendingConnectionsOptions;
  readonly #sockets: Socket[] = [];
  /** Shared by all sockets, to avoid a closure per connection. */
  readonly #onData: (this: Socket, bytes: Buffer) => void;
  #cancelTimer: Cancel | null = null;

  constructor(options: PendingConnectionsOptions) {
    this.#options = options;
    const serve = (socket: Socket, bytes: Buffer): void => this.#serve(socket, bytes);
    this.#onData = function (bytes) {
      serve(this, bytes);
    };
  }

  add(socket: Socket): void {
    if (this.#sockets.length >= MAX_PENDING) this.#admitOldest(1);
    this.#sockets.push(socket.on('error', ignore).on('data', this.#onData));
    this.#cancelTimer ??= this.#options.timers.after(MAX_WAIT_MS, () => {
      this.#cancelTimer = null;
      this.#admitOldest(MAX_PENDING);
    });
  }

  close(): void {
    this.#cancelTimer?.();
    for (const socket of this.#sockets.splice(0)) socket.destroy();
  }

  #serve(socket: Socket, firstBytes: Buffer): void {
    this.#sockets.splice(this.#sockets.indexOf(socket), 1);
    socket.off('data', this.#onData);
    const response = this.#options.replayCache.get(firstBytes);
    if (response === null) return this.#options.admit(socket, firstBytes);
    socket.write(response);
    // The kernel accepts a short response synchronously. Only TLS takes longer.
    if (socket.writableLength === 0) socket.destroy();
    else socket.destroySoon();
  }

  #admitOldest(count: number): void {
    for (const socket of this.#sockets.splice(0, count)) {
      if (socket.readable) this.#options.admit(socket.off('data', this.#onData), null);
      else socket.destroy();
    }
  }
}

/** A socket that emits an error is already closed. */
function ignore(): void {}
