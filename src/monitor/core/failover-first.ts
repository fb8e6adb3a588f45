// Briefly defers page loads, scrapes and health checks during a failover.

import type { Supervisor } from '../../api/supervisor.js';
import type { Scheduler, Work } from '../../net/client-limits/scheduler.js';
import type { Cancel, Timers } from '../../platform/timers.js';

/** A failover that takes longer is waiting for disks or leases, not for this thread. */
const MAX_DELAY_MS = 150;

/** How long clients that look up the new master have priority. */
const CLIENTS_MS = 15;

/** Keeps a series of failovers from starving HTTP requests. */
const MIN_INTERVAL_MS = 1000;

export function putFailoverFirst(options: {
  scheduler: Scheduler;
  supervisor: Pick<Supervisor, 'listen'>;
  timers: Timers;
}): Scheduler {
  const { scheduler, supervisor, timers } = options;
  let waiting: (readonly [sender: string, work: Work])[] | null = null;
  let startedAtMs = Number.NEGATIVE_INFINITY;
  let cancel: Cancel = () => undefined;
  const resumeAfter = (ms: number): void => {
    cancel();
    cancel = timers.after(ms, () => {
      const due = waiting ?? [];
      waiting = null;
      for (const [sender, work] of due) scheduler.schedule(sender, work);
    });
  };
  const stopListening = supervisor.listen((_group, { kind }) => {
    const lastedMs = timers.nowMs() - startedAtMs;
    if (kind === 'masterChanged' && lastedMs + CLIENTS_MS < MAX_DELAY_MS) resumeAfter(CLIENTS_MS);
    if (kind !== 'masterDown' || lastedMs < MIN_INTERVAL_MS) return;
    startedAtMs = timers.nowMs();
    waiting ??= [];
    resumeAfter(MAX_DELAY_MS);
  });
  return {
    schedule: (sender, work) =>
      waiting === null ? scheduler.schedule(sender, work) : void waiting.push([sender, work]),
    close: () => {
      stopListening();
      cancel();
    },
  };
}
