import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { ClientLimits } from '../../../net/client-limits/limits.js';
import type { LimitedConnection, ConnectionLimits } from '../../../net/client-limits/connection-limits.js';
import { senderOf } from '../../../net/client-limits/sender.js';
import type { Scheduler } from '../../../net/client-limits/scheduler.js';
import type { Cancel, Timers } from '../../../platform/timers.js';
import type { RepeatedAnswers } from './repeated-answers.js';

export interface GateOptions {
  readonly socket: Socket;
  readonly scheduler: Scheduler;
  readonly connectionLimits: ConnectionLimits;
  readonly limits: Pick<ClientLimits, 'reach'>;
  readonly timers: Timers;
  readonly answers: RepeatedAnswers;
}

/**
 * Stands between a connection and Node's HTTP server. Node would answer all requests in one packet without a pause,
 * perhaps thousands. The gate passes them on one at a time, in turn with other clients, and none while the client does
 * not read the last answer.
 */
export class Gate extends Duplex implements LimitedConnection {
  readonly sender: string;
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
  readonly localAddress: string | undefined;
  readonly localPort: number | undefined;
  /** The client has shown that it may make changes. */
  isTrusted = false;
  readonly #socket: Socket;
  readonly #scheduler: Scheduler;
  readonly #connectionLimits: ConnectionLimits;
  readonly #limits: Pick<ClientLimits, 'reach'>;
  readonly #timers: Timers;
  readonly #answers: RepeatedAnswers;
  #isFirstPiece = true;
  /** The first piece that the server got; null when more has followed. */
  #onlyPiece: Buffer | null = null;
  /** The answer that may be repeated, as far as it is written. */
  #recording: { readonly chunks: Buffer[]; readonly isStillTrue: () => boolean } | null = null;
  #held: Buffer = EMPTY;
  #hasEnded = false;
  #isWanted = true;
  #isInLine = false;
  #activeAtMs: number;
  #cancelWatch: Cancel;

  constructor({ socket, scheduler, connectionLimits, limits, timers, answers }: GateOptions) {
    super();
    this.#socket = socket;
    this.#scheduler = scheduler;
    this.#connectionLimits = connectionLimits;
    this.#limits = limits;
    this.#timers = timers;
    this.#answers = answers;
    this.#activeAtMs = timers.nowMs();
    this.sender = senderOf(socket);
    ({ remoteAddress: this.remoteAddress, remotePort: this.remotePort } = socket);
    ({ localAddress: this.localAddress, localPort: this.localPort } = socket);
    socket
      .setNoDelay()
      .on('data', (chunk: Buffer) => this.hold(chunk))
      .on('end', () => {
        this.#hasEnded = true;
        this.#standInLine();
      })
      .on('drain', () => {
        this.#count();
        this.#standInLine();
      })
      .on('error', () => this.destroy())
      .on('close', () => this.destroy());
    this.#cancelWatch = timers.after(IDLE_TIMEOUTS_MS.stranger, () => this.#watch());
  }

  /** The next answer is the last one on this connection. The same request may get it again, as long as it is true. */
  repeatAnswer(isStillTrue: () => boolean): void {
    this.#recording = { chunks: [], isStillTrue };
  }

  lastActiveMs(): number | null {
    return this.isTrusted ? null : this.#activeAtMs;
  }

  /** Whether the client has sent bytes that still wait for their turn. */
  hasToWait(): boolean {
    return this.#isInLine && this.#held.length > 0;
  }

  evict(): void {
    this.#connectionLimits.release(this);
    this.destroy();
  }

  /** The server is ready for more. The next request is not passed on here, but when its turn comes. */
  override _read(): void {
    this.#isWanted = true;
    queueMicrotask(() => this.#standInLine());
  }

  override _write(chunk: Buffer, _encoding: string, done: (error?: Error | null) => void): void {
    this.#activeAtMs = this.#timers.nowMs();
    this.#recording?.chunks.push(chunk);
    this.#socket.write(chunk, done);
    this.#count();
  }

  /** The server writes an answer in several pieces. Each write to the socket costs as much as a small request. */
  override _writev(pieces: readonly { readonly chunk: Buffer }[], done: (error?: Error | null) => void): void {
    this._write(Buffer.concat(pieces.map(({ chunk }) => chunk)), 'buffer', done);
  }

  override _final(done: () => void): void {
    if (this.#recording !== null && this.#onlyPiece !== null) {
      const { chunks, isStillTrue } = this.#recording;
      this.#answers.keep(this.#onlyPiece, { bytes: Buffer.concat(chunks), isStillTrue });
    }
    this.#socket.end(done);
  }

  override _destroy(cause: Error | null, done: (error: Error | null) => void): void {
    this.#cancelWatch();
    this.#socket.destroy();
    done(cause);
  }

  /**
   * Takes bytes of the client.
   * The socket is paused while bytes are held, so usually nothing is held here yet; one more piece may be on its way.
   */
  hold(chunk: Buffer): void {
    this.#held = this.#held.length === 0 ? chunk : Buffer.concat([this.#held, chunk]);
    this.#activeAtMs = this.#timers.nowMs();
    this.#count();
    this.#standInLine();
    if (this.#held.length > 0) this.#socket.pause();
  }

  /** Counts the bytes that wait here, and closes the connection if they are too many. */
  #count(): void {
    if (this.destroyed || this.#connectionLimits.setBuffered(this, this.#held.length + this.#socket.writableLength))
      return;
    this.#limits.reach('memory', this.sender);
    this.evict();
  }

  #standInLine(): void {
    const hasWork = this.#held.length > 0 || this.#hasEnded;
    if (!hasWork || this.#isInLine || !this.#isWanted || this.#socket.writableNeedDrain || this.destroyed) return;
    this.#isInLine = true;
    this.#scheduler.schedule(this.sender, () => {
      this.#isInLine = false;
      if (!this.destroyed) this.#passOn();
      return false;
    });
  }

  #passOn(): void {
    const isFirst = this.#isFirstPiece;
    this.#isFirstPiece = false;
    if (this.#held.length > 0) {
      const end = endOfHead(this.#held);
      const part = this.#held.subarray(0, end);
      this.#held = this.#held.subarray(end);
      this.#isWanted = false;
      this.#onlyPiece = isFirst ? part : null;
      this.push(part);
      // A new stream would deliver the request only after this turn, and its time would not be counted.
      if (isFirst) this.read();
    } else if (this.#hasEnded) {
      this.#isWanted = false;
      this.push(null);
    }
    if (this.#held.length === 0) this.#socket.resume();
  }

  /** Ends an idle connection. */
  #watch(): void {
    const timeoutMs = this.isTrusted ? IDLE_TIMEOUTS_MS.trusted : IDLE_TIMEOUTS_MS.stranger;
    const idleMs = this.#timers.nowMs() - this.#activeAtMs;
    if (idleMs >= timeoutMs) this.destroy();
    else this.#cancelWatch = this.#timers.after(timeoutMs - idleMs, () => this.#watch());
  }
}

const EMPTY = Buffer.alloc(0);
/** A trusted client has more time, because nothing is sent while a change is carried out. */
const IDLE_TIMEOUTS_MS = { stranger: 10_000, trusted: 90_000 };
const [CR, LF] = [13, 10];

/** Index after the first empty line, or the length if there is none. A body may be cut anywhere. */
function endOfHead(bytes: Buffer): number {
  for (let at = bytes.indexOf(LF); at >= 0; at = bytes.indexOf(LF, at + 1)) {
    const next = bytes[at + 1] === CR ? at + 2 : at + 1;
    if (bytes[next] === LF) return next + 1;
  }
  return bytes.length;
}
