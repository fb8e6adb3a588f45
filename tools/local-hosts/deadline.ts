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
  /** The shortest pause between two polls. */
  readonly everyMs?: number;
}

/** Polling takes at most a fifth of the time, so that it does not slow down what it waits for. */
const PAUSE_PER_POLL_MS = 4;
const MAX_PAUSE_MS = 500;

/**
 * Throws `E_TIMEOUT` with the last result of `missing`. It always polls once more after the deadline, because the
 * machine may have been suspended.
 */
export async function waitUntil({ what, timeoutMs, timers, missing, everyMs = 20 }: Waiting): Promise<void> {
  const endMs = timers.nowMs() + timeoutMs;
  for (;;) {
    const beganMs = timers.nowMs();
    const reason = await missing();
    if (reason === null) return;
    if (beganMs >= endMs) throw new AppError('E_TIMEOUT', `waited ${timeoutMs / 1000} s for ${what}: ${reason}`);
    await pause(timers, Math.max(everyMs, Math.min(MAX_PAUSE_MS, PAUSE_PER_POLL_MS * (timers.nowMs() - beganMs))));
  }
}
