import { existsSync, readFileSync } from 'node:fs';

/** The argument of a watcher, a program that watches addresses. */
export interface WatchPlan {
  readonly addresses: readonly string[];
  readonly everyMs: number;
  readonly logFile: string;
  /**
   * The file for every frame about the addresses. With it the watcher asks the network which host has them; with null
   * it checks its own host.
   */
  readonly framesFile: string | null;
}

/** A change that a watcher found, one line in its log. */
export interface Watched {
  readonly atMs: number;
  readonly address: string;
  /** `here` or `away`; if the watcher asks the network, the MAC address that answers. */
  readonly text: string;
  /** When the former state was seen last. */
  readonly lastMs: number;
}

/** A time in which a host had an address: from the first to the last check that found it. */
export interface Holding {
  readonly host: number;
  readonly address: string;
  readonly fromMs: number;
  /** Infinite while the host still has the address. */
  readonly toMs: number;
  /**
   * The last check before and the first check after that did not find it. Outside of these the host did not have it.
   */
  readonly notBeforeMs: number;
  readonly goneByMs: number;
}

/** The log of a watcher so far. */
export function readWatched(file: string): readonly Watched[] {
  if (!existsSync(file)) return [];
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => {
    const [at = '', address = '', text = '', last = ''] = line.split(' ');
    return { atMs: Number(at), address, text, lastMs: Number(last) };
  });
}

/** The times in which a host had an address. */
export function holdingsOf(host: number, watched: readonly Watched[]): readonly Holding[] {
  return watched.flatMap(({ atMs, address, text, lastMs }, place) => {
    if (text !== 'here') return [];
    const gone = watched.slice(place + 1).find((later) => later.address === address);
    const toMs = gone?.lastMs ?? Number.POSITIVE_INFINITY;
    const goneByMs = gone?.atMs ?? Number.POSITIVE_INFINITY;
    return [{ host, address, fromMs: atMs, toMs, notBeforeMs: lastMs, goneByMs }];
  });
}

/** Pairs of times in which two hosts had an address at the same moment. */
export function overlapsOf(holdings: readonly Holding[]): readonly (readonly [Holding, Holding])[] {
  return holdings.flatMap((a, place) =>
    holdings
      .slice(place + 1)
      .filter((b) => a.address === b.address && a.host !== b.host && a.fromMs <= b.toMs && b.fromMs <= a.toMs)
      .map((b) => [a, b] as const),
  );
}

/** How long two hosts had an address at the same time, in ms. If they still have it, the time counts up to `nowMs`. */
export function overlapMs(holdings: readonly Holding[], nowMs: number): number {
  const pairs = overlapsOf(holdings);
  return pairs.reduce((sum, [a, b]) => sum + Math.min(a.toMs, b.toMs, nowMs) - Math.max(a.fromMs, b.fromMs), 0);
}
