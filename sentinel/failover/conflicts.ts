// Refuses the requests that conflict with the group state, both before and after their election.

import { localMaster } from '../kernel/index.js';
import { impossibleLevel } from '../members/feature-level.js';
import { isAtRest, type Value } from '../model/group-state.js';
import { mayRollBack } from '../detection/rollback-witnesses.js';
import type { Outcome } from '../model/outcome.js';
import type { Change } from '../model/request.js';
import { restoreConflict } from '../state/restore.js';
import type { State } from '../state/state.js';

/** The requests by which an operator decides which data the group keeps. */
const DECISIONS: ReadonlySet<Change['kind']> = new Set(['failover', 'force', 'reset', 'restore']);

/** Why the request must not proceed; null if it may. */
export function conflictOf(state: State, change: Change): Outcome | null {
  const stale = change.kind === 'store' ? whyNotStored(state, change.value) : null;
  return stale ?? restoreConflict(state, change) ?? rollbackConflict(state, change);
}

/** A request that is not a decision records the old master, as a rollback does. */
function rollbackConflict(state: State, change: Change): Outcome | null {
  return DECISIONS.has(change.kind) || mayRollBack(state) ? null : { kind: 'failoverUnderway' };
}

/** Why the value cannot follow the one in force, or null. */
function whyNotStored(state: State, { revision, level }: Value): Outcome | null {
  const { groupState } = state.record;
  if (groupState === null) return { kind: 'noMaster' };
  if (!mayStore(state)) return { kind: 'failoverUnderway' };
  if (!isAtRest(groupState)) return { kind: 'changeEnding' };
  const current = groupState.value?.revision ?? 0;
  return revision === current + 1 ? impossibleLevel(state, level) : { kind: 'revisionConflict', revision: current };
}

/** A master's program must not replace the value once it may have a successor. */
export function mayStore(state: State): boolean {
  return state.record.groupState?.master === undefined || (localMaster(state) !== null && !state.isOdown);
}
