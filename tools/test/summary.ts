// The tables with which a run ends. `.ci/run` adds up the lines that begin with a number and "passing", "failing" or
// "pending", so no line here begins with a number.

import { renderTextTable } from '../../src/cli/tables/text-table.js';
import type { Outcome } from './run.js';

const SLOWEST_FILES = 10;
const FAILED_TESTS = 10;
const ERROR_LINES = 8;

/** The slowest files, the suites, why suites failed or were not run, and the first failed tests. */
export function renderSummary(outcomes: readonly Outcome[]): string {
  const suites = renderTextTable(['Suite', 'Result', 'Passed', 'Failed', 'Skipped', 'Time'], outcomes.map(rowOf));
  const parts = [renderSlowest(outcomes), suites, renderReasons(outcomes), ...renderFailures(outcomes)];
  return parts.filter((part) => part !== '').join('\n');
}

function rowOf(outcome: Outcome): readonly string[] {
  const { name, kind } = outcome;
  if (!('ms' in outcome)) return [name, kind, '-', '-', '-', '-'];
  const { tally, ms } = outcome;
  const counts =
    tally === undefined ? ['-', '-', '-'] : [tally.passed, tally.failures.length, tally.skipped].map(String);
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

/** Mocha has reported them thousands of lines earlier, and a CI service may keep only the end of the output. */
function renderFailures(outcomes: readonly Outcome[]): readonly string[] {
  return outcomes
    .flatMap((outcome) => ('tally' in outcome ? outcome.tally.failures : []))
    .slice(0, FAILED_TESTS)
    .map(({ title, error }) => `Failed: ${[title, ...error.split('\n', ERROR_LINES)].join('\n  | ')}\n`);
}

function renderTime(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return seconds < 60 ? `${(ms / 1000).toFixed(1)} s` : `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}
