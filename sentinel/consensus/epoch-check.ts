// Rejects implausibly high epochs, so that one faulty peer cannot disrupt the group.

import { isRuleOn } from '../model/config.js';
import type { Epoch, MonitorId } from '../model/ids.js';
import { peersNeededToRecover } from '../model/quorum.js';
import { votersOf } from '../kernel/index.js';
import { emitEvent, type State } from '../state/state.js';

/**
 * The maximum plausible jump in epochs. Failed elections back off, so a monitor still accepts the group's epoch after
 * years of absence.
 */
const MAX_EPOCH_GAP = 1_000_000;

/** Whether an epoch is too high to come from missed elections. A monitor that knows no epoch accepts any. */
export function isImpossible(state: State, epoch: Epoch): boolean {
  // Fast path that avoids counting the peers' claims.
  if (epoch <= state.record.promised + MAX_EPOCH_GAP) return false;
  const known = highestKnown(state);
  return known > 0 && epoch > known + MAX_EPOCH_GAP && isRuleOn(state.config, 'impossible-epoch');
}

/** Consecutive occurrences are reported once. */
export function reportImpossibleEpoch(state: State, from: MonitorId, epoch: Epoch): void {
  const peer = state.peers.get(from);
  if (peer?.isIgnored === true) return;
  if (peer !== undefined) peer.isIgnored = true;
  emitEvent(state, { kind: 'epochIgnored', monitor: from, epoch, promised: state.record.promised });
}

export function highestKnown(state: State): Epoch {
  let highest = Math.max(state.record.promised, state.record.groupState?.epoch ?? 0, claimedByMany(state));
  for (const peer of state.peers.values()) highest = Math.max(highest, peer.heartbeat?.promised ?? 0);
  return highest as Epoch;
}

/**
 * The highest epoch that enough voters claim. A single claim may be corrupt; several prove that this monitor missed
 * elections.
 */
function claimedByMany(state: State): number {
  const claims = votersOf(state).map((voter) => state.peers.get(voter)?.claimed ?? 0);
  return claims.toSorted((a, b) => b - a)[Math.max(1, peersNeededToRecover(claims.length)) - 1] ?? 0;
}
