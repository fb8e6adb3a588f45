import type { CheckDocument } from '../../../api/check.js';
import type { AppError } from '../../../platform/errors.js';
import type { MonitorAnswer } from '../../client/every-monitor.js';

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
