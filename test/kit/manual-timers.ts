// A clock that only the test advances.

import type { Timers } from '../../src/platform/timers.js';

export interface ManualTimers extends Timers {
  /** Runs the timers that become due, in order. */
  advance(ms: number): void;
  /** The remaining delays of all pending timers. */
  waiting(): number[];
}

export function createManualTimers(): ManualTimers {
  let now = 0;
  const due = new Map<object, { atMs: number; run: () => void }>();
  const next = () => [...due].toSorted(([, a], [, b]) => a.atMs - b.atMs)[0];
  return {
    nowMs: () => now,
    after(ms, run) {
      const key = {};
      due.set(key, { atMs: now + ms, run });
      return () => void due.delete(key);
    },
    advance(ms) {
      const end = now + ms;
      for (let first = next(); first !== undefined && first[1].atMs <= end; first = next()) {
        due.delete(first[0]);
        now = first[1].atMs;
        first[1].run();
      }
      now = end;
    },
    waiting: () => [...due.values()].map((one) => one.atMs - now),
  };
}
