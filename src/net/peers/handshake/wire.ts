import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { encodeCommand } from '../../resp-codec/request-encoder.js';
import { RequestDecoder, type Decoded, type DecoderLimits } from '../../resp-codec/request-decoder.js';
import { isTlsError } from '../../tls/tls-error.js';
import type { Cancel, Timers } from '../../../platform/timers.js';

/** Commands in both directions over one socket; belongs to a handshake first, then to a link. */
export interface Wire {
  /** Replaces the listener, also for commands that have already arrived. */
  listen(listener: WireListener): void;
  /** Takes in bytes that other code has read from the socket. */
  feed(chunk: Buffer): void;
  send(args: readonly (string | Buffer)[]): void;
  setLimits(limits: DecoderLimits): void;
  /** Bytes that the operating system has not taken yet. */
  waitingBytes(): number;
  /** When the last bytes came, or when the wire was made; in the time of the timers. */
  lastReadAtMs(): number;
  /** Sends what waits, then closes; the listener is not called any more. */
  finish(): void;
  /** Closes at once; the listener is not called any more. */
  destroy(): void;
  readonly remoteHost: string;
  readonly socket: Socket;
  /**
   * A value that only the two ends of this TLS connection know, in hex (RFC 5705); empty without TLS. Call it only
   * after the first input.
   */
  binding(): string;
}

/** Receives the commands of the other side, and the end of the connection. */
export interface WireListener {
  onCommand(args: readonly Buffer[]): void;
  /** At most once. */
  onEnd(end: WireEnd): void;
}

/** How a connection ended. */
export interface WireEnd {
  /**
   * `garbage`: the bytes of the other side are no commands; `closed`: its host says that the connection is gone;
   * `lost`: nobody answers there any more; `tls`: the two could not agree on TLS.
   */
  readonly kind: 'closed' | 'garbage' | 'lost' | 'tls';
  readonly text: string;
}

/** Errors of a local timeout or of the network, not of the other host. */
const NO_ANSWER: ReadonlySet<string> = new Set(['ETIMEDOUT', 'EHOSTUNREACH', 'ENETUNREACH', 'ENETDOWN', 'EPIPE']);

const KEEPALIVE_MS = 1000;
const FINISH_TIMEOUT_MS = 200;
const BINDING_BYTES = 32;

export interface WireOptions {
  readonly socket: Socket;
  readonly timers: Timers;
  readonly limits: DecoderLimits;
  /** When the socket is gone, whatever the reason. */
  readonly onClosed: () => void;
}

/** Takes over a connected socket. */
export function createWire(options: WireOptions): Wire {
  return new SocketWire(options);
}

class SocketWire implements Wire {
  readonly remoteHost: string;
  readonly socket: Socket;
  readonly #timers: Timers;
  readonly #decoder;
  #listener: WireListener | null = null;
  #hasEnded = false;
  #lastReadAtMs: number;
  #cancelFinish: Cancel = () => undefined;

  constructor(options: WireOptions) {
    const { socket } = options;
    this.socket = socket;
    this.#timers = options.timers;
    this.#decoder = new RequestDecoder(options.limits);
    this.#lastReadAtMs = options.timers.nowMs();
    this.remoteHost = socket.remoteAddress ?? '';
    socket.setNoDelay(true);
    socket.setKeepAlive(true, KEEPALIVE_MS);
    socket.on('data', (chunk: Buffer) => this.feed(chunk));
    socket.on('error', (error: NodeJS.ErrnoException) => {
      const kind = isTlsError(error) ? 'tls' : NO_ANSWER.has(error.code ?? '') ? 'lost' : 'closed';
      this.#end({ kind, text: error.message });
    });
    socket.on('end', () => this.#end({ kind: 'closed', text: 'closed by the peer' }));
    socket.on('close', () => {
      this.#cancelFinish();
      this.#end({ kind: 'closed', text: 'closed' });
      options.onClosed();
    });
    socket.resume();
  }

  listen(listener: WireListener): void {
    this.#listener = listener;
  }

  feed(chunk: Buffer): void {
    if (this.#hasEnded) return;
    this.#lastReadAtMs = this.#timers.nowMs();
    this.#decoder.append(chunk);
    for (let one = this.#next(); one !== null; one = this.#next()) {
      if (one.kind === 'command') this.#listener?.onCommand(one.args);
      else return this.#end({ kind: 'garbage', text: one.kind === 'nothing' ? 'an empty request' : one.text });
    }
  }

  /** A command may end the wire or change the limits, so each is decoded only when the one before is dealt with. */
  #next(): Decoded | null {
    return this.#hasEnded ? null : this.#decoder.next();
  }

  send(args: readonly (string | Buffer)[]): void {
    if (!this.#hasEnded) this.socket.write(encodeCommand(args));
  }

  setLimits(limits: DecoderLimits): void {
    this.#decoder.setLimits(limits);
  }

  waitingBytes(): number {
    return this.socket.writableLength;
  }

  binding(): string {
    const { socket } = this;
    if (!(socket instanceof TLSSocket)) return '';
    return socket.exportKeyingMaterial(BINDING_BYTES, 'EXPORTER-quorate-link', Buffer.alloc(0)).toString('hex');
  }

  lastReadAtMs(): number {
    return this.#lastReadAtMs;
  }

  finish(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.socket.end();
    this.#cancelFinish = this.#timers.after(FINISH_TIMEOUT_MS, () => this.socket.destroy());
  }

  destroy(): void {
    this.#hasEnded = true;
    this.socket.destroy();
  }

  #end(end: WireEnd): void {
    if (this.#hasEnded) return;
    this.destroy();
    this.#listener?.onEnd(end);
  }
}
