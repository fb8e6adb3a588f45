import type { Timers } from './timers.js';

/** Work that must not take for ever. */
export interface Limited<T> {
  readonly timers: Timers;
  readonly timeoutMs: number;
  readonly work: Promise<T>;
  /** Gives the outcome when the time is over; `work` goes on, but its result is ignored. */
  readonly onLimit: () => T | Promise<T>;
}

/** The outcome of `work`, or of `onLimit` when the work takes longer than its limit. */
export function within<T>({ timers, timeoutMs, work, onLimit }: Limited<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = timers.after(timeoutMs, () => resolve(onLimit()));
    work.then(resolve, reject).finally(cancel);
  });
}
