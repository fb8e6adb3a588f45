// The results of the scale benchmark, and their table.

import { renderTextTable } from '../../../src/cli/tables/text-table.js';
import { digits } from '../report.js';
import { MAX_PROMPT_GROUPS, type RunPlan } from './plan.js';

export const METRICS = {
  start: ['start: until all groups are healthy and writable', 's'],
  cpu: ['at rest: CPU of a monitor, mean', '%'],
  maxCpu: ['at rest: CPU of the busiest monitor', '%'],
  helperCpu: ["at rest: CPU of a monitor's helper programs, maximum", '%'],
  rss: ['at rest: RSS of the largest monitor', 'MB'],
  lookup: ['at rest: p99 of GET-MASTER-ADDR-BY-NAME', 'ms'],
  idleRefusing: ['at rest: masters that refused a write', ''],
  idleFailovers: ['at rest: failovers', ''],
  busyRefused: ['beside busy loops: refused writes', ''],
  busyFailovers: ['beside busy loops: failovers', ''],
  restart: ['their monitor restarted: until all groups are healthy', 's'],
  restartRefusing: ['their monitor restarted: masters that refused a write', ''],
  restartFailovers: ['their monitor restarted: failovers', ''],
  kill: ['all masters killed: until all are back', 's'],
  killMedian: ['all masters killed: until half are back', 's'],
  killMissing: ['all masters killed: groups that did not come back', ''],
  cut: ['their host cut off: until all are back', 's'],
  cutMedian: ['their host cut off: until half are back', 's'],
  cutMissing: ['their host cut off: groups that did not come back', ''],
  overlap: ['their host cut off: longest time with two masters', 'ms'],
} as const;

export type Metric = keyof typeof METRICS;

export interface Reading {
  readonly metric: Metric;
  readonly value: number;
  /** The observation ended first, so the true value is higher. */
  readonly isLowerBound?: boolean;
}

export type Result = Reading & Pick<RunPlan, 'monitor' | 'groups' | 'hasStandIns'>;

export interface Outcome {
  readonly startedAt: string;
  readonly cores: number;
  readonly downAfterMs: number;
  readonly spanMs: number;
  readonly results: readonly Result[];
  readonly failures: readonly string[];
}

const STAND_INS =
  'Stand-ins imitate redis-server, and store no data. With them, the Sentinels start in turn, with their discovery done.';
const BATCHES = `Above ${MAX_PROMPT_GROUPS} groups they deliver hello messages in batches, which saves redis-sentinel CPU time.`;

export function tableOf({ cores, downAfterMs, spanMs, results, failures }: Outcome): string {
  const rows = [...new Set(results.map(({ groups }) => groups))].flatMap((groups) =>
    Object.entries(METRICS).flatMap(([metric, [title, unit]]) => {
      const both = results.filter((result) => result.groups === groups && result.metric === metric);
      if (both.length === 0) return [];
      const [ours, theirs] = ['quorate', 'sentinel'].map((name) => both.find(({ monitor }) => monitor === name));
      const servers = both[0]?.hasStandIns === true ? 'stand-ins' : 'real';
      return [[String(groups), servers, title, shown(ours, unit), shown(theirs, unit), ratioOf(ours, theirs)]];
    }),
  );
  return [
    renderTextTable(['Groups', 'Servers', 'Metric', 'Quorate', 'redis-sentinel', 'Ratio'], rows),
    `Three monitors on ${cores} cores, down_after ${downAfterMs} ms, ${spanMs / 1000} s per observation.`,
    'The ratio is Quorate / redis-sentinel. CPU is a share of one core.',
    ...(results.some(({ hasStandIns }) => hasStandIns) ? [STAND_INS] : []),
    ...(results.some(({ groups }) => groups > MAX_PROMPT_GROUPS) ? [BATCHES] : []),
    ...failures.map((failure) => `failed: ${failure}`),
    '',
  ].join('\n');
}

function shown(result: Result | undefined, unit: string): string {
  if (result === undefined) return '-';
  return `${result.isLowerBound === true ? '> ' : ''}${digits(result.value)} ${unit}`.trimEnd();
}

function ratioOf(ours: Result | undefined, theirs: Result | undefined): string {
  if (ours === undefined || theirs === undefined || theirs.value === 0) return '-';
  if (ours.isLowerBound === true && theirs.isLowerBound === true) return '-';
  const bound = ours.isLowerBound === true ? '> ' : theirs.isLowerBound === true && ours.value > 0 ? '< ' : '';
  return `${bound}${digits(ours.value / theirs.value)}`;
}
