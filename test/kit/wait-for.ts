import { waitUntil } from '../../tools/local-hosts/deadline.js';
import { systemTimers as timers } from '../../src/platform/timers.js';

/** Polls until the condition holds. After the limit it throws, with the name of the condition and the last error. */
export async function waitFor(
  what: string,
  condition: () => Promise<boolean> | boolean,
  timeoutMs = 30_000,
): Promise<void> {
  const missing = async () => {
    try {
      return (await condition()) ? null : 'it has not come';
    } catch (error) {
      return String(error);
    }
  };
  await waitUntil({ what, timeoutMs, timers, missing, everyMs: 10 });
}
