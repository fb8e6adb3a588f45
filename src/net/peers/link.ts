// An established connection to a peer: batches messages into frames, and enforces size limits and an idle timeout.

import type { DecoderLimits } from '../resp-codec/request-decoder.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import { decodeBatch, encodeBatch, type GroupMessage, type TopicMessage } from './message-codec.js';
import type { Wire } from './handshake/wire.js';

export interface PeerLinkOptions {
  readonly wire: Wire;
  readonly timers: Timers;
  /** A link is dropped after this time without input. */
  readonly idleTimeoutMs: number;
  readonly onMessage: (message: GroupMessage | TopicMessage) => void;
  /** Called when an invalid message, or part of one, is skipped. */
  readonly onBadMessage: (reason: string) => void;
  /** Called when the link is dropped because one of its own limits is reached. */
  readonly onLimit: (limit: LinkLimit) => void;
  /** Exactly once, unless the link was finished. */
  readonly onEnd: (reason: string, isClosed: boolean) => void;
}

export interface LinkLimit {
  readonly reason: string;
  readonly hint: string;
}

const TOO_LARGE: LinkLimit = {
  reason: 'a message exceeds the maximum frame size',
  hint: 'please report this bug',
};
const UNREAD: LinkLimit = {
  reason: 'the peer is not reading',
  hint: 'check the network and the load on the peer',
};

export const MAX_FRAME_BYTES = 1_048_576;
/** Maximum output buffered for a peer that is not reading. */
const MAX_WAITING_BYTES = 4 * 1_048_576;

/** Lets pending input be read before the idle timeout fires, in case this process was suspended. */
const GRACE_MS = 50;

const FRAME_LIMITS: DecoderLimits = {
  isAuthenticated: true,
  maxArgs: 2,
  maxBulkBytes: MAX_FRAME_BYTES,
  maxRequestBytes: MAX_FRAME_BYTES + 1024,
};

export class PeerLink {
  readonly #options: PeerLinkOptions;
  #waiting: string[] = [];
  #waitingLength = 0;
  #hasEnded = false;
  #cancelWatch: Cancel = () => undefined;

  constructor(options: PeerLinkOptions) {
    this.#options = options;
    options.wire.setLimits(FRAME_LIMITS);
    options.wire.listen({
      onCommand: (args) => this.#receive(args),
      onEnd: (end) => this.#end(end.text, end.kind === 'closed'),
    });
    this.#watch(false);
  }

  /** Messages sent in the same turn of the event loop are batched, in order. */
  send(encoded: string): void {
    if (this.#hasEnded) return;
    // Two bytes are for the brackets. UTF-8 needs at most three bytes a character, so only long messages are measured.
    if (encoded.length * 3 + 2 > MAX_FRAME_BYTES && Buffer.byteLength(encoded) + 2 > MAX_FRAME_BYTES) {
      return this.#exceed(TOO_LARGE);
    }
    if (this.#waiting.length === 0) queueMicrotask(() => this.#flush());
    this.#waiting.push(encoded);
    this.#waitingLength += encoded.length;
    if (this.#waitingLength > MAX_FRAME_BYTES) this.#flush();
  }

  /** Flushes, then closes; no callback follows. */
  finish(): void {
    this.#flush();
    if (this.#hasEnded) return;
    this.#stop();
    this.#options.wire.finish();
  }

  /** Closes immediately; `onEnd` follows. */
  drop(reason: string): void {
    this.#options.wire.destroy();
    this.#end(reason, false);
  }

  #flush(): void {
    if (this.#hasEnded) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#waitingLength = 0;
    for (const body of batchesOf(waiting)) {
      this.#options.wire.send(['FRAME', body]);
      if (this.#options.wire.waitingBytes() > MAX_WAITING_BYTES) return this.#exceed(UNREAD);
    }
  }

  #exceed(limit: LinkLimit): void {
    this.#options.onLimit(limit);
    this.drop(limit.reason);
  }

  #receive(args: readonly Buffer[]): void {
    const [name, body] = args;
    if (body === undefined || name?.toString() !== 'FRAME') return this.drop('the peer sent an unexpected command');
    const batch = decodeBatch(body);
    if (!batch.isValid) return this.drop(`the peer sent a malformed frame: ${batch.reason}`);
    for (const entry of batch.entries) {
      if (this.#hasEnded) return;
      const problem = entry.isValid ? entry.omitted : entry.reason;
      if (problem !== null) this.#options.onBadMessage(problem);
      if (entry.isValid) this.#options.onMessage(entry);
    }
  }

  #watch(isGrace: boolean): void {
    const { wire, timers, idleTimeoutMs } = this.#options;
    const remainingMs = wire.lastReadAtMs() + idleTimeoutMs - timers.nowMs();
    if (remainingMs <= 0 && isGrace) return this.drop(`no data received for ${idleTimeoutMs} ms`);
    const waitMs = remainingMs > 0 ? remainingMs : GRACE_MS;
    this.#cancelWatch = timers.after(waitMs, () => this.#watch(remainingMs <= 0));
  }

  #stop(): void {
    this.#hasEnded = true;
    this.#waiting = [];
    this.#cancelWatch();
  }

  #end(reason: string, isClosed: boolean): void {
    if (this.#hasEnded) return;
    this.#stop();
    this.#options.onEnd(reason, isClosed);
  }
}

/** Packs the messages, in order, into as few frames as possible. */
function batchesOf(encoded: readonly string[]): Buffer[] {
  const bodies: Buffer[] = [];
  let batch: string[] = [];
  let bytes = 2;
  for (const one of encoded) {
    const size = Buffer.byteLength(one) + 1;
    if (batch.length > 0 && bytes + size > MAX_FRAME_BYTES) {
      bodies.push(Buffer.from(encodeBatch(batch)));
      batch = [];
      bytes = 2;
    }
    batch.push(one);
    bytes += size;
  }
  if (batch.length > 0) bodies.push(Buffer.from(encodeBatch(batch)));
  return bodies;
}
