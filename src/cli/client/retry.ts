import { AppError, type ErrorCode } from '../../platform/errors.js';
import { pause, systemTimers } from '../../platform/timers.js';
import { printable } from '../../platform/values/printable.js';
import type { Io } from '../terminal/io.js';

/** Which refusals are tried again, and for how long. */
export interface Patience {
  /** The refusals that may pass. */
  readonly codes: readonly ErrorCode[];
  readonly timeoutMs: number;
  /** Between two attempts, in ms. */
  readonly everyMs?: number;
}

/** Repeats a request that is safe to repeat, and prints each new reason. After the limit it throws the last refusal. */
export async function retry<T>(
  io: Io,
  { codes, timeoutMs, everyMs = 500 }: Patience,
  ask: () => Promise<T>,
): Promise<T> {
  const timers = io.timers ?? systemTimers;
  const untilMs = timers.nowMs() + timeoutMs;
  for (let told = ''; ; await pause(timers, everyMs)) {
    try {
      return await ask();
    } catch (error) {
      if (!(error instanceof AppError) || !codes.includes(error.code) || timers.nowMs() >= untilMs) throw error;
      if (error.message !== told) io.stderr.write(`waiting: ${printable(error.message.replace(/\s+/g, ' '))}\n`);
      told = error.message;
    }
  }
}
