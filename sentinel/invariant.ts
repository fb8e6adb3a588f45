// The policy's assertions, which run after every step, including in production. The kernel has its own.

import { isRuleOn } from './model/config.js';
import { invariant } from './model/invariant.js';
import { votersOf } from './kernel/index.js';
import type { State } from './state/state.js';
import { holdsLease } from './lease/lease.js';

/** Checks the invariants that a single monitor can verify. They hold for any input. */
export function checkInvariants(state: State): void {
  checkLeadership(state);
  checkAddress(state);
}

/**
 * At most one host holds the virtual addresses. A local monitor without a lease for an unfenced master has released
 * them, or is about to.
 */
function checkAddress(state: State): void {
  if (!state.config.hasVirtualAddress || !isRuleOn(state.config, 'release-address')) return;
  const { virtualAddress: address, fence } = state;
  const isHolding = address.state === 'claiming' || address.state === 'held';
  const hasRight = fence.state === 'unfenced' && holdsLease(state);
  invariant(!isHolding || hasRight, 'no virtual address without the lease of an open master');
}

function checkLeadership(state: State): void {
  const { leadership } = state;
  if (leadership.state === 'promoting' && leadership.task.kind === 'failover') {
    const { groupState } = state.record;
    const isRecorded = groupState?.epoch === leadership.epoch && groupState.target === leadership.task.target;
    invariant(isRecorded, 'no promotion without a plan in the group state');
  }
  if (leadership.state !== 'campaigning') return;
  invariant(leadership.votes.size <= votersOf(state).length + 1, 'no more votes than voters');
}
