// What a writing client observed, and the outage and latency figures derived from it.

/** Times are monotonic. */
export interface AcknowledgedWrite {
  readonly number: number;
  readonly issuedMs: number;
  readonly acknowledgedMs: number;
  /** `address:port` of the server that acknowledged it. */
  readonly server: string;
}

/** A failed write, which the client retries on the next master that it finds. */
export interface Redirect {
  readonly kind: string;
  readonly atMs: number;
}

/** Both lists are in chronological order. */
export interface WriteLog {
  readonly acknowledged: readonly AcknowledgedWrite[];
  readonly redirects: readonly Redirect[];
}

/** Both ends are inclusive. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The longest time between two acknowledgments, among the gaps that end within the span; 0 if there is none. */
export function longestGapMs({ acknowledged }: WriteLog, { fromMs, toMs }: Span): number {
  let longest = 0;
  for (const [index, { acknowledgedMs }] of acknowledged.entries()) {
    const before = acknowledged[index - 1];
    if (before === undefined || acknowledgedMs < fromMs || acknowledgedMs > toMs) continue;
    longest = Math.max(longest, acknowledgedMs - before.acknowledgedMs);
  }
  return longest;
}

/** The longest time from first sending a write to its acknowledgment, including retries. */
export function longestWaitMs(log: WriteLog, span: Span): number {
  return Math.max(0, ...within(log, span).map(({ issuedMs, acknowledgedMs }) => acknowledgedMs - issuedMs));
}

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
