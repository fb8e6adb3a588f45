import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

export interface ThrottledStreamOptions {
  readonly socket: Socket;
  /** Runs this in the client's turn, and again in the next one while it returns true. */
  readonly schedule: (run: () => boolean) => void;
  /** Called in the first turn: puts TLS on the gate. */
  readonly begin: () => void;
}

/** While more bytes than this wait, nothing is read from the socket. The first message of a handshake is smaller. */
const MAX_BUFFERED_BYTES = 16_384;
/** Given to TLS in one turn. A client can make TLS work for some ms with it. */
const MAX_CHUNK_BYTES = 8192;
const EMPTY = Buffer.alloc(0);

/**
 * Stands between a connection and its TLS, which gets what the client sends only in the client's turn, and then does
 * its work at once.
 */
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
    // Otherwise the socket would end its side with the client's, before TLS has answered.
    socket.allowHalfOpen = true;
    socket
      .on('data', (bytes: Buffer) => this.receive(bytes))
      .on('end', () => this.#end())
      .on('close', () => this.destroy());
  }

  /** Takes what the client has sent. */
  receive(bytes: Buffer): void {
    this.#buffered = this.#buffered.length === 0 ? bytes : Buffer.concat([this.#buffered, bytes]);
    if (this.#buffered.length > MAX_BUFFERED_BYTES) this.#options.socket.pause();
    this.#requestSlice();
  }

  /** What is pushed before this returns would reach TLS later, after the turn. */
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
      // Before its first `read`, a stream passes nothing on at once.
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
    // A client that leaves before the first answer cannot complete the handshake.
    if (!this.#hasBegun) this.destroy();
    else if (this.#buffered.length === 0) this.push(null);
  }
}
