import type { Supervisor } from '../api/supervisor.js';
import type { Scheduler, Work } from '../net/client-limits/scheduler.js';
import type { Cancel, Timers } from '../platform/timers.js';

/** The longest wait, in ms. A failover that takes longer waits for disks or leases, not for this thread. */
const LONGEST_MS = 150;

/** When the new master is known, its clients come first for this long, in ms. */
const CLIENTS_MS = 15;

/** The least time from one wait to the next, in ms. Many failovers must not keep pages and probes waiting. */
const EVERY_MS = 1000;

/** Turns for pages, scrapes and probes: they wait for a moment while a lost master is replaced. */
export function putFailoverFirst(options: {
  scheduler: Scheduler;
  supervisor: Pick<Supervisor, 'listen'>;
  timers: Timers;
}): Scheduler {
  const { scheduler, supervisor, timers } = options;
  let waiting: (readonly [sender: string, work: Work])[] | null = null;
  let beganAtMs = Number.NEGATIVE_INFINITY;
  let cancel: Cancel = () => undefined;
  const goOnAfter = (ms: number): void => {
    cancel();
    cancel = timers.after(ms, () => {
      const due = waiting ?? [];
      waiting = null;
      for (const [sender, work] of due) scheduler.schedule(sender, work);
    });
  };
  const stopListening = supervisor.listen((_group, { kind }) => {
    const lastedMs = timers.nowMs() - beganAtMs;
    if (kind === 'masterChanged' && lastedMs + CLIENTS_MS < LONGEST_MS) goOnAfter(CLIENTS_MS);
    if (kind !== 'masterDown' || lastedMs < EVERY_MS) return;
    beganAtMs = timers.nowMs();
    waiting ??= [];
    goOnAfter(LONGEST_MS);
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
