// Clocks, timers and timeouts. Code outside the core gets its time from `Timers`, so tests can substitute a manual
// clock.

import { uptime } from 'node:os';
import { performance } from 'node:perf_hooks';

export interface Timers {
  /** Monotonic, and keeps running while the host is suspended. */
  nowMs(): number;
  after(ms: number, run: () => void): Cancel;
}

export type Cancel = () => void;

export function pause(timers: Timers, ms: number): Promise<void> {
  return new Promise((resolve) => void timers.after(ms, resolve));
}

/** How long a loop over all groups may keep the event loop, on which the leases are renewed. */
export const SLICE_MS = 2;
/** If other work keeps the event loop busy, a slice grows to half of that time. Otherwise the loop would starve. */
const MAX_SLICE_MS = 50;

/** Like `map`, but one item at a time, and it yields to the event loop after each slice of time. */
export async function mapInSlices<T, U>(
  timers: Timers,
  items: Iterable<T>,
  map: (item: T) => U | Promise<U>,
): Promise<U[]> {
  const results: U[] = [];
  let untilMs = timers.nowMs() + SLICE_MS;
  for (const item of items) {
    if (timers.nowMs() >= untilMs) {
      const yieldedMs = timers.nowMs();
      await new Promise<void>(afterPoll);
      untilMs = timers.nowMs() + Math.min(MAX_SLICE_MS, Math.max(SLICE_MS, (timers.nowMs() - yieldedMs) / 2));
    }
    results.push(await map(item));
  }
  return results;
}

/** Runs the callback once the event loop has served its timers and sockets. It involves no clock. */
export function afterPoll(run: () => void): void {
  setImmediate(run);
}

/** Polls until `isDone`, or until the time is up. */
export async function pollUntil(
  timers: Timers,
  isDone: () => boolean,
  { timeoutMs, everyMs }: { readonly timeoutMs: number; readonly everyMs: number },
): Promise<void> {
  const untilMs = timers.nowMs() + timeoutMs;
  while (!isDone() && timers.nowMs() < untilMs) await pause(timers, everyMs);
}

export interface Clocks {
  /** Stops during suspend. */
  readonly monotonicMs: () => number;
  /** Runs during suspend, but costs a file read and has a resolution of 10 ms. */
  readonly uptimeMs: () => number;
  /** Runs during suspend, but can be stepped. */
  readonly wallMs: () => number;
}

/** Smaller jumps of the wall clock are ignored. */
const JUMP_MS = 100;

/**
 * Adds suspended time to the monotonic clock, because leases expire during suspend. A jump of the wall clock triggers
 * the check, and the uptime supplies the duration.
 */
export function createNow({ monotonicMs, uptimeMs, wallMs }: Clocks): () => number {
  let ahead = wallMs() - monotonicMs();
  let suspendedMs = 0;
  const bootedMs = uptimeMs() - monotonicMs();
  return () => {
    const now = monotonicMs();
    const before = ahead;
    ahead = wallMs() - now;
    if (ahead - before > JUMP_MS) {
      const measuredMs = uptimeMs() - now - bootedMs;
      if (measuredMs - suspendedMs > JUMP_MS / 2) suspendedMs = measuredMs;
    }
    return now + suspendedMs;
  };
}

export const systemTimers: Timers = {
  nowMs: createNow({
    monotonicMs: () => performance.now(),
    uptimeMs: () => uptime() * 1000,
    wallMs: () => Date.now(),
  }),
  after: (ms, run) => {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  },
};

/** How long a CPU time sample is reused. */
const READING_MS = 0.5;

/**
 * Sampling CPU time costs as much as serving a small request, so this clock extrapolates briefly from each sample,
 * assuming that the process is not preempted. It is monotonic.
 */
export function createProcessorClock(readMs: () => number, monotonicMs: () => number): () => number {
  let reading = { ms: 0, atMs: Number.NEGATIVE_INFINITY };
  let latestMs = 0;
  return () => {
    const now = monotonicMs();
    if (now - reading.atMs > READING_MS) reading = { ms: readMs(), atMs: now };
    latestMs = Math.max(latestMs, reading.ms + now - reading.atMs);
    return latestMs;
  };
}

/** The CPU time consumed by this process. */
export const processorMs = createProcessorClock(readProcessorMs, () => performance.now());

function readProcessorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

export interface TimeoutOptions<T> {
  readonly timers: Timers;
  readonly timeoutMs: number;
  readonly work: Promise<T>;
  readonly onTimeout: () => T | Promise<T>;
}

/**
 * Settles like `work`, or with the result of `onTimeout` if time runs out. The work is not cancelled. The sockets are
 * read first: if this process was the slow one, the result may be waiting there.
 */
export function within<T>({ timers, timeoutMs, work, onTimeout }: TimeoutOptions<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    let isSettled = false;
    const cancel = timers.after(timeoutMs, () => afterPoll(() => isSettled || resolve(onTimeout())));
    work.then(resolve, reject).finally(() => {
      isSettled = true;
      cancel();
    });
  });
}
