// Connects to one peer, retrying with exponential backoff. A connection that outlasts the maximum delay resets it.

import type { Socket } from 'node:net';
import type { Cancel, Timers } from '../../platform/timers.js';

export interface DiallerOptions {
  readonly open: () => Socket;
  readonly timers: Timers;
  /** In [0, 1), for jitter. */
  readonly random: () => number;
  /** `tookMs`: a measure of the network delay. */
  readonly onConnected: (socket: Socket, tookMs: number) => void;
  readonly onUnreachable: (reason: string) => void;
}

/** After this time a new attempt starts in parallel, since on a slow network the first may still succeed. */
const ATTEMPT_DELAY_MS = 1000;
/** Concurrent attempts; beyond this the oldest is aborted. */
const MAX_ATTEMPTS = 10;
const MIN_DELAY_MS = 50;
const MAX_DELAY_MS = 1000;
/**
 * A restarted monitor fences its master unless it has a lease within half a second, and cannot dial a lower ID itself.
 * So the delay does not grow for a while after its exit.
 */
const RESTART = { withinMs: 10_000, everyMs: 100 };
const JITTER = 0.2;

/** Idle between `onConnected` and `again`. */
export class Dialler {
  readonly #options: DiallerOptions;
  /** Pending attempts, oldest first. */
  readonly #attempts = new Set<Socket>();
  #delayMs = MIN_DELAY_MS;
  #connectedAtMs = 0;
  #restartUntilMs = Number.NEGATIVE_INFINITY;
  #cancelTimer: Cancel;
  #state: 'dialling' | 'waiting' | 'connected' | 'closed' = 'waiting';

  constructor(options: DiallerOptions) {
    this.#options = options;
    this.#cancelTimer = options.timers.after(0, () => this.#dial());
  }

  /** Reconnects after a delay, because the connection was lost or must be replaced. `isRestarting`: the peer has exited. */
  again({ isRestarting } = { isRestarting: false }): void {
    if (this.#state !== 'connected') return;
    if (isRestarting) this.#restartUntilMs = this.#options.timers.nowMs() + RESTART.withinMs;
    if (this.#options.timers.nowMs() - this.#connectedAtMs > MAX_DELAY_MS) this.#delayMs = MIN_DELAY_MS;
    this.#retry();
  }

  close(): void {
    this.#state = 'closed';
    this.#cancelTimer();
    this.#abortAll();
  }

  #dial(): void {
    const { open, timers, onConnected } = this.#options;
    const startedAtMs = timers.nowMs();
    const socket = open();
    this.#state = 'dialling';
    this.#attempts.add(socket);
    const fail = (reason: string): void => {
      const isLatest = [...this.#attempts].at(-1) === socket;
      if (!this.#attempts.delete(socket)) return;
      socket.destroy();
      if (isLatest && this.#state === 'dialling') this.#miss(reason);
    };
    // Stays attached after the socket is handed over: an unhandled error would crash the process.
    socket.on('error', (error) => fail(error.message));
    socket.once('close', () => fail('closed'));
    socket.once('connect', () => {
      if (!this.#attempts.delete(socket)) return;
      this.#cancelTimer();
      this.#abortAll();
      this.#state = 'connected';
      this.#connectedAtMs = timers.nowMs();
      onConnected(socket, this.#connectedAtMs - startedAtMs);
    });
    this.#cancelTimer = timers.after(ATTEMPT_DELAY_MS, () => this.#miss('no response'));
  }

  #miss(reason: string): void {
    this.#cancelTimer();
    this.#options.onUnreachable(reason);
    if (this.#options.timers.nowMs() < this.#restartUntilMs) this.#delayMs = RESTART.everyMs;
    this.#retry();
  }

  #retry(): void {
    const [oldest] = this.#attempts;
    if (oldest !== undefined && this.#attempts.size >= MAX_ATTEMPTS) this.#abort(oldest);
    const waitMs = this.#delayMs * (1 + JITTER * (this.#options.random() - 0.5));
    this.#delayMs = Math.min(this.#delayMs * 2, MAX_DELAY_MS);
    this.#state = 'waiting';
    this.#cancelTimer = this.#options.timers.after(waitMs, () => this.#dial());
  }

  #abortAll(): void {
    for (const socket of this.#attempts) this.#abort(socket);
  }

  #abort(socket: Socket): void {
    this.#attempts.delete(socket);
    socket.destroy();
  }
}
