import type { Cancel, Timers } from '../../../platform/timers.js';

export interface AnnouncerOptions {
  readonly timers: Timers;
  /**
   * Sends the frames once, if this host still has the right to the address. False ends the announcements. `shot` counts
   * from 0 up to the first refresh; later refreshes have the same number.
   */
  readonly announce: (shot: number) => boolean;
}

/**
 * Times of the announcements, in ms after the first. Linux keeps an entry for a second, so some come later than that.
 * The last ones replace lost frames.
 */
const SCHEDULE_MS = [0, 100, 300, 1200, 2500, 5000, 10_000];
/** Less than a third of the time after which most switches forget an address (5 min). */
const REFRESH_MS = 60_000;

/**
 * Announces an address repeatedly: some receivers ignore changes for a second, and switches forget. Silent until it is
 * started.
 */
export class Announcer {
  readonly #options: AnnouncerOptions;
  #cancel: Cancel = () => undefined;

  constructor(options: AnnouncerOptions) {
    this.#options = options;
  }

  /** From the beginning, at once. */
  start(): void {
    this.#cancel();
    this.#tell(0);
  }

  stop(): void {
    this.#cancel();
  }

  #tell(place: number): void {
    const { timers, announce } = this.#options;
    if (!announce(place)) return;
    const pauseMs =
      (SCHEDULE_MS[place + 1] ?? REFRESH_MS) - (place + 1 < SCHEDULE_MS.length ? (SCHEDULE_MS[place] ?? 0) : 0);
    this.#cancel = timers.after(pauseMs, () => this.#tell(Math.min(place + 1, SCHEDULE_MS.length)));
  }
}
