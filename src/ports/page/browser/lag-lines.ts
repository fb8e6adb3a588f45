// Computes the lines and the legend of the replication lag chart.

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
