// Exchanges RESP commands over one socket, at first in the clear and then in TLS.

import type { Socket } from 'node:net';
import { encodeCommand } from '../../resp-codec/request-encoder.js';
import {
  RequestDecoder,
  UNAUTHENTICATED_LIMITS,
  type Decoded,
  type DecoderLimits,
} from '../../resp-codec/request-decoder.js';
import type { PskOptions, StartTls } from '../../tls/psk.js';
import { isTlsError } from '../../tls/tls-error.js';
import type { Cancel, Timers } from '../../../platform/timers.js';

/** Owned first by a handshake, then by a link. */
export interface Wire {
  /** Replaces the listener, also for commands that have already arrived. */
  listen(listener: WireListener): void;
  /** Discards the input that has arrived in the clear. Nothing may be sent until `onSecure`. */
  startTls(options: Pick<PskOptions, 'key' | 'isServer'>): void;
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
  /** The TCP connection. */
  readonly socket: Socket;
}

export interface WireListener {
  onCommand(args: readonly Buffer[]): void;
  onSecure?(): void;
  /** At most once. */
  onEnd(end: WireEnd): void;
}

export interface WireEnd {
  /**
   * `garbage`: protocol error; `closed`: closed or reset by the remote host; `lost`: that host is unreachable; `tls`:
   * the TLS handshake failed, or a record was altered.
   */
  readonly kind: 'closed' | 'garbage' | 'lost' | 'tls';
  readonly text: string;
}

/** Errors of a local timeout or of the network, not of the other host. */
const NO_ANSWER: ReadonlySet<string> = new Set(['ETIMEDOUT', 'EHOSTUNREACH', 'ENETUNREACH', 'ENETDOWN', 'EPIPE']);

const KEEPALIVE_MS = 1000;
const FINISH_TIMEOUT_MS = 200;

export interface WireOptions {
  readonly socket: Socket;
  readonly timers: Timers;
  readonly startTls: StartTls;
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
  readonly #startTls: StartTls;
  /** The socket, or the TLS connection in it. */
  #stream: Socket;
  #decoder = new RequestDecoder(UNAUTHENTICATED_LIMITS);
  #listener: WireListener | null = null;
  #hasEnded = false;
  #lastReadAtMs: number;
  #cancelFinish: Cancel = () => undefined;

  constructor(options: WireOptions) {
    const { socket } = options;
    this.socket = socket;
    this.#timers = options.timers;
    this.#startTls = options.startTls;
    this.#stream = socket;
    this.#lastReadAtMs = options.timers.nowMs();
    this.remoteHost = socket.remoteAddress ?? '';
    socket.setNoDelay(true);
    socket.setKeepAlive(true, KEEPALIVE_MS);
    socket.on('close', () => {
      this.#cancelFinish();
      this.#end({ kind: 'closed', text: 'closed' });
      options.onClosed();
    });
    this.#read(socket);
  }

  listen(listener: WireListener): void {
    this.#listener = listener;
  }

  startTls(options: Pick<PskOptions, 'key' | 'isServer'>): void {
    this.socket.off('data', this.#onData);
    this.#decoder = new RequestDecoder(UNAUTHENTICATED_LIMITS);
    const onSecure = (secured: Socket): void => {
      this.#read(secured);
      if (!this.#hasEnded) this.#listener?.onSecure?.();
    };
    this.#startTls(this.socket, { ...options, onSecure, onError: this.#onError });
  }

  #read(stream: Socket): void {
    this.#stream = stream;
    stream.on('data', this.#onData).on('error', this.#onError);
    stream.on('end', () => this.#end({ kind: 'closed', text: 'closed by the peer' })).resume();
  }

  readonly #onError = (error: NodeJS.ErrnoException): void => {
    const kind = isTlsError(error) ? 'tls' : NO_ANSWER.has(error.code ?? '') ? 'lost' : 'closed';
    this.#end({ kind, text: kind === 'tls' ? `TLS failed: ${error.code}` : error.message });
  };

  readonly #onData = (chunk: Buffer): void => {
    if (this.#hasEnded) return;
    this.#lastReadAtMs = this.#timers.nowMs();
    this.#decoder.append(chunk);
    for (let one = this.#next(); one !== null; one = this.#next()) {
      if (one.kind === 'command') this.#listener?.onCommand(one.args);
      else return this.#end({ kind: 'garbage', text: one.kind === 'nothing' ? 'an empty request' : one.text });
    }
  };

  /** Decodes one command at a time, because handling it may close the wire, start TLS or change the limits. */
  #next(): Decoded | null {
    return this.#hasEnded ? null : this.#decoder.next();
  }

  send(args: readonly (string | Buffer)[]): void {
    if (!this.#hasEnded) this.#stream.write(encodeCommand(args));
  }

  setLimits(limits: DecoderLimits): void {
    this.#decoder.setLimits(limits);
  }

  waitingBytes(): number {
    return this.#stream.writableLength;
  }

  lastReadAtMs(): number {
    return this.#lastReadAtMs;
  }

  finish(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#stream.end();
    this.#cancelFinish = this.#timers.after(FINISH_TIMEOUT_MS, () => this.#stream.destroy());
  }

  destroy(): void {
    this.#hasEnded = true;
    this.#stream.destroy();
  }

  #end(end: WireEnd): void {
    if (this.#hasEnded) return;
    this.destroy();
    this.#listener?.onEnd(end);
  }
}
