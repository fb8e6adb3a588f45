// Benchmark samples, and the tables that summarize them.

import { renderTextTable } from '../../src/cli/tables/text-table.js';

/** One measured value. Samples of the same metric are aggregated across runs. */
export interface Sample {
  readonly metric: string;
  readonly unit: 'ms' | '%' | 'MB' | 'writes' | 'responses' | 'servers';
  readonly value: number;
}

/** All samples of one metric of one scenario, for one kind of monitor. */
export interface Series {
  readonly scenario: string;
  readonly title: string;
  readonly monitor: string;
  readonly metric: string;
  readonly unit: Sample['unit'];
  readonly values: readonly number[];
}

export interface FailedRun {
  readonly scenario: string;
  readonly monitor: string;
  readonly run: number;
  readonly reason: string;
}

export interface Outcome {
  readonly startedAt: string;
  readonly downAfterMs: number;
  readonly series: readonly Series[];
  readonly failedRuns: readonly FailedRun[];
}

/** Median, minimum and maximum. If redis-sentinel was measured, its figures and the ratio are included. */
export function tableOf({ series, failedRuns }: Outcome): string {
  const metrics = new Map<string, Series[]>();
  for (const one of series) {
    const key = `${one.title}: ${one.metric}`;
    metrics.set(key, [...(metrics.get(key) ?? []), one]);
  }
  const rows = [...metrics].map(([name, both]) => rowOf(name, both));
  const columns = series.some(({ monitor }) => monitor === 'redis-sentinel') ? 4 : 2;
  const head = ['Metric', 'Quorate', 'redis-sentinel', 'Ratio'].slice(0, columns);
  const table = renderTextTable(
    head,
    rows.map((row) => row.slice(0, columns)),
  );
  const failures = failedRuns.map(({ scenario, monitor, run, reason }) => `${monitor}, ${scenario} ${run}: ${reason}`);
  return [table.trimEnd(), ...(failures.length === 0 ? [] : ['', 'Failed runs:', ...failures]), ''].join('\n');
}

function rowOf(name: string, both: readonly Series[]): string[] {
  const [ours, theirs] = ['quorated', 'redis-sentinel'].map((monitor) => both.find((one) => one.monitor === monitor));
  const ratio = ours && theirs ? median(theirs.values) / median(ours.values) : Number.NaN;
  return [name, shown(ours), shown(theirs), Number.isFinite(ratio) ? `${ratio.toFixed(1)} x` : '-'];
}

function shown(series: Series | undefined): string {
  if (series === undefined) return '-';
  const { values, unit } = series;
  const [middle, min, max] = [median(values), Math.min(...values), Math.max(...values)].map(digits);
  return `${middle} ${unit} (${min} - ${max}, n=${values.length})`;
}

export function digits(value: number): string {
  return Math.abs(value) < 10 && !Number.isInteger(value) ? value.toFixed(2) : value.toFixed(0);
}

/** NaN if there are no values. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : (upper + (sorted[middle - 1] ?? Number.NaN)) / 2;
}
