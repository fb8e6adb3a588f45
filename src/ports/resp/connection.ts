import type { Socket } from 'node:net';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import type { ClientLimit } from '../../net/client-limits/limits.js';
import type { LimitedConnection, ConnectionLimits } from '../../net/client-limits/connection-limits.js';
import { senderOf } from '../../net/client-limits/sender.js';
import type { Scheduler } from '../../net/client-limits/scheduler.js';
import type { Log } from '../../platform/log.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import { STRANGER, TRUSTED, type Allowance } from './context/allowance.js';
import { error, encodeReply, type Proto, type Reply } from '../../net/resp-codec/reply.js';
import { isSubscriber, type Client } from './context/client.js';
import type { Context, Result } from './context/context.js';
import { dispatch } from './dispatch.js';
import { RequestDecoder } from '../../net/resp-codec/request-decoder.js';

/** Passes a socket on, with the request that asked for it and the bytes after that request. */
export type AcceptPeer = (socket: Socket, args: string[], rest: Buffer) => void;

export interface ConnectionOptions {
  readonly socket: Socket;
  readonly context: Context;
  readonly acceptPeer: AcceptPeer;
  readonly scheduler: Scheduler;
  readonly connectionLimits: ConnectionLimits;
  readonly timers: Timers;
  readonly log: Log;
}

/**
 * Serves one client until its connection ends. Requests are handled one after the other, each in its turn. While
 * requests wait, or the client does not read its answers, nothing more is read from it. So neither requests nor answers
 * pile up.
 */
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
  isTrusted = false;
  readonly #options: ConnectionOptions;
  readonly #decoder = new RequestDecoder(STRANGER.request);
  #state: 'reading' | 'waiting' | 'ended' = 'reading';
  /** Whether the connection has work to do, and waits for its turn or is being served. */
  #isInLine = false;
  #hasEnded = false;
  /** When the first byte of the incomplete request came; null when no request is incomplete. */
  #incompleteSinceMs: number | null = null;
  readonly #events: Buffer[] = [];
  #discardedBytes = 0;
  #cancelLinger: Cancel = () => undefined;

  constructor(options: ConnectionOptions) {
    const { socket, context } = options;
    this.#options = options;
    this.id = context.clients.nextId();
    this.address = joinAddress(socket.remoteAddress ?? '?', socket.remotePort ?? 0);
    this.localAddress = joinAddress(socket.localAddress ?? '?', socket.localPort ?? 0);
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

  tell(message: Buffer): void {
    if (this.#state === 'ended') return;
    this.#events.push(message);
    this.#standInLine();
  }

  /** Gives the client a moment to read its last answer. Everything that it still sends is ignored. */
  end(): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    const { socket, timers, context } = this.#options;
    context.clients.retire(this);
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
    if (this.isTrusted) return null;
    return isSubscriber(this) ? Number.MAX_VALUE : this.activeMs;
  }

  evict(): void {
    this.#release();
    this.close();
  }

  /** Closes the connection of a stranger that does nothing useful. */
  checkPatience(nowMs: number): void {
    const { requestMs, idleMs } = this.#allowance;
    const sinceMs = this.#incompleteSinceMs;
    if (this.#isInLine || this.#state !== 'reading') return;
    if (requestMs !== null && sinceMs !== null && nowMs - sinceMs > requestMs) this.#drop('unfinished_request');
    else if (idleMs !== null && !isSubscriber(this) && nowMs - this.activeMs > idleMs) this.close();
  }

  get #allowance(): Allowance {
    return this.isTrusted ? TRUSTED : STRANGER;
  }

  readonly #onData = (chunk: Buffer): void => {
    if (this.#state === 'ended') return this.#discard(chunk);
    this.#decoder.append(chunk);
    this.#standInLine();
    this.#regulate();
  };

  #discard({ length }: Buffer): void {
    this.#discardedBytes += length;
    if (this.#discardedBytes > MAX_DISCARDED_BYTES) this.#options.socket.pause();
  }

  /** The client sends nothing more, but may still wait for its answers. */
  readonly #onEnd = (): void => {
    this.#hasEnded = true;
    this.#standInLine();
  };

  readonly #onDrain = (): void => {
    this.#standInLine();
    this.#regulate();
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
    context.subscriptions.leave(this);
    context.clients.remove(this);
    connectionLimits.release(this);
  }

  #standInLine(): void {
    if (this.#isInLine) return;
    this.#isInLine = true;
    this.#options.scheduler.schedule(this.sender, this.#serve);
  }

  /** Events are sent first, because the client may be waiting for them. */
  readonly #serve = (isOver: () => boolean): boolean => {
    const { socket } = this.#options;
    socket.cork();
    this.#passEvents();
    let isMore = this.#isReady();
    while (isMore && !isOver()) isMore = this.#handleNext() && this.#isReady();
    socket.uncork();
    this.#isInLine = isMore;
    if (!isMore && this.#hasEnded && this.#isReady()) this.end();
    else if (!isMore) this.#regulate();
    return isMore;
  };

  #passEvents(): void {
    if (this.#events.length === 0 || this.#state === 'ended') return;
    for (const message of this.#events.splice(0)) this.#options.socket.write(message);
  }

  #isReady(): boolean {
    return this.#state === 'reading' && !this.#options.socket.writableNeedDrain;
  }

  /** Continues to read, unless too many bytes wait already. */
  #regulate(): void {
    const { socket, connectionLimits } = this.#options;
    if (this.#state === 'ended') return;
    const { heldBytes } = this.#decoder;
    const allBytes = heldBytes + socket.writableLength;
    const hasRoom = connectionLimits.setBuffered(this, allBytes);
    if (this.isTrusted ? allBytes > MAX_TRUSTED_BYTES : !hasRoom) return this.#drop('memory');
    if (heldBytes > MAX_WAITING_BYTES && (this.#isInLine || !this.#isReady())) socket.pause();
    else socket.resume();
  }

  /** Handles one request; false when there is no complete one. */
  #handleNext(): boolean {
    this.#decoder.setLimits(this.#allowance.request);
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
    if (result instanceof Promise) this.#awaitAnswer(result);
    else if (result !== null) this.send(result);
  }

  #awaitAnswer(pending: Promise<Result>): void {
    this.#state = 'waiting';
    const goOn = (result: Result): void => {
      if (this.#state !== 'waiting') return;
      this.#state = 'reading';
      if (result !== null) this.send(result);
      this.#standInLine();
    };
    pending.then(goOn, (cause: unknown) => {
      this.#options.log.error({ err: cause, command: this.lastCommand }, 'command failed');
      goOn(error('ERR Internal error, see the log of the monitor'));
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
    acceptPeer(socket, args, this.#decoder.rest());
    if (this.#hasEnded) socket.end();
  }

  #drop(limit: ClientLimit): void {
    this.#options.context.limits.reach(limit, this.address);
    this.close();
  }
}

/**
 * Limit of unread answers and waiting requests of a trusted client. Strangers share a limit with their whole address.
 */
const MAX_TRUSTED_BYTES = 32 * 1_048_576;
/** While more bytes than this wait, nothing is read from the socket. */
const MAX_WAITING_BYTES = 16_384;
/**
 * What is still read from a client after its last answer. With more, reading stops until the connection is closed;
 * closed at once, the client would reconnect at once.
 */
const MAX_DISCARDED_BYTES = 65_536;
const LINGER_MS = 1000;
