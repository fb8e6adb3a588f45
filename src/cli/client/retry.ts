// Retries idempotent requests after transient errors.

import { AppError, type ErrorCode } from '../../platform/errors.js';
import { pause, systemTimers } from '../../platform/timers.js';
import { printable } from '../../platform/values/printable.js';
import type { Io } from '../terminal/io.js';

export interface RetryPolicy {
  /** The errors to treat as transient. */
  readonly codes: readonly ErrorCode[];
  readonly timeoutMs: number;
  /** Delay between attempts. */
  readonly everyMs?: number;
  /** Precedes each reason, to tell concurrent requests apart. */
  readonly prefix?: string;
}

/** Prints each new reason for waiting, and throws the last error on timeout. */
export async function retry<T>(
  io: Io,
  { codes, timeoutMs, everyMs = 500, prefix = '' }: RetryPolicy,
  request: () => Promise<T>,
): Promise<T> {
  const timers = io.timers ?? systemTimers;
  const untilMs = timers.nowMs() + timeoutMs;
  for (let printed = ''; ; await pause(timers, everyMs)) {
    try {
      return await request();
    } catch (error) {
      if (!(error instanceof AppError) || !codes.includes(error.code) || timers.nowMs() >= untilMs) throw error;
      if (error.message !== printed)
        io.stderr.write(`waiting: ${printable(prefix + error.message.replace(/\s+/g, ' '))}\n`);
      printed = error.message;
    }
  }
}
