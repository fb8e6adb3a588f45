// Polls a boolean condition with a deadline.

import { waitUntil } from '../../tools/local-hosts/deadline.js';
import { systemTimers, type Timers } from '../../src/platform/timers.js';

/** A timeout error names the condition, and includes the last error that it threw. */
export const waitFor = waitOn();

/** Makes a `waitFor` that uses this clock, and pauses for `everyMs` between attempts. */
export function waitOn(timers: Timers = systemTimers, everyMs = 10) {
  return async (what: string, condition: () => Promise<boolean> | boolean, timeoutMs = 30_000): Promise<void> => {
    const missing = async () => {
      try {
        return (await condition()) ? null : 'the condition is still false';
      } catch (error) {
        return String(error);
      }
    };
    await waitUntil({ what, timeoutMs, timers, missing, everyMs });
  };
}
