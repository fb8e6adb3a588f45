// The restore in progress, and which requests fit it (ADR 0102).

import type { Restore } from '../model/group-state.js';
import type { ServerId } from '../model/ids.js';
import type { Outcome } from '../model/outcome.js';
import type { Change } from '../model/request.js';
import type { State } from '../state/state.js';

export function currentRestore({ record }: State): Restore | null {
  return record.groupState?.restore ?? null;
}

/** Whether the master's data is about to be replaced, so that any write would be lost. */
export function isDataReplaced(state: State): boolean {
  return (currentRestore(state)?.step ?? 'rebuilding') !== 'rebuilding';
}

/** Why the request must not start; null if it may. Steps only advance, so a late request cannot repeat one. */
export function restoreConflict(state: State, change: Change): Outcome | null {
  const restore = currentRestore(state);
  const fits =
    change.kind === 'restore'
      ? change.restore === null || canFollow(restore, change.restore)
      : restore === null || change.kind === 'force' || change.kind === 'reset';
  return fits ? null : { kind: 'restoreConflict', restore };
}

function canFollow(current: Restore | null, next: Restore): boolean {
  if (current === null) return next.step === 'saving';
  const isSame = current.server === next.server && current.backup === next.backup;
  return isSame && (current.step === next.step || NEXT_STEPS[current.step] === next.step);
}

/** Only a promotion begins the last step. */
const NEXT_STEPS = { saving: 'loading', loading: 'loaded', loaded: null, rebuilding: null };

/** Any other forced promotion abandons the restore. That is the way out if its own server is lost. */
export function restoreAfterPromotion(restore: Restore | undefined, master: ServerId): Restore | undefined {
  return restore?.server === master && restore.step === 'loaded' ? { ...restore, step: 'rebuilding' } : undefined;
}
