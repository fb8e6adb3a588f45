import { AppError } from '../../src/platform/errors.js';
import { pause, type Timers } from '../../src/platform/timers.js';

/** An event to wait for. */
export interface Waiting {
  /** Its name; completes "waited N s for". */
  readonly what: string;
  readonly timeoutMs: number;
  readonly timers: Timers;
  /** Null when it has happened; otherwise what is still missing. */
  readonly missing: () => Promise<string | null> | string | null;
  readonly everyMs?: number;
}

/**
 * Asks again and again until nothing is missing. After the limit it fails with `E_TIMEOUT` and the last answer. It
 * always asks once more after the limit, because the machine may have been paused before.
 */
export async function waitUntil({ what, timeoutMs, timers, missing, everyMs = 20 }: Waiting): Promise<void> {
  const endMs = timers.nowMs() + timeoutMs;
  for (;;) {
    const isLast = timers.nowMs() >= endMs;
    const lack = await missing();
    if (lack === null) return;
    if (isLast) throw new AppError('E_TIMEOUT', `waited ${timeoutMs / 1000} s for ${what}: ${lack}`);
    await pause(timers, everyMs);
  }
}
