// Polling with a deadline, and an error that says what was still missing.

import { AppError } from '../../src/platform/errors.js';
import { pause, type Timers } from '../../src/platform/timers.js';

export interface Waiting {
  /** Completes the message "waited N s for ...". */
  readonly what: string;
  readonly timeoutMs: number;
  readonly timers: Timers;
  /** Null once the condition holds; otherwise what is still missing. */
  readonly missing: () => Promise<string | null> | string | null;
  readonly everyMs?: number;
}

/**
 * Throws `E_TIMEOUT` with the last result of `missing`. It always polls once more after the deadline, because the
 * machine may have been suspended.
 */
export async function waitUntil({ what, timeoutMs, timers, missing, everyMs = 20 }: Waiting): Promise<void> {
  const endMs = timers.nowMs() + timeoutMs;
  for (;;) {
    const isLast = timers.nowMs() >= endMs;
    const reason = await missing();
    if (reason === null) return;
    if (isLast) throw new AppError('E_TIMEOUT', `waited ${timeoutMs / 1000} s for ${what}: ${reason}`);
    await pause(timers, everyMs);
  }
}
