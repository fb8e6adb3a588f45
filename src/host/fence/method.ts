import type { ProgramAnswer } from '../../platform/processes/coprocess.js';
import type { ServerId } from '../../../sentinel/index.js';

/**
 * Reads the answer of a privileged program: "done", "refused", "skipped" or "failed", then an explanation. No answer
 * counts as a failure.
 */
export function outcomeOf(answer: ProgramAnswer): FenceOutcome {
  if (!answer.isAnswered) return failed(answer.reason);
  const [word = ''] = answer.line.split(' ', 1);
  const detail = answer.line.slice(word.length + 1);
  if (word === 'done') return done(detail);
  return word === 'skipped' || word === 'refused' ? skipped(detail) : failed(detail || answer.line);
}

/** The ways to keep writes from a server, the gentlest first. */
export type FenceMethod = 'refuse' | 'disconnect' | 'block' | 'stop';

/** How one way ended. `skipped`: it is not available here, and nothing was done. */
export interface FenceOutcome {
  readonly result: 'done' | 'failed' | 'skipped';
  /** In words for an operator. */
  readonly detail: string;
}

/** One way that was tried, for the log, the events and the metrics. */
export interface FenceAttempt extends FenceOutcome {
  readonly server: ServerId;
  readonly method: FenceMethod;
  readonly durationMs: number;
}

/** The way was tried and worked. */
export function done(detail: string): FenceOutcome {
  return { result: 'done', detail };
}

/** The way was tried without effect, or its effect is not known. */
export function failed(detail: string): FenceOutcome {
  return { result: 'failed', detail };
}

/** The way is not available here. */
export function skipped(detail: string): FenceOutcome {
  return { result: 'skipped', detail };
}
