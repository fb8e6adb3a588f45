// A stream between a client's socket and Node's HTTP server. Node would process all pipelined requests of a packet,
// possibly thousands, without yielding. This forwards them one at a time through the scheduler, and stops while the
// client is not reading its responses.

import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { ClientLimits } from '../../net/client-limits/limits.js';
import type { LimitedConnection, ConnectionLimits } from '../../net/client-limits/connection-limits.js';
import { senderOf } from '../../net/client-limits/sender.js';
import type { Scheduler } from '../../net/client-limits/scheduler.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import type { ReplayCache } from './replay-cache.js';

interface HttpConnectionOptions {
  readonly socket: Socket;
  readonly scheduler: Scheduler;
  readonly connectionLimits: ConnectionLimits;
  readonly limits: Pick<ClientLimits, 'reach'>;
  readonly timers: Timers;
  readonly replayCache: ReplayCache;
}

export class HttpConnection extends Duplex implements LimitedConnection {
  readonly sender: string;
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
  readonly localAddress: string | undefined;
  readonly localPort: number | undefined;
  /** Set once the client has been authorized to make a change. */
  isTrusted = false;
  /** The response to its latest request. */
  response: { readonly headersSent: boolean } | null = null;
  readonly #socket: Socket;
  readonly #scheduler: Scheduler;
  readonly #connectionLimits: ConnectionLimits;
  readonly #limits: Pick<ClientLimits, 'reach'>;
  readonly #timers: Timers;
  readonly #replayCache: ReplayCache;
  #isFirstChunk = true;
  /** The first chunk that was forwarded; null once another has followed. */
  #onlyChunk: Buffer | null = null;
  /** The part of a cacheable response that has been written so far. */
  #recording: { readonly chunks: Buffer[]; readonly isValid: () => boolean } | null = null;
  #input: Buffer = EMPTY;
  #hasEnded = false;
  #isServerReady = true;
  #isScheduled = false;
  #activeAtMs: number;
  #cancelIdleTimer: Cancel;

  constructor({ socket, scheduler, connectionLimits, limits, timers, replayCache }: HttpConnectionOptions) {
    super();
    this.#socket = socket;
    this.#scheduler = scheduler;
    this.#connectionLimits = connectionLimits;
    this.#limits = limits;
    this.#timers = timers;
    this.#replayCache = replayCache;
    this.#activeAtMs = timers.nowMs();
    this.sender = senderOf(socket);
    ({ remoteAddress: this.remoteAddress, remotePort: this.remotePort } = socket);
    ({ localAddress: this.localAddress, localPort: this.localPort } = socket);
    socket
      .setNoDelay()
      .on('data', (chunk: Buffer) => this.receive(chunk))
      .on('end', () => {
        this.#hasEnded = true;
        this.#schedule();
      })
      .on('drain', () => {
        this.#enforceQuota();
        this.#schedule();
      })
      .on('error', () => this.destroy())
      .on('close', () => this.destroy());
    this.#cancelIdleTimer = timers.after(IDLE_TIMEOUTS_MS.anonymous, () => this.#closeIfIdle());
  }

  /** Records the next response, which must be the last on this connection, for replay while it remains valid. */
  cacheResponse(isValid: () => boolean): void {
    this.#recording = { chunks: [], isValid };
  }

  lastActiveMs(): number | null {
    return this.isTrusted ? null : this.#activeAtMs;
  }

  /** Whether input from the client is still waiting for the scheduler. */
  hasQueuedInput(): boolean {
    return this.#isScheduled && this.#input.length > 0;
  }

  evict(): void {
    this.#connectionLimits.release(this);
    this.destroy();
  }

  /** The server is ready for more input, which is forwarded when the scheduler allows. */
  override _read(): void {
    this.#isServerReady = true;
    queueMicrotask(() => this.#schedule());
  }

  override _write(chunk: Buffer, _encoding: string, done: (error?: Error | null) => void): void {
    this.#activeAtMs = this.#timers.nowMs();
    this.#recording?.chunks.push(chunk);
    this.#socket.write(chunk, done);
    this.#enforceQuota();
  }

  /** Coalesces the chunks of a response, because each socket write costs as much as a small request. */
  override _writev(chunks: readonly { readonly chunk: Buffer }[], done: (error?: Error | null) => void): void {
    this._write(Buffer.concat(chunks.map(({ chunk }) => chunk)), 'buffer', done);
  }

  override _final(done: () => void): void {
    if (this.#recording !== null && this.#onlyChunk !== null) {
      const { chunks, isValid } = this.#recording;
      this.#replayCache.set(this.#onlyChunk, { bytes: Buffer.concat(chunks), isValid });
    }
    this.#socket.end(done);
  }

  override _destroy(cause: Error | null, done: (error: Error | null) => void): void {
    this.#cancelIdleTimer();
    this.#socket.destroy();
    done(cause);
  }

  /** The socket is paused while input is buffered, so the buffer is usually empty, but one chunk may be in flight. */
  receive(chunk: Buffer): void {
    this.#input = this.#input.length === 0 ? chunk : Buffer.concat([this.#input, chunk]);
    this.#activeAtMs = this.#timers.nowMs();
    this.#enforceQuota();
    this.#schedule();
    if (this.#input.length > 0) this.#socket.pause();
  }

  /** Closes the connection if its sender has too many bytes buffered. */
  #enforceQuota(): void {
    if (this.destroyed || this.#connectionLimits.setBuffered(this, this.#input.length + this.#socket.writableLength))
      return;
    this.#limits.reach('memory', this.sender);
    this.evict();
  }

  #schedule(): void {
    const hasWork = this.#input.length > 0 || this.#hasEnded;
    if (!hasWork || this.#isScheduled || !this.#isServerReady || this.#socket.writableNeedDrain || this.destroyed)
      return;
    this.#isScheduled = true;
    this.#scheduler.schedule(this.sender, () => {
      this.#isScheduled = false;
      if (!this.destroyed) this.#forward();
      return false;
    });
  }

  #forward(): void {
    const isFirst = this.#isFirstChunk;
    this.#isFirstChunk = false;
    if (this.#input.length > 0) {
      const end = endOfHeaders(this.#input);
      const part = this.#input.subarray(0, end);
      this.#input = this.#input.subarray(end);
      this.#isServerReady = false;
      this.#onlyChunk = isFirst ? part : null;
      this.push(part);
      // A new stream would otherwise deliver the request after this slice, and its CPU time would not be charged.
      if (isFirst) this.read();
    } else if (this.#hasEnded) {
      this.#isServerReady = false;
      this.push(null);
    }
    if (this.#input.length === 0) this.#socket.resume();
  }

  #closeIfIdle(): void {
    const isWaiting = this.isTrusted || this.response?.headersSent === false;
    const timeoutMs = isWaiting ? IDLE_TIMEOUTS_MS.waiting : IDLE_TIMEOUTS_MS.anonymous;
    const idleMs = this.#timers.nowMs() - this.#activeAtMs;
    if (idleMs >= timeoutMs) this.destroy();
    else
      this.#cancelIdleTimer = this.#timers.after(Math.min(timeoutMs - idleMs, IDLE_TIMEOUTS_MS.anonymous), () =>
        this.#closeIfIdle(),
      );
  }
}

const EMPTY = Buffer.alloc(0);
/** Nothing is sent while a change is in progress, or while a slow repository lists its backups. */
const IDLE_TIMEOUTS_MS = { anonymous: 10_000, waiting: 90_000 };
const [CR, LF] = [13, 10];

/** The index after the first empty line, or the length if there is none. A body may be split anywhere. */
function endOfHeaders(bytes: Buffer): number {
  for (let at = bytes.indexOf(LF); at >= 0; at = bytes.indexOf(LF, at + 1)) {
    const next = bytes[at + 1] === CR ? at + 2 : at + 1;
    if (bytes[next] === LF) return next + 1;
  }
  return bytes.length;
}
