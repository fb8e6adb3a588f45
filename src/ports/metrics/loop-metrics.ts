import { Histogram, type Registry } from 'prom-client';
import type { Cancel, Timers } from '../../platform/timers.js';

/** Each longer delay is noticed: no lease is shorter. More samples would be a third of all work at rest. In ms. */
const EVERY_MS = 500;
const BUCKETS_SECONDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5];

/** Measures how late a timer runs, because votes and leases would be as late. Returns a function that stops this. */
export function measureLoop(timers: Timers, registry: Registry): Cancel {
  const delays = new Histogram({
    name: 'quorate_event_loop_delay_seconds',
    help: 'How late the timers of the monitor run, because it was busy or had no processor.',
    buckets: BUCKETS_SECONDS,
    registers: [registry],
  });
  let cancel: Cancel = () => undefined;
  const measureNext = (): void => {
    const dueMs = timers.nowMs() + EVERY_MS;
    cancel = timers.after(EVERY_MS, () => {
      delays.observe(Math.max(0, timers.nowMs() - dueMs) / 1000);
      measureNext();
    });
  };
  measureNext();
  return () => cancel();
}
