// The findings of the cluster and access checks: their order, table and exit code.

import { EXIT, type AppError } from '../../../platform/errors.js';
import { renderTextTable } from '../../tables/text-table.js';
import type { Style } from '../../terminal/style.js';
import type { CheckDocument } from '../../../api/check.js';
import type { MonitorAnswer } from '../../client/every-monitor.js';

/** One line of `ts check cluster` or `ts check access`. */
export interface CheckResult {
  /** `unverified`: nobody could answer. */
  readonly result: 'pass' | 'warn' | 'fail' | 'unverified';
  /** The hosts that it is about. */
  readonly hosts: readonly string[];
  readonly text: string;
  /** What to do; empty when there is nothing to do, or the text says it. */
  readonly hint: string;
}

/** Worst first. Equal results of several hosts become one. */
export function inOrder(results: readonly CheckResult[]): readonly CheckResult[] {
  const merged = new Map<string, CheckResult>();
  for (const each of results) {
    const key = JSON.stringify([each.result, each.text, each.hint]);
    merged.set(key, { ...each, hosts: [...(merged.get(key)?.hosts ?? []), ...each.hosts] });
  }
  return [...merged.values()].toSorted((a, b) => ORDER.indexOf(a.result) - ORDER.indexOf(b.result));
}

const ORDER: readonly CheckResult['result'][] = ['fail', 'unverified', 'warn', 'pass'];

const WORDS = {
  pass: { text: 'PASS', color: 'green' },
  warn: { text: 'WARN', color: 'yellow' },
  fail: { text: 'FAIL', color: 'red' },
  unverified: { text: 'COULD NOT VERIFY', color: 'yellow' },
} as const;

/** The results as a table. */
export function renderResults(results: readonly CheckResult[], style: Style): string {
  const rows = results.map(({ result, hosts, text, hint }) => [
    WORDS[result],
    hosts.join(', '),
    hint === '' ? text : `${text}; ${hint}`,
  ]);
  return renderTextTable(['Result', 'Host', 'What'], rows, style);
}

/** A failure comes before an unverified check, and that before a warning. */
export function exitCodeOf(results: readonly CheckResult[]): number {
  const has = (wanted: CheckResult['result']): boolean => results.some(({ result }) => result === wanted);
  if (has('fail')) return EXIT.noQuorum;
  if (has('unverified')) return EXIT.unreachable;
  return has('warn') ? EXIT.degraded : EXIT.ok;
}

/** The answer of one monitor, and when it was asked and had answered on the clock of `ts`, in ms. */
export interface TimedCheck {
  readonly document: CheckDocument;
  readonly sentAtMs: number;
  readonly receivedAtMs: number;
}

/** A monitor that has answered, by its host. */
export interface AnsweredCheck extends TimedCheck {
  readonly host: string;
}

/** What each monitor said, or why it said nothing. */
export type CheckAnswers = readonly MonitorAnswer<TimedCheck>[];

/** The monitors that have answered. */
export function answeredIn(answers: CheckAnswers): readonly AnsweredCheck[] {
  return answers.flatMap(({ monitor, answer }) => ('document' in answer ? [{ host: monitor, ...answer }] : []));
}

/** The monitors that have not, and why. */
export function unansweredIn(answers: CheckAnswers): readonly { readonly host: string; readonly error: AppError }[] {
  return answers.flatMap(({ monitor, answer }) => ('document' in answer ? [] : [{ host: monitor, error: answer }]));
}
