// The findings of the cluster and access checks: their order, table and exit code.

import { EXIT, type AppError } from '../../../platform/errors.js';
import { renderTextTable } from '../../tables/text-table.js';
import type { Style } from '../../terminal/style.js';
import type { CheckDocument } from '../../../api/check.js';
import type { MonitorResponse } from '../../client/all-monitors.js';

export interface CheckResult {
  /** `unverified`: the check could not be performed. */
  readonly result: 'pass' | 'warn' | 'fail' | 'unverified';
  readonly hosts: readonly string[];
  readonly text: string;
  /** Empty if no action is needed or `text` already includes it. */
  readonly hint: string;
}

/** Sorts by severity, worst first, and merges identical results from different hosts. */
export function sortResults(results: readonly CheckResult[]): readonly CheckResult[] {
  const merged = new Map<string, CheckResult>();
  for (const each of results) {
    const key = JSON.stringify([each.result, each.text, each.hint]);
    merged.set(key, { ...each, hosts: [...new Set([...(merged.get(key)?.hosts ?? []), ...each.hosts])] });
  }
  return [...merged.values()].toSorted((a, b) => ORDER.indexOf(a.result) - ORDER.indexOf(b.result));
}

const ORDER: readonly CheckResult['result'][] = ['fail', 'unverified', 'warn', 'pass'];

const LABELS = {
  pass: { text: 'PASS', color: 'green' },
  warn: { text: 'WARN', color: 'yellow' },
  fail: { text: 'FAIL', color: 'red' },
  unverified: { text: 'COULD NOT VERIFY', color: 'yellow' },
} as const;

export function renderResults(results: readonly CheckResult[], style: Style): string {
  const rows = results.map(({ result, hosts, text, hint }) => [
    LABELS[result],
    hosts.join(', '),
    hint === '' ? text : `${text}; ${hint}`,
  ]);
  return renderTextTable(['Result', 'Host', 'What'], rows, style);
}

/** A failure takes precedence over an unverified check, which takes precedence over a warning. */
export function exitCodeOf(results: readonly CheckResult[]): number {
  const has = (wanted: CheckResult['result']): boolean => results.some(({ result }) => result === wanted);
  if (has('fail')) return EXIT.noQuorum;
  if (has('unverified')) return EXIT.unreachable;
  return has('warn') ? EXIT.degraded : EXIT.ok;
}

/** The times are measured by `ts`, not by the monitor. */
export interface TimedCheck {
  readonly document: CheckDocument;
  readonly sentAtMs: number;
  readonly receivedAtMs: number;
}

export interface CompletedCheck extends TimedCheck {
  readonly host: string;
}

/** One entry for each group of a monitor that responded, and one for each monitor that did not. */
export type CheckResponses = readonly MonitorResponse<TimedCheck>[];

export function completedChecks(responses: CheckResponses): readonly CompletedCheck[] {
  return responses.flatMap(({ monitor, response }) => ('document' in response ? [{ host: monitor, ...response }] : []));
}

export function failedChecks(
  responses: CheckResponses,
): readonly { readonly host: string; readonly error: AppError }[] {
  return responses.flatMap(({ monitor, response }) =>
    'document' in response ? [] : [{ host: monitor, error: response }],
  );
}
