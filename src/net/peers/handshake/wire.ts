// Exchanges RESP commands over one socket.

import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { encodeCommand } from '../../resp-codec/request-encoder.js';
import { RequestDecoder, type Decoded, type DecoderLimits } from '../../resp-codec/request-decoder.js';
import { isTlsError } from '../../tls/tls-error.js';
import type { Cancel, Timers } from '../../../platform/timers.js';

/** Owned first by a handshake, then by a link. */
export interface Wire {
  /** Replaces the listener, also for commands that have already arrived. */
  listen(listener: WireListener): void;
  /** Injects bytes that were already read from the socket. */
  feed(chunk: Buffer): void;
  send(args: readonly (string | Buffer)[]): void;
  setLimits(limits: DecoderLimits): void;
  /** Bytes not yet handed to the kernel. */
  waitingBytes(): number;
  /** Monotonic time of the last input, or of creation. */
  lastReadAtMs(): number;
  /** Flushes, then closes; the listener is no longer called. */
  finish(): void;
  /** Closes immediately; the listener is no longer called. */
  destroy(): void;
  readonly remoteHost: string;
  readonly socket: Socket;
  /** The TLS channel binding in hex (RFC 5705); empty without TLS. Call only after the first input. */
  binding(): string;
}

export interface WireListener {
  onCommand(args: readonly Buffer[]): void;
  /** At most once. */
  onEnd(end: WireEnd): void;
}

export interface WireEnd {
  /**
   * `garbage`: protocol error; `closed`: closed or reset by the remote host; `lost`: that host is unreachable; `tls`:
   * TLS negotiation failed.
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
  /** Called when the socket closes, for any reason. */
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

  /** Decodes one command at a time, because handling it may close the wire or change the limits. */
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
