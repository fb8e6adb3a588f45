import type { LagDocument } from '../../../../api/live.js';
import { sizeText } from '../../../../platform/values/measure-text.js';

/** The size of the drawing, in its own units. The right end is now. */
export const DRAWING = { width: 360, height: 60 };
const HOUR_SECONDS = 3600;

/** One replica in the drawing. */
export interface LagLine {
  readonly server: string;
  /** The latest known lag; null if there is none. */
  readonly now: number | null;
  readonly most: number;
  /** An SVG path with gaps where nothing is known. */
  readonly path: string;
}

/** The replicas that were furthest behind, `count` of them, and the lag at the top of the drawing; pure. */
export function lagLines({ servers, every_seconds }: LagDocument, count: number) {
  const known = servers.flatMap(({ server, lag_bytes }) => {
    const values = lag_bytes.filter((value) => value !== null);
    return values.length === 0 ? [] : [{ server, lag_bytes, most: Math.max(...values) }];
  });
  const worst = known.toSorted((a, b) => b.most - a.most).slice(0, count);
  const top = Math.max(0, ...worst.map(({ most }) => most));
  const step = (DRAWING.width * every_seconds) / HOUR_SECONDS;
  const lines = worst.map(
    ({ server, lag_bytes, most }): LagLine => ({
      server,
      now: lag_bytes.at(-1) ?? null,
      most,
      path: pathOf(lag_bytes, step, top),
    }),
  );
  return { lines, top };
}

/** What the legend says of a line. The master has no lag, but it may have had one before. */
export function legendText({ server, now, most }: LagLine, master: string | null): string {
  const known = now === null ? 'unknown' : sizeText(now);
  return `${server}: ${server === master ? 'the master' : known} now, ${sizeText(most)} at most`;
}

function pathOf(values: readonly (number | null)[], step: number, top: number): string {
  const left = DRAWING.width - (values.length - 1) * step;
  return values
    .map((value, place) => {
      if (value === null) return '';
      const command = (values[place - 1] ?? null) === null ? 'M' : 'L';
      return `${command}${round(left + place * step)} ${round(DRAWING.height * (top === 0 ? 1 : 1 - value / top))}`;
    })
    .join('');
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}
