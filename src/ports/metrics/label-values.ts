import type { FailoverSummary, LeadershipState } from '../../../sentinel/index.js';
import type { FenceMethod, FenceOutcome } from '../../host/fence/method.js';

/**
 * Every value that a label of a counter can have. A series must exist before its first event, or `rate()` and
 * `increase()` miss that event. The compiler refuses an incomplete list.
 */
export const CAUSES = namesOf<FailoverSummary['cause']>({
  'master-down': 1,
  switchover: 1,
  'auto-switchover': 1,
  resumed: 1,
});
export const OUTCOMES = namesOf<FailoverSummary['outcome']>({
  done: 1,
  'no-good-replica': 1,
  'not-elected': 1,
  'rolled-back': 1,
  deposed: 1,
});
export const PHASES = namesOf<'election' | Exclude<LeadershipState, 'idle' | 'looking' | 'campaigning' | 'leading'>>({
  election: 1,
  recording: 1,
  preparing: 1,
  holding: 1,
  synchronizing: 1,
  demoting: 1,
  promoting: 1,
  confirming: 1,
  fencing: 1,
  reverting: 1,
  committing: 1,
  activating: 1,
  unfencing: 1,
});
export const FENCE_METHODS = namesOf<FenceMethod>({ refuse: 1, disconnect: 1, block: 1, stop: 1 });
export const RESULTS = namesOf<FenceOutcome['result']>({ done: 1, failed: 1, skipped: 1 });

function namesOf<T extends string>(all: Readonly<Record<T, 1>>): readonly T[] {
  return Object.keys(all).filter((name): name is T => name in all);
}
