// The fencing methods and their outcomes.

import type { ProgramAnswer } from '../../platform/processes/coprocess.js';
import type { ServerId } from '../../../sentinel/index.js';

/** Parses a privileged program's reply: "done", "refused", "skipped" or "failed", followed by a detail. */
export function outcomeOf(answer: ProgramAnswer): FenceOutcome {
  if (!answer.isAnswered) return failed(answer.reason);
  const [word = ''] = answer.line.split(' ', 1);
  const detail = answer.line.slice(word.length + 1);
  if (word === 'done') return done(detail);
  return word === 'skipped' || word === 'refused' ? skipped(detail) : failed(detail || answer.line);
}

/** Parses the reply to a request for several servers. An empty or missing result repeats the previous one. */
export function outcomesOf(answer: ProgramAnswer, count: number): readonly FenceOutcome[] {
  const lines = answer.isAnswered ? answer.line.split('\t') : [];
  let outcome = outcomeOf(answer);
  return Array.from({ length: count }, (_, index) => {
    const line = lines[index] ?? '';
    if (line !== '') outcome = outcomeOf({ isAnswered: true, line });
    return outcome;
  });
}

/** In order of increasing force. `stop` is for programs and scripts, which have no process that Quorate may signal. */
export type FenceMethod = 'refuse' | 'disconnect' | 'block' | 'stop' | 'suspend' | 'kill';

/** `failed`: the method had no effect, or an unknown one. `skipped`: it is unavailable, and was not attempted. */
export interface FenceOutcome {
  readonly result: 'done' | 'failed' | 'skipped';
  /** Shown to the operator. */
  readonly detail: string;
}

/** Reported in the log, events and metrics. */
export interface FenceAttempt extends FenceOutcome {
  readonly server: ServerId;
  readonly method: FenceMethod;
  readonly durationMs: number;
}

export function done(detail: string): FenceOutcome {
  return { result: 'done', detail };
}

export function failed(detail: string): FenceOutcome {
  return { result: 'failed', detail };
}

export function skipped(detail: string): FenceOutcome {
  return { result: 'skipped', detail };
}
