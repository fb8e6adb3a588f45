// Repeats the announcement of an address: some receivers ignore changes for a second, and switch tables age out.

import type { Cancel, Timers } from '../../../platform/timers.js';

export interface AnnouncerOptions {
  readonly timers: Timers;
  /**
   * Sends one announcement, or returns false to stop because the lease has expired. `index` counts from 0, and stays
   * constant from the first refresh on.
   */
  readonly announce: (index: number) => boolean;
}

/** Offsets from the first announcement. Linux locks an entry for a second; the last ones cover lost frames. */
const SCHEDULE_MS = [0, 100, 300, 1200, 2500, 5000, 10_000];
/** Less than a third of the usual switch ageing time (5 min). */
const REFRESH_MS = 60_000;

export class Announcer {
  readonly #options: AnnouncerOptions;
  #cancel: Cancel = () => undefined;

  constructor(options: AnnouncerOptions) {
    this.#options = options;
  }

  /** Restarts the schedule with an immediate announcement. */
  start(): void {
    this.#cancel();
    this.#send(0);
  }

  stop(): void {
    this.#cancel();
  }

  #send(index: number): void {
    const { timers, announce } = this.#options;
    if (!announce(index)) return;
    const pauseMs =
      (SCHEDULE_MS[index + 1] ?? REFRESH_MS) - (index + 1 < SCHEDULE_MS.length ? (SCHEDULE_MS[index] ?? 0) : 0);
    this.#cancel = timers.after(pauseMs, () => this.#send(Math.min(index + 1, SCHEDULE_MS.length)));
  }
}
