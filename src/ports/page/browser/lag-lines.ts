// Computes the lines, the time axis and the legend of the replication lag chart.

import type { LagDocument } from '../../../api/live.js';
import { sizeText } from '../../../platform/values/measure-text.js';

/** In SVG user units. The right edge is the present. */
export const CHART = { width: 360, height: 60 };
const HOUR_SECONDS = 3600;

interface LagLine {
  readonly server: string;
  /** The latest sample; null if it is unknown. */
  readonly now: number | null;
  readonly peak: number;
  /** An SVG path, with gaps for unknown samples. */
  readonly path: string;
}

/** The `count` replicas with the highest peak lag, and the value at the top of the chart. */
export function lagLines({ servers, interval_seconds }: LagDocument, count: number) {
  const known = servers.flatMap(({ server, lag_bytes }) => {
    const values = lag_bytes.filter((value) => value !== null);
    return values.length === 0 ? [] : [{ server, lag_bytes, peak: Math.max(...values) }];
  });
  const worst = known.toSorted((a, b) => b.peak - a.peak).slice(0, count);
  const top = Math.max(0, ...worst.map(({ peak }) => peak));
  const step = (CHART.width * interval_seconds) / HOUR_SECONDS;
  const lines = worst.map(
    ({ server, lag_bytes, peak }): LagLine => ({
      server,
      now: lag_bytes.at(-1) ?? null,
      peak,
      path: pathOf(lag_bytes, step, top),
    }),
  );
  return { lines, top };
}

/** The master has no lag, but it may have been a replica earlier in the hour. */
export function legendText({ server, now, peak }: LagLine, master: string | null): string {
  const known = now === null ? 'unknown' : sizeText(now);
  return `${server}: ${server === master ? 'master' : known} now, peak ${sizeText(peak)}`;
}

const TICK_MS = 600_000;
/** A label closer to an edge than this would stick out. */
const EDGE_PERCENT = 4;

/** A tick every ten minutes by the clock, with its distance from the left edge. */
export function timeTicks(nowUnixMs: number): readonly { readonly unixMs: number; readonly percent: number }[] {
  const hourMs = HOUR_SECONDS * 1000;
  const startMs = nowUnixMs - hourMs;
  return Array.from({ length: hourMs / TICK_MS }, (_, index) => (Math.floor(startMs / TICK_MS) + index + 1) * TICK_MS)
    .map((unixMs) => ({ unixMs, percent: round((100 * (unixMs - startMs)) / hourMs) }))
    .filter(({ percent }) => percent >= EDGE_PERCENT && percent <= 100 - EDGE_PERCENT);
}

function pathOf(values: readonly (number | null)[], step: number, top: number): string {
  const left = CHART.width - (values.length - 1) * step;
  return values
    .map((value, index) => {
      if (value === null) return '';
      const command = (values[index - 1] ?? null) === null ? 'M' : 'L';
      return `${command}${round(left + index * step)} ${round(CHART.height * (top === 0 ? 1 : 1 - value / top))}`;
    })
    .join('');
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}
