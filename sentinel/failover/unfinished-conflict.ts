// Refuses the requests that conflict with an unfinished restore or failover, both before and after their election.

import { mayRollBack } from '../detection/rollback-witnesses.js';
import type { Outcome } from '../model/outcome.js';
import type { Change } from '../model/request.js';
import { restoreConflict } from '../state/restore.js';
import type { State } from '../state/state.js';

/** The requests by which an operator decides which data the group keeps. */
const DECISIONS: ReadonlySet<Change['kind']> = new Set(['failover', 'force', 'reset', 'restore']);

/** Why the request must not proceed; null if it may. */
export function unfinishedConflict(state: State, change: Change): Outcome | null {
  return restoreConflict(state, change) ?? rollbackConflict(state, change);
}

/** A request that is not a decision records the old master, as a rollback does. */
function rollbackConflict(state: State, change: Change): Outcome | null {
  return DECISIONS.has(change.kind) || mayRollBack(state) ? null : { kind: 'failoverUnderway' };
}
