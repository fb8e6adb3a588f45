import { uptime } from 'node:os';
import { performance } from 'node:perf_hooks';

/** The only clock of the shell, so that tests can give another one. */
export interface Timers {
  /** Monotonic time in ms. It goes on while the host is suspended. */
  nowMs(): number;
  /** Runs once, after `ms`; the returned function cancels it. */
  after(ms: number, run: () => void): Cancel;
}

export type Cancel = () => void;

/** Resolves after `ms`. */
export function pause(timers: Timers, ms: number): Promise<void> {
  return new Promise((resolve) => void timers.after(ms, resolve));
}

/** The clocks of the system, each in ms. */
export interface Clocks {
  /** Stands still while the host is suspended. */
  readonly monotonicMs: () => number;
  /** Goes on during a suspension, but needs a file read, and is exact to 10 ms. */
  readonly uptimeMs: () => number;
  /** Goes on during a suspension, too, but can be set. */
  readonly wallMs: () => number;
}

/** Smaller leaps of the wall clock are no suspension, in ms. */
const JUMP_MS = 100;

/**
 * The monotonic clock plus the time for which the host was suspended, because leases end meanwhile. A leap of the wall
 * clock shows when to check; the uptime shows how long the suspension was.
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

/** How long one reading of the processor time is used, in ms. */
const READING_MS = 0.5;

/**
 * To read the processor time costs as much as a small request. So for a moment after each reading the process is assumed
 * to run without a break. The result never goes back.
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

/** Processor time that this process has used, in ms. It stands still while other processes have the processor. */
export const processorMs = createProcessorClock(readProcessorMs, () => performance.now());

function readProcessorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Work that must not take for ever. */
export interface TimeoutOptions<T> {
  readonly timers: Timers;
  readonly timeoutMs: number;
  readonly work: Promise<T>;
  /** Gives the outcome when the time is over; `work` goes on, but its result is ignored. */
  readonly onTimeout: () => T | Promise<T>;
}

/** The outcome of `work`, or of `onLimit` when the work takes longer than its limit. */
export function within<T>({ timers, timeoutMs, work, onTimeout }: TimeoutOptions<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = timers.after(timeoutMs, () => resolve(onTimeout()));
    work.then(resolve, reject).finally(cancel);
  });
}
