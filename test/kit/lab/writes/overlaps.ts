// Finds the periods in which two servers acknowledged writes.

import type { Write } from './write-history.js';

/** A period in which a server acknowledged writes. */
export interface Interval {
  readonly server: string;
  readonly fromMs: number;
  readonly toMs: number;
}

/** A period in which two servers acknowledged writes. It may be a single moment. */
export interface Overlap {
  readonly servers: readonly [string, string];
  readonly fromMs: number;
  readonly toMs: number;
  /** How many writes the two acknowledged in this time. */
  readonly writes: number;
}

/** A shorter pause does not count as a stop, because two failovers take longer than this. */
const PAUSE_MS = 250;

/** In chronological order, by the time at which the client received the acknowledgment. */
export function acknowledgingIntervals(writes: readonly Write[]): readonly Interval[] {
  const current = new Map<string, { server: string; fromMs: number; toMs: number }>();
  const intervals: Interval[] = [];
  for (const { server, endedMs } of byTime(writes)) {
    const open = current.get(server);
    if (open !== undefined && endedMs - open.toMs <= PAUSE_MS) {
      open.toMs = endedMs;
      continue;
    }
    const begun = { server, fromMs: endedMs, toMs: endedMs };
    current.set(server, begun);
    intervals.push(begun);
  }
  return intervals;
}

/** Every period in which two servers acknowledged writes: there should be none. */
export function overlapsOf(writes: readonly Write[]): readonly Overlap[] {
  const intervals = acknowledgingIntervals(writes);
  const acknowledged = byTime(writes);
  return intervals.flatMap((one, place) =>
    intervals.slice(place + 1).flatMap((other) => {
      const [fromMs, toMs] = [Math.max(one.fromMs, other.fromMs), Math.min(one.toMs, other.toMs)];
      if (one.server === other.server || fromMs > toMs) return [];
      const meanwhile = acknowledged.filter(
        ({ server, endedMs }) =>
          (server === one.server || server === other.server) && endedMs >= fromMs && endedMs <= toMs,
      );
      return [{ servers: [one.server, other.server] as const, fromMs, toMs, writes: meanwhile.length }];
    }),
  );
}

function byTime(writes: readonly Write[]): readonly Write[] {
  return writes.filter(({ outcome }) => outcome === 'acknowledged').toSorted((a, b) => a.endedMs - b.endedMs);
}
