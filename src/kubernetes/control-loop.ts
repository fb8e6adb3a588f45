// Repeats one step of reconciliation, and remembers why it keeps failing.

import { errorMessage } from '../platform/errors.js';
import type { Cancel, Timers } from '../platform/timers.js';

export interface ControlLoopOptions {
  /** Resolves with the time until the next step, in ms. */
  readonly step: () => Promise<number>;
  /** Called with the reason when several steps in a row have failed, and with null when one succeeds again. */
  readonly onProblem: (reason: string | null) => void;
  readonly timers: Timers;
}

const BACKOFF_MS = { min: 250, max: 4000 };
const FAILURES_TO_REPORT = 3;

/** Idle until the first `wake`. Steps never overlap. */
export class ControlLoop {
  readonly #options: ControlLoopOptions;
  #state: 'waiting' | 'running' | 'running-again' = 'waiting';
  #failures = 0;
  #cancel: Cancel = () => undefined;
  #isClosed = false;

  constructor(options: ControlLoopOptions) {
    this.#options = options;
  }

  /** Takes a step as soon as possible. */
  wake(): void {
    if (this.#state === 'waiting') this.#schedule(0);
    else this.#state = 'running-again';
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
  }

  #schedule(delayMs: number): void {
    this.#cancel();
    if (this.#isClosed) return;
    this.#cancel = this.#options.timers.after(this.#state === 'running-again' ? 0 : delayMs, () => {
      this.#state = 'running';
      void this.#step().then((nextMs) => this.#schedule(nextMs));
    });
    this.#state = 'waiting';
  }

  async #step(): Promise<number> {
    const { step, onProblem } = this.#options;
    try {
      const delayMs = await step();
      if (this.#failures >= FAILURES_TO_REPORT && !this.#isClosed) onProblem(null);
      this.#failures = 0;
      return delayMs;
    } catch (error) {
      this.#failures += 1;
      if (this.#failures >= FAILURES_TO_REPORT && !this.#isClosed) onProblem(errorMessage(error));
      return Math.min(BACKOFF_MS.max, BACKOFF_MS.min * 2 ** (this.#failures - 1));
    }
  }
}
