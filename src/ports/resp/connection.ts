// One client connection on the RESP port. Requests are handled in order, in time slices that the scheduler grants.
// Reading stops while requests are queued or the client is not reading its replies, so neither can pile up.

import type { Socket } from 'node:net';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import type { ClientLimit } from '../../net/client-limits/limits.js';
import type { LimitedConnection, ConnectionLimits } from '../../net/client-limits/connection-limits.js';
import { senderOf, plainAddress } from '../../net/client-limits/sender.js';
import type { Scheduler } from '../../net/client-limits/scheduler.js';
import type { Log } from '../../platform/log.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import { isSubscriber, quotaOf, type Client } from './clients.js';
import { error, encodeReply, type Proto, type Reply } from '../../net/resp-codec/reply.js';
import type { Context, Result } from './command.js';
import { dispatch } from './dispatch.js';
import { RequestDecoder } from '../../net/resp-codec/request-decoder.js';

/** Takes over a socket, with the request that asked for the handoff. Input that followed that request is discarded. */
export type AcceptPeer = (socket: Socket, args: string[]) => void;

interface ConnectionOptions {
  readonly socket: Socket;
  readonly context: Context;
  readonly acceptPeer: AcceptPeer;
  readonly scheduler: Scheduler;
  readonly connectionLimits: ConnectionLimits;
  readonly timers: Timers;
  readonly log: Log;
}

export class Connection implements Client, LimitedConnection {
  readonly id: number;
  readonly address: string;
  readonly localAddress: string;
  readonly sender: string;
  readonly connectedMs: number;
  readonly channels = new Set<string>();
  readonly patterns = new Map<string, ReadonlySet<string>>();
  activeMs: number;
  lastCommand = 'NULL';
  name = '';
  libraryName = '';
  libraryVersion = '';
  proto: Proto = 2;
  isAuthenticated = false;
  readonly #options: ConnectionOptions;
  readonly #decoder = new RequestDecoder(quotaOf(this).request);
  #state: 'reading' | 'waiting' | 'ended' = 'reading';
  /** Whether the connection is queued in the scheduler or being served. */
  #isScheduled = false;
  #hasInputEnded = false;
  /** When the first byte of a partial request arrived; null if there is none. */
  #incompleteSinceMs: number | null = null;
  readonly #events: Buffer[] = [];
  #discardedBytes = 0;
  #cancelLinger: Cancel = () => undefined;

  constructor(options: ConnectionOptions) {
    const { socket, context } = options;
    this.#options = options;
    this.id = context.clients.nextId();
    this.address = joinAddress(plainAddress(socket.remoteAddress ?? '?'), socket.remotePort ?? 0);
    this.localAddress = joinAddress(plainAddress(socket.localAddress ?? '?'), socket.localPort ?? 0);
    this.sender = senderOf(socket);
    this.connectedMs = context.nowMs();
    this.activeMs = this.connectedMs;
    context.clients.add(this);
    socket
      .on('end', this.#onEnd)
      .on('data', this.#onData)
      .on('drain', this.#onDrain)
      .on('close', this.#onClose)
      .on('error', this.#onError);
  }

  send(reply: Reply): void {
    if (this.#state !== 'ended') this.#options.socket.write(encodeReply(reply, this.proto));
  }

  push(message: Buffer): void {
    if (this.#state === 'ended') return;
    this.#events.push(message);
    this.#schedule();
  }

  /** Lingers so that the client can read its last reply. Further input is discarded. */
  end(): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    const { socket, timers, context } = this.#options;
    context.clients.markClosing(this);
    socket.end();
    socket.resume();
    this.#cancelLinger = timers.after(LINGER_MS, () => socket.destroy());
  }

  close(): void {
    this.#state = 'ended';
    this.#options.socket.destroy();
  }

  lastActiveMs(): number | null {
    if (this.#state === 'ended') return 0;
    if (this.isAuthenticated) return null;
    return isSubscriber(this) ? Number.MAX_VALUE : this.activeMs;
  }

  evict(): void {
    this.#release();
    this.close();
  }

  checkTimeouts(nowMs: number): void {
    const { requestTimeoutMs, idleTimeoutMs } = quotaOf(this);
    const sinceMs = this.#incompleteSinceMs;
    if (this.#isScheduled || this.#state !== 'reading') return;
    if (requestTimeoutMs !== null && sinceMs !== null && nowMs - sinceMs > requestTimeoutMs)
      this.#drop('unfinished_request');
    else if (idleTimeoutMs !== null && !isSubscriber(this) && nowMs - this.activeMs > idleTimeoutMs) this.close();
  }

  readonly #onData = (chunk: Buffer): void => {
    if (this.#state === 'ended') return this.#discard(chunk);
    this.#decoder.append(chunk);
    this.#schedule();
    this.#applyBackpressure();
  };

  #discard({ length }: Buffer): void {
    this.#discardedBytes += length;
    if (this.#discardedBytes > MAX_DISCARDED_BYTES) this.#options.socket.pause();
  }

  /** The client has half-closed the connection, and may still be waiting for replies. */
  readonly #onEnd = (): void => {
    this.#hasInputEnded = true;
    this.#schedule();
  };

  readonly #onDrain = (): void => {
    this.#schedule();
    this.#applyBackpressure();
  };

  readonly #onError = (cause: Error): void => {
    this.#options.log.debug({ err: cause, client: this.address }, 'client connection failed');
  };

  readonly #onClose = (): void => {
    this.#state = 'ended';
    this.#release();
  };

  #release(): void {
    const { context, connectionLimits } = this.#options;
    this.#cancelLinger();
    context.subscriptions.unsubscribeAll(this);
    context.clients.remove(this);
    connectionLimits.release(this);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.scheduler.schedule(this.sender, this.#serve);
  }

  /** Events are sent first, because the client may be waiting for them. */
  readonly #serve = (shouldYield: () => boolean): boolean => {
    const { socket } = this.#options;
    socket.cork();
    this.#flushEvents();
    let hasMore = this.#isReady();
    while (hasMore && !shouldYield()) hasMore = this.#handleNext() && this.#isReady();
    socket.uncork();
    this.#isScheduled = hasMore;
    if (!hasMore && this.#hasInputEnded && this.#isReady()) this.end();
    else if (!hasMore) this.#applyBackpressure();
    return hasMore;
  };

  #flushEvents(): void {
    if (this.#events.length === 0 || this.#state === 'ended') return;
    for (const message of this.#events.splice(0)) this.#options.socket.write(message);
  }

  #isReady(): boolean {
    return this.#state === 'reading' && !this.#options.socket.writableNeedDrain;
  }

  /** Pauses reading while too many bytes are buffered, and drops a client that exceeds its memory limit. */
  #applyBackpressure(): void {
    const { socket, connectionLimits } = this.#options;
    if (this.#state === 'ended') return;
    const { heldBytes } = this.#decoder;
    const allBytes = heldBytes + socket.writableLength;
    const hasRoom = connectionLimits.setBuffered(this, allBytes);
    if (this.isAuthenticated ? allBytes > MAX_AUTHENTICATED_BYTES : !hasRoom) return this.#drop('memory');
    if (heldBytes > MAX_QUEUED_BYTES && (this.#isScheduled || !this.#isReady())) socket.pause();
    else socket.resume();
  }

  /** Returns false if no complete request is buffered. */
  #handleNext(): boolean {
    this.#decoder.setLimits(quotaOf(this).request);
    const decoded = this.#decoder.next();
    if (decoded === null) {
      this.#incompleteSinceMs =
        this.#decoder.heldBytes === 0 ? null : (this.#incompleteSinceMs ?? this.#options.context.nowMs());
      return false;
    }
    this.#incompleteSinceMs = null;
    if (decoded.kind === 'nothing') return true;
    if (decoded.kind === 'command') {
      this.#handle(decoded.args.map((arg) => arg.toString('utf8')));
    } else {
      if (decoded.isTooLarge) this.#options.context.limits.reach('request_size', this.address);
      this.send(error(decoded.text));
      this.end();
    }
    return true;
  }

  #handle(args: string[]): void {
    const first = args[0]?.toLowerCase();
    if (first === 'quorate' && args[1]?.toLowerCase() === 'link') return this.#acceptPeer(args);
    if (first === 'post' || first === 'host:') return this.#drop('protocol');
    const result = dispatch({ client: this, args, context: this.#options.context });
    if (result instanceof Promise) this.#awaitReply(result);
    else if (result !== null) this.send(result);
  }

  #awaitReply(pending: Promise<Result>): void {
    this.#state = 'waiting';
    const resume = (result: Result): void => {
      if (this.#state !== 'waiting') return;
      this.#state = 'reading';
      if (result !== null) this.send(result);
      this.#schedule();
    };
    pending.then(resume, (cause: unknown) => {
      this.#options.log.error({ err: cause, command: this.lastCommand }, 'command failed');
      resume(error("ERR Internal error, see the monitor's log"));
    });
  }

  #acceptPeer(args: string[]): void {
    const { socket, acceptPeer } = this.#options;
    this.#state = 'ended';
    this.#release();
    socket.allowHalfOpen = false;
    socket
      .off('end', this.#onEnd)
      .off('data', this.#onData)
      .off('drain', this.#onDrain)
      .off('close', this.#onClose)
      .off('error', this.#onError);
    acceptPeer(socket, args);
    if (this.#hasInputEnded) socket.end();
  }

  #drop(limit: ClientLimit): void {
    this.#options.context.limits.reach(limit, this.address);
    this.close();
  }
}

/** Unread replies plus queued requests. Unauthenticated clients share a per-sender limit instead. */
const MAX_AUTHENTICATED_BYTES = 32 * 1_048_576;
/** Above this, reading from the socket is paused. */
const MAX_QUEUED_BYTES = 16_384;
/**
 * How much input is discarded after the last reply before reading stops. The connection is not closed early, because
 * the client would reconnect immediately.
 */
const MAX_DISCARDED_BYTES = 65_536;
const LINGER_MS = 1000;
