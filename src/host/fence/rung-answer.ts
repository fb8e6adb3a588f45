import type { ProgramAnswer } from '../../platform/processes/asked-program.js';
import { done, failed, skipped, type RungOutcome } from './rung.js';

/**
 * Reads the answer of a privileged program: "done", "refused", "skipped" or "failed", then an explanation. No answer
 * counts as a failure.
 */
export function outcomeOf(answer: ProgramAnswer): RungOutcome {
  if (!answer.isAnswered) return failed(answer.reason);
  const [word = ''] = answer.line.split(' ', 1);
  const detail = answer.line.slice(word.length + 1);
  if (word === 'done') return done(detail);
  return word === 'skipped' || word === 'refused' ? skipped(detail) : failed(detail || answer.line);
}
