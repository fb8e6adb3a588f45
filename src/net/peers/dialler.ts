import type { Socket } from 'node:net';
import type { Cancel, Timers } from '../../platform/timers.js';

/** Keeps trying to reach one peer. Between `onConnected` and `again` it does nothing. */
export interface Dialler {
  /** The last connection has ended, or must be replaced: connects again after a delay. */
  again(): void;
  close(): void;
}

export interface DiallerOptions {
  /** Begins a connection to the peer. */
  readonly open: () => Socket;
  readonly timers: Timers;
  /** A number of [0, 1): keeps several monitors from dialling at the same time. */
  readonly random: () => number;
  /** `tookMs`: a measure of the network delay. */
  readonly onConnected: (socket: Socket, tookMs: number) => void;
  readonly onUnreachable: (reason: string) => void;
}

/** After this time without an answer another attempt starts, while the first goes on: a slow network answers late. */
const PATIENCE_MS = 1000;
/** Attempts to one peer at the same time; one more ends the oldest. */
const MAX_ATTEMPTS = 10;
const FIRST_DELAY_MS = 50;
const LAST_DELAY_MS = 1000;
const JITTER = 0.2;

/** Delays double from 50 ms to the longest. A connection that lasted longer than that resets them. */
export function createDialler(options: DiallerOptions): Dialler {
  return new PatientDialler(options);
}

class PatientDialler implements Dialler {
  readonly #options: DiallerOptions;
  /** Attempts without an answer, the oldest first. */
  readonly #attempts = new Set<Socket>();
  #delayMs = FIRST_DELAY_MS;
  #connectedAtMs = 0;
  #cancelTimer: Cancel;
  #state: 'dialling' | 'waiting' | 'connected' | 'closed' = 'waiting';

  constructor(options: DiallerOptions) {
    this.#options = options;
    this.#cancelTimer = options.timers.after(0, () => this.#dial());
  }

  again(): void {
    if (this.#state !== 'connected') return;
    if (this.#options.timers.nowMs() - this.#connectedAtMs > LAST_DELAY_MS) this.#delayMs = FIRST_DELAY_MS;
    this.#retry();
  }

  close(): void {
    this.#state = 'closed';
    this.#cancelTimer();
    this.#giveUpAll();
  }

  #dial(): void {
    const { open, timers, onConnected } = this.#options;
    const beganAtMs = timers.nowMs();
    const socket = open();
    this.#state = 'dialling';
    this.#attempts.add(socket);
    const fail = (reason: string): void => {
      const isLatest = [...this.#attempts].at(-1) === socket;
      if (!this.#attempts.delete(socket)) return;
      socket.destroy();
      if (isLatest && this.#state === 'dialling') this.#miss(reason);
    };
    // Stays when the caller has the socket: an error without a listener would end the process.
    socket.on('error', (error) => fail(error.message));
    socket.once('close', () => fail('closed'));
    socket.once('connect', () => {
      if (!this.#attempts.delete(socket)) return;
      this.#cancelTimer();
      this.#giveUpAll();
      this.#state = 'connected';
      this.#connectedAtMs = timers.nowMs();
      onConnected(socket, this.#connectedAtMs - beganAtMs);
    });
    this.#cancelTimer = timers.after(PATIENCE_MS, () => this.#miss('no answer'));
  }

  #miss(reason: string): void {
    this.#cancelTimer();
    this.#options.onUnreachable(reason);
    this.#retry();
  }

  #retry(): void {
    const [oldest] = this.#attempts;
    if (oldest !== undefined && this.#attempts.size >= MAX_ATTEMPTS) this.#giveUp(oldest);
    const waitMs = this.#delayMs * (1 + JITTER * (this.#options.random() - 0.5));
    this.#delayMs = Math.min(this.#delayMs * 2, LAST_DELAY_MS);
    this.#state = 'waiting';
    this.#cancelTimer = this.#options.timers.after(waitMs, () => this.#dial());
  }

  #giveUpAll(): void {
    for (const socket of this.#attempts) this.#giveUp(socket);
  }

  #giveUp(socket: Socket): void {
    this.#attempts.delete(socket);
    socket.destroy();
  }
}
