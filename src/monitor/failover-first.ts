import type { Supervisor } from '../api/supervisor.js';
import type { Scheduler, Work } from '../net/client-limits/scheduler.js';
import type { Cancel, Timers } from '../platform/timers.js';

/** The longest wait, in ms. A failover that takes longer waits for disks or leases, not for this thread. */
const MAX_DELAY_MS = 150;

/** When the new master is known, its clients come first for this long, in ms. */
const CLIENTS_MS = 15;

/** The least time from one wait to the next, in ms. Many failovers must not keep pages and probes waiting. */
const MIN_INTERVAL_MS = 1000;

/** Turns for pages, scrapes and probes: they wait for a moment while a lost master is replaced. */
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
