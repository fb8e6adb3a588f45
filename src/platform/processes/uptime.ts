// Deadlines that can be passed to other processes. /proc/uptime is system-wide and keeps running during suspend.

import { readFileSync } from 'node:fs';

/** Returns seconds since boot. */
export function uptimeAfter(afterMs: number): string {
  const nowSeconds = Number(readFileSync('/proc/uptime', 'latin1').split(' ')[0]);
  return (nowSeconds + Math.max(0, afterMs) / 1000).toFixed(3);
}

/** A monotonic clock shared by all processes on a host. It is precise, but stands still during suspend. */
export function hostNowMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}
