// Limits how many groups form or fail over at the same time. If hundreds began at once, each would wait for all others
// at every message: leaders would time out, and a new group's master would be fenced before its first lease.

import { isEnough, localServer, serversOf } from '../kernel/index.js';
import type { Cause } from '../state/leadership.js';
import { linkTo, longestBacklogMs, type Liveness } from '../state/liveness.js';
import type { State } from '../state/state.js';
import { livenessMs } from '../members/presence.js';
import { idleMs } from '../links/pace.js';
import { isAcquiringLease } from '../lease/lease.js';
import { isMasterWritable } from '../master/writable.js';

/**
 * Enough to share messages and flushes. New groups are in no hurry before their election, but are after it. A later
 * candidate yields sooner, because the first one is probably working through its groups.
 */
const MAX_CHANGES = { failover: 64, bootstrap: 24, laterCandidate: 4 };

/** A change that takes longer is waiting for a server or a command, and must not hold up other groups. */
const COUNTED_MS = 5000;

/** A single failover does not cause such a wait. */
const BUSY_MS = 50;

/** Records whether the group is between an election and a writable master, or can only wait. */
export function noteProgress(state: State): void {
  const { changes, waiting } = state.liveness;
  const { group } = state.config;
  if (!isSeekingMaster(state)) changes.delete(group);
  else if (!changes.has(group)) changes.set(group, state.now);
  if (!isWaiting(state)) return void waiting.delete(group);
  waiting.add(group);
  if (idleMs(state) > 0) state.sleep.roundAtMs = state.now;
}

/** Whether so many other groups are changing that this one should not start its election yet. */
export function isCrowded(state: State, cause: Cause, isFirstCandidate: () => boolean): boolean {
  if (serversOf(state).length === 0 || !takesTurns(cause)) return false;
  const count = countChanges(state.liveness, state.now, state.config.group);
  return count >= MAX_CHANGES[cause] || (count >= MAX_CHANGES.laterCandidate && !isFirstCandidate());
}

/** Whether work that can wait should: many groups are changing, or steps are waiting here or on a peer. */
export function isBusy(liveness: Liveness): boolean {
  return longestBacklogMs(liveness) >= BUSY_MS || countChanges(liveness, liveness.now) >= MAX_CHANGES.laterCandidate;
}

function countChanges({ changes }: Liveness, now: number, except?: string): number {
  let count = 0;
  for (const [group, sinceMs] of changes) if (group !== except && now - sinceMs < COUNTED_MS) count += 1;
  return count;
}

function isSeekingMaster(state: State): boolean {
  if (state.leadership.state === 'looking' && state.leadership.isAdmitted === true) return true;
  const { groupState, promised } = state.record;
  if (promised > (groupState?.epoch ?? 0) || groupState?.phase === 'promoting') return true;
  const isNew = groupState?.version === 1 && isAcquiringLease(state) && !isMasterWritable(state);
  return isNew || state.unreportedSwitch !== null;
}

/** A local server that may accept writes needs attention even without a majority. */
function isWaiting(state: State): boolean {
  const { leadership, fence } = state;
  if (serversOf(state).length === 0) return false;
  if (leadership.state === 'looking')
    return takesTurns(leadership.cause) && leadership.campaignAtMs !== null && leadership.isAdmitted !== true;
  return (fence.state === 'fenced' || localServer(state) === null) && isCutOff(state);
}

/** By the links alone: a peer whose link is heard again counts in the group only after an exchange of heartbeats. */
function isCutOff(state: State): boolean {
  return !isEnough(state, (voter) => {
    const peer = state.peers.get(voter);
    if (peer === undefined) return voter === state.config.self;
    return peer.isLinked && state.now - linkTo(state.liveness, voter).activeAtMs < livenessMs(state, peer);
  });
}

/** Other causes keep a lease or finish a change. */
function takesTurns(cause: Cause): cause is 'failover' | 'bootstrap' {
  return cause === 'failover' || cause === 'bootstrap';
}
