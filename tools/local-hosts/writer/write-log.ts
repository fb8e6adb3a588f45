/** One write as its client saw it. Times are monotonic milliseconds. */
export interface AcknowledgedWrite {
  readonly number: number;
  readonly issuedMs: number;
  readonly acknowledgedMs: number;
  /** `address:port` of the server that acknowledged it. */
  readonly server: string;
}

/** A write that failed. The client repeats it at the next master that it finds. */
export interface Redirect {
  readonly kind: string;
  readonly atMs: number;
}

/** Everything that a writer has logged, in order. */
export interface WriteLog {
  readonly acknowledged: readonly AcknowledgedWrite[];
  readonly redirects: readonly Redirect[];
}

/** A period of a log. Writes that were acknowledged exactly at its start or end count, too. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/**
 * The longest time without an acknowledged write. A gap counts if its end is in the span. 0 when fewer than two writes
 * were acknowledged.
 */
export function longestGapMs({ acknowledged }: WriteLog, { fromMs, toMs }: Span): number {
  let longest = 0;
  for (const [place, { acknowledgedMs }] of acknowledged.entries()) {
    const before = acknowledged[place - 1];
    if (before === undefined || acknowledgedMs < fromMs || acknowledgedMs > toMs) continue;
    longest = Math.max(longest, acknowledgedMs - before.acknowledgedMs);
  }
  return longest;
}

/** The longest time from sending a write to its acknowledgement, with all repetitions. */
export function longestWaitMs(log: WriteLog, span: Span): number {
  return Math.max(0, ...within(log, span).map(({ issuedMs, acknowledgedMs }) => acknowledgedMs - issuedMs));
}

/** How often each kind of redirect has happened. */
export function countRedirects({ redirects }: WriteLog, { fromMs, toMs }: Span): Readonly<Record<string, number>> {
  const counts: Record<string, number> = {};
  for (const { kind, atMs } of redirects) {
    if (atMs >= fromMs && atMs <= toMs) counts[kind] = (counts[kind] ?? 0) + 1;
  }
  return counts;
}

/** The writes that were acknowledged in the span. */
export function within({ acknowledged }: WriteLog, { fromMs, toMs }: Span): readonly AcknowledgedWrite[] {
  return acknowledged.filter(({ acknowledgedMs }) => acknowledgedMs >= fromMs && acknowledgedMs <= toMs);
}
