// Spreads a burst of work for many groups over time.

import type { Cancel, Timers } from './timers.js';

const PERIOD_MS = 50;

/** Admits a limited number of keys in each period. The work of an admitted key runs at once, however often it comes. */
export class Pacer {
  readonly #timers: Timers;
  readonly #keysPerPeriod: number;
  readonly #admitted = new Set<string>();
  readonly #waiting = new Map<string, () => void>();
  #endMs = 0;
  #cancel: Cancel | null = null;

  constructor(timers: Timers, keysPerPeriod: number) {
    this.#timers = timers;
    this.#keysPerPeriod = keysPerPeriod;
  }

  /** Replaces any work that is waiting under the same key. */
  run(key: string, work: () => void): void {
    if (this.#waiting.size === 0 && this.#timers.nowMs() >= this.#endMs) this.#beginPeriod();
    if (this.#admitted.has(key) || this.#admitted.size < this.#keysPerPeriod) {
      this.#admitted.add(key);
      return work();
    }
    this.#waiting.set(key, work);
    this.#cancel ??= this.#timers.after(PERIOD_MS, () => this.#resume());
  }

  /** Discards the waiting work. */
  close(): void {
    this.#cancel?.();
    this.#waiting.clear();
  }

  #beginPeriod(): void {
    this.#admitted.clear();
    this.#endMs = this.#timers.nowMs() + PERIOD_MS;
  }

  #resume(): void {
    this.#beginPeriod();
    const due: (() => void)[] = [];
    for (const [key, work] of this.#waiting) {
      if (due.length === this.#keysPerPeriod) break;
      this.#waiting.delete(key);
      this.#admitted.add(key);
      due.push(work);
    }
    this.#cancel = this.#waiting.size === 0 ? null : this.#timers.after(PERIOD_MS, () => this.#resume());
    for (const work of due) work();
  }
}
