// The checkpoint: a short text in the group state that the master's program replaces by compare-and-set (ADR 0114).

import { localMaster } from '../kernel/index.js';
import { mutedReason } from '../members/members.js';
import { isAtRest } from '../model/group-state.js';
import type { Outcome } from '../model/outcome.js';
import type { State } from '../state/state.js';
import { isUnderway } from './request-replies.js';

/** Why this monitor may not replace the checkpoint, or null. Checked again after an election, which may bring a newer one. */
export function whyNoCheckpoint(state: State, expected: string | null): Outcome | null {
  const [{ groupState }, { self }] = [state.record, state.config];
  const cause = mutedReason(state, self);
  if (cause !== null) return { kind: 'monitorMuted', monitor: self, cause };
  if (groupState === null || localMaster(state) === null || state.isOdown) return { kind: 'failoverUnderway' };
  if (!isAtRest(groupState)) return { kind: 'changeEnding' };
  return (groupState.checkpoint ?? null) === expected ? null : { kind: 'checkpointConflict' };
}

/** Other requests wait for this one write instead of being refused. */
export function isSavingCheckpoint({ requests }: State): boolean {
  return [...requests.values()].some((request) => request.change.kind === 'checkpoint' && isUnderway(request));
}
