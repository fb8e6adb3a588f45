// Formats the results of a simulation as text and as JSON.

import type { SeedResult } from '../run-seed.js';
import type { Totals } from '../simulate.js';
import { renderTrace, shorten } from '../world/trace.js';

/** A summary line, followed by one line per excuse that a checker applied. */
export function renderTotals(totals: Totals): string {
  const { seeds, failovers, violations, acknowledged, lost, recoveryMs, outageMs } = totals;
  const { seedsPerSecond, failoversPerSecond } = ratesOf(totals);
  const excused = Object.entries(totals.excused);
  const summary = [
    `${seeds} seeds`,
    `${failovers} failovers`,
    `${violations} violations`,
    `${excused.reduce((sum, [, { cases }]) => sum + cases, 0)} cases excused`,
    `${acknowledged} writes acknowledged, ${lost} lost to replication lag`,
    `recovered within ${Math.round(recoveryMs)} ms`,
    ...(outageMs > 0 ? [`failed over within ${Math.round(outageMs)} ms under persistent faults`] : []),
    `${seedsPerSecond.toFixed(1)} seeds/s`,
    `${failoversPerSecond.toFixed(1)} failovers/s`,
  ].join('; ');
  const lines = excused.map(
    ([excuse, { cases, longestMs }]) =>
      `  excused ${excuse}: ${cases}${longestMs > 0 ? `, for up to ${longestMs} ms` : ''}`,
  );
  return [summary, ...lines].join('\n');
}

/** Lists the failing seeds if there are several, since only the first is shown in detail. */
export function renderFailedSeeds({ failedSeeds, violations }: Totals): string | null {
  if (violations < 2) return null;
  const more = violations > failedSeeds.length ? `, and ${violations - failedSeeds.length} more` : '';
  return `failed seeds: ${failedSeeds.map(({ seed, rule }) => `${seed} (${rule})`).join(', ')}${more}`;
}

/** Names the failed seeds, so that they can be examined while a long run continues. */
export function renderProgress(done: number, total: number, failed: readonly { readonly seed: number }[]): string {
  const outcome = failed.length === 0 ? 'no violation' : `violations in ${failed.map(({ seed }) => seed).join(', ')}`;
  return `${done} of ${total} seeds; ${outcome}`;
}

/** Omits the trace. */
export function totalsDocument(totals: Totals): object {
  const { first, ...counts } = totals;
  const rates = ratesOf(totals);
  const violation = first === null || first.violation === null ? null : { seed: first.seed, ...first.violation };
  return { ...counts, ...rates, violation };
}

/** The violated rule, the seed, the command to reproduce it, and the tail of the trace. */
export function renderViolation(
  { seed, violation, log }: SeedResult,
  options: { command: string; lines: number },
): string {
  const { rule, text } = violation ?? { rule: 'none', text: 'no rule was violated' };
  const head = `seed ${seed} violates ${rule}: ${shorten(text)}\nreproduce with: ${options.command}`;
  return `${head}\n${renderTrace(log, options.lines)}`;
}

function ratesOf({ seeds, failovers, tookMs }: Totals): { seedsPerSecond: number; failoversPerSecond: number } {
  return { seedsPerSecond: rate(seeds, tookMs), failoversPerSecond: rate(failovers, tookMs) };
}

/** Per second, to one decimal place. */
export function rate(count: number, ms: number): number {
  return Math.round((count * 10_000) / Math.max(1, ms)) / 10;
}
