// How restores affect the evaluation of servers: one that the monitors conduct, and one that an operator has made by hand.

import { isLocalServer } from '../kernel/index.js';
import type { ServerId } from '../model/ids.js';
import { sharedLineage } from '../model/position.js';
import { currentRestore, isDataReplaced } from '../state/restore.js';
import { healthOf, type ServerHealth } from '../state/server-health.js';
import type { State } from '../state/state.js';
import { viewsOf } from './verdict.js';

/**
 * Whether the master counts as down because its data is being replaced. Its local monitor then fences it. The others
 * wait until they see that, so a quorum proves that writes have stopped.
 */
export function isDownForRestore(state: State, { server, report }: ServerHealth): boolean {
  return (
    isDataReplaced(state) && (isLocalServer(state, server) || report?.role !== 'master' || report.isFenced === true)
  );
}

/** Whether the server has restored data that the group has not adopted. Following the master would destroy it. */
export function isRestoredByHand(state: State, server: ServerId): boolean {
  const { groupState, highWaterMark } = state.record;
  const { report, unansweredSinceMs } = healthOf(state, server);
  const position = report?.role === 'master' && unansweredSinceMs === null ? report.position : null;
  if (groupState === null || position === null || currentRestore(state) !== null) return false;
  const isAdopted =
    highWaterMark === null ? server === groupState.master : sharedLineage(highWaterMark, position) === position.lineage;
  return !isAdopted && viewsOf(state, server).some(({ view }) => view.isRestored === true);
}
