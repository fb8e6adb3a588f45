// Tells the writes of clients from the deletions by which a master expires and evicts keys, which a fence does not stop.
// Both look alike in the replication stream, but the server counts its own.

import type { Tally } from '../session/tallies.js';

/** Offsets in the stream; `end` is excluded. */
export interface Span {
  readonly start: number;
  end: number;
}

/** The deletions of single keys between two tallies. */
interface Interval {
  readonly end: number;
  /** How many of them the server has counted as its own; NaN before the first tally. */
  readonly removals: number;
  seen: number;
  /** Those after the fork. */
  diverged: number;
  readonly spans: Span[];
}

/**
 * Sorts the deletions in a stream. Where two tallies account for all deletions between them, none is a client's.
 * Otherwise all of them are kept, because they cannot be told apart.
 */
export class Deletions {
  readonly #intervals: readonly Interval[];
  readonly #forkOffset: number;

  /** The stream must begin at the first tally, or before it. */
  constructor(tallies: readonly Tally[], forkOffset: number) {
    this.#forkOffset = forkOffset;
    this.#intervals = tallies.map(({ offset, removals }, index) => ({
      end: offset,
      removals: removals - (tallies[index - 1]?.removals ?? Number.NaN),
      seen: 0,
      diverged: 0,
      spans: [],
    }));
  }

  add({ start, end }: Span): void {
    const interval = this.#intervals.find((each) => end <= each.end);
    if (interval === undefined) return;
    interval.seen += 1;
    if (start < this.#forkOffset) return;
    interval.diverged += 1;
    const last = interval.spans.at(-1);
    if (last?.end === start) last.end = end;
    else interval.spans.push({ start, end });
  }

  /** The server's own deletions after the fork, and whether more of them may be among those of clients. */
  own(): { readonly count: number; readonly spans: readonly Span[]; readonly hasMore: boolean } {
    const own = this.#intervals.filter(({ seen, removals }) => seen === removals);
    return {
      count: own.reduce((sum, { diverged }) => sum + diverged, 0),
      spans: own.flatMap(({ spans }) => spans),
      hasMore: this.#intervals.some(
        ({ seen, removals, diverged }) => diverged > 0 && removals > 0 && seen !== removals,
      ),
    };
  }
}
