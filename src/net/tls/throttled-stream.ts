// A stream between a socket and its TLS layer. It releases input only during the client's time slice. TLS processes
// that input synchronously, so the scheduler can charge the cost to the client.

import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

export interface ThrottledStreamOptions {
  readonly socket: Socket;
  /** Calls `run` once per time slice until it returns false. */
  readonly schedule: (run: () => boolean) => void;
  /** Called in the first slice to attach TLS to this stream. */
  readonly begin: () => void;
}

/** The socket is paused above this. A ClientHello is smaller. */
const MAX_BUFFERED_BYTES = 16_384;
/** Input per slice. Even this much can cost TLS several milliseconds. */
const MAX_CHUNK_BYTES = 8192;
const EMPTY = Buffer.alloc(0);

export class ThrottledStream extends Duplex {
  readonly #options: ThrottledStreamOptions;
  #buffered: Buffer = EMPTY;
  #hasBegun = false;
  #hasEnded = false;
  #isWanted = true;
  #isWaiting = false;

  constructor(options: ThrottledStreamOptions) {
    super();
    this.#options = options;
    const { socket } = options;
    // Otherwise the client's FIN would close our side before TLS has replied.
    socket.allowHalfOpen = true;
    socket
      .on('data', (bytes: Buffer) => this.receive(bytes))
      .on('end', () => this.#end())
      .on('close', () => this.destroy());
  }

  receive(bytes: Buffer): void {
    this.#buffered = this.#buffered.length === 0 ? bytes : Buffer.concat([this.#buffered, bytes]);
    if (this.#buffered.length > MAX_BUFFERED_BYTES) this.#options.socket.pause();
    this.#requestSlice();
  }

  /** Data pushed from within `_read` is delivered asynchronously, outside the slice, hence the microtask. */
  override _read(): void {
    this.#isWanted = true;
    if (this.#buffered.length > 0) queueMicrotask(() => this.#requestSlice());
  }

  override _write(bytes: Buffer, _encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    this.#options.socket.write(bytes, done);
  }

  override _final(done: () => void): void {
    this.#options.socket.end(done);
  }

  override _destroy(cause: Error | null, done: (error: Error | null) => void): void {
    this.#options.socket.destroy();
    done(cause);
  }

  #requestSlice(): void {
    if (this.#isWaiting || !this.#hasMore()) return;
    this.#isWaiting = true;
    this.#options.schedule(() => {
      if (!this.destroyed) this.#forward();
      this.#isWaiting = this.#hasMore();
      return this.#isWaiting;
    });
  }

  #hasMore(): boolean {
    return this.#isWanted && this.#buffered.length > 0 && !this.destroyed;
  }

  #forward(): void {
    if (!this.#hasBegun) {
      this.#hasBegun = true;
      this.#options.begin();
      // A stream delivers synchronously only after its first `read`.
      this.read(0);
    }
    const chunk = this.#buffered.subarray(0, MAX_CHUNK_BYTES);
    this.#buffered = this.#buffered.subarray(MAX_CHUNK_BYTES);
    this.#isWanted = this.push(chunk);
    if (this.#buffered.length <= MAX_BUFFERED_BYTES) this.#options.socket.resume();
    if (this.#buffered.length === 0 && this.#hasEnded) this.push(null);
  }

  #end(): void {
    this.#hasEnded = true;
    // A client that disconnects before the ServerHello cannot complete the handshake.
    if (!this.#hasBegun) this.destroy();
    else if (this.#buffered.length === 0) this.push(null);
  }
}
