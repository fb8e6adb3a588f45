// The tables with which a run ends. `.ci/run` adds up the lines that begin with a number and "passing", "failing" or
// "pending", so every line here begins with a name.

import { renderTextTable } from '../../src/cli/tables/text-table.js';
import type { Outcome } from './run.js';

const SLOWEST_FILES = 10;

/** The slowest files, the suites, and why suites failed or were not run. */
export function renderSummary(outcomes: readonly Outcome[]): string {
  const suites = renderTextTable(['Suite', 'Result', 'Passed', 'Failed', 'Skipped', 'Time'], outcomes.map(rowOf));
  return [renderSlowest(outcomes), suites, renderReasons(outcomes)].filter((part) => part !== '').join('\n');
}

function rowOf(outcome: Outcome): readonly string[] {
  const { name, kind } = outcome;
  if (!('ms' in outcome)) return [name, kind, '-', '-', '-', '-'];
  const { tally, ms } = outcome;
  const counts = tally === undefined ? ['-', '-', '-'] : [tally.passed, tally.failed, tally.skipped].map(String);
  return [name, kind, ...counts, renderTime(ms)];
}

function renderSlowest(outcomes: readonly Outcome[]): string {
  const rows = outcomes
    .flatMap((outcome) => ('tally' in outcome ? outcome.tally.files.map((time) => ({ ...time, outcome })) : []))
    .toSorted((a, b) => b.ms - a.ms)
    .slice(0, SLOWEST_FILES)
    .map(({ file, outcome, ms, cpuMs }) => [
      file,
      outcome.name,
      renderTime(ms),
      cpuMs === undefined ? '-' : renderTime(cpuMs),
    ]);
  return rows.length === 0 ? '' : renderTextTable(['Slowest files', 'Suite', 'Time', 'CPU'], rows);
}

/** One line for each reason, with the suites that share it. */
function renderReasons(outcomes: readonly Outcome[]): string {
  const names = new Map<string, readonly string[]>();
  for (const outcome of outcomes) {
    if ('reason' in outcome) names.set(outcome.reason, [...(names.get(outcome.reason) ?? []), outcome.name]);
  }
  return [...names].map(([reason, suites]) => `${suites.join(', ')}: ${reason}\n`).join('');
}

function renderTime(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return seconds < 60 ? `${(ms / 1000).toFixed(1)} s` : `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}
