// The log of an address watcher, and what follows from it: which host held which address when.

import { completeLines } from '../../complete-lines.js';

/** The argument of `watcher.ts`. */
export interface WatchPlan {
  readonly addresses: readonly string[];
  readonly everyMs: number;
  readonly logFile: string;
  /** If set, the watcher queries the network and logs every relevant frame here. If null, it polls its own host. */
  readonly framesFile: string | null;
}

/** One line of the log: a change of state. */
export interface Watched {
  readonly atMs: number;
  readonly address: string;
  /** `here` or `away`; for a watcher that queries the network, the MAC address that responded. */
  readonly text: string;
  /** When the previous state was last seen. */
  readonly lastMs: number;
}

/** A period in which a host held an address, from the first to the last poll that found it. */
export interface Holding {
  readonly host: number;
  readonly address: string;
  readonly fromMs: number;
  /** Infinite while the host still has the address. */
  readonly toMs: number;
  /** The nearest polls before and after that did not find it. Outside these bounds, the host did not hold it. */
  readonly notBeforeMs: number;
  readonly goneByMs: number;
}

export function readWatched(file: string): readonly Watched[] {
  return completeLines(file).map((line) => {
    const [at = '', address = '', text = '', last = ''] = line.split(' ');
    return { atMs: Number(at), address, text, lastMs: Number(last) };
  });
}

export function holdingsOf(host: number, watched: readonly Watched[]): readonly Holding[] {
  return watched.flatMap(({ atMs, address, text, lastMs }, place) => {
    if (text !== 'here') return [];
    const gone = watched.slice(place + 1).find((later) => later.address === address);
    const toMs = gone?.lastMs ?? Number.POSITIVE_INFINITY;
    const goneByMs = gone?.atMs ?? Number.POSITIVE_INFINITY;
    return [{ host, address, fromMs: atMs, toMs, notBeforeMs: lastMs, goneByMs }];
  });
}

/** Pairs of periods in which two hosts held the same address. */
export function overlapsOf(holdings: readonly Holding[]): readonly (readonly [Holding, Holding])[] {
  return holdings.flatMap((a, place) =>
    holdings
      .slice(place + 1)
      .filter((b) => a.address === b.address && a.host !== b.host && a.fromMs <= b.toMs && b.fromMs <= a.toMs)
      .map((b) => [a, b] as const),
  );
}

/** The total duration of the overlaps. One that is still going on counts up to `nowMs`. */
export function overlapMs(holdings: readonly Holding[], nowMs: number): number {
  const pairs = overlapsOf(holdings);
  return pairs.reduce((sum, [a, b]) => sum + Math.min(a.toMs, b.toMs, nowMs) - Math.max(a.fromMs, b.fromMs), 0);
}
