import type { Cancel, Timers } from '../../../platform/timers.js';

export interface AnnouncerOptions {
  readonly timers: Timers;
  /**
   * Sends the frames once, if this host still has the right to the address. False ends the announcements. `shot` counts
   * from 0 up to the first refresh; later refreshes have the same number.
   */
  readonly announce: (shot: number) => boolean;
}

/** Announces an address repeatedly: some receivers ignore changes for a second, and switches forget. */
export interface Announcer {
  /** From the beginning, at once. */
  start(): void;
  stop(): void;
}

/**
 * Times of the announcements, in ms after the first. Linux keeps an entry for a second, so some come later than that.
 * The last ones replace lost frames.
 */
const SCHEDULE_MS = [0, 100, 300, 1200, 2500, 5000, 10_000];
/** Less than a third of the time after which most switches forget an address (5 min). */
const REFRESH_MS = 60_000;

/** Silent until it is started. */
export function createAnnouncer({ timers, announce }: AnnouncerOptions): Announcer {
  let cancel: Cancel = () => undefined;
  const tell = (place: number): void => {
    if (!announce(place)) return;
    const pauseMs =
      (SCHEDULE_MS[place + 1] ?? REFRESH_MS) - (place + 1 < SCHEDULE_MS.length ? (SCHEDULE_MS[place] ?? 0) : 0);
    cancel = timers.after(pauseMs, () => tell(Math.min(place + 1, SCHEDULE_MS.length)));
  };
  return {
    start: () => {
      cancel();
      tell(0);
    },
    stop: () => cancel(),
  };
}
