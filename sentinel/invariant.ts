// Assertions that run after every step, including in production.

import { majorityOf } from './model/quorum.js';
import { votersOf } from './members/members.js';
import { holdsLease } from './lease/lease.js';
import { isRuleOn } from './model/switchable-rules.js';
import type { DurableRecord } from './model/record.js';
import type { State } from './state/state.js';
import { compareGroupStates } from './model/group-state.js';

/** Indicates a bug. The process must exit. */
export class InvariantError extends Error {
  constructor(rule: string) {
    super(`invariant violated: ${rule}`);
    this.name = 'InvariantError';
  }
}

export function invariant(condition: boolean, rule: string): asserts condition {
  if (!condition) throw new InvariantError(rule);
}

/** Checks the invariants that a single monitor can verify. They hold for any input. */
export function checkInvariants(state: State, before: DurableRecord): void {
  const { record } = state;
  invariant(record.promised >= before.promised, 'the promised epoch never regresses');
  const isRevote =
    record.promised === before.promised && before.votedFor !== null && record.votedFor !== before.votedFor;
  invariant(!isRevote, 'one vote for one candidate in an epoch');
  invariant(compareGroupStates(record.groupState, before.groupState) >= 0, 'the group state never regresses');
  checkGroupState(record);
  checkLeadership(state);
  checkAddress(state);
}

/**
 * At most one host holds the virtual addresses. A local monitor without a lease for an unfenced master has released
 * them, or is about to.
 */
function checkAddress(state: State): void {
  if (!state.config.hasVirtualAddress || !isRuleOn(state.config, 'release-address')) return;
  const { virtualAddress: address, guard } = state;
  const isHolding = address.state === 'claiming' || address.state === 'held';
  const hasRight = guard.state === 'unfenced' && holdsLease(state);
  invariant(!isHolding || hasRight, 'no virtual address without the lease of an open master');
}

function checkGroupState(record: DurableRecord): void {
  const { groupState } = record;
  if (groupState === null) return;
  invariant(groupState.epoch <= record.promised, 'no group state of an epoch above the promised one');
  invariant(
    (groupState.target === null) === (groupState.phase === 'stable'),
    'a target is set exactly while a change is in progress',
  );
  invariant(groupState.order.every(isFirst), 'no server twice in the order');
}

function isFirst<T>(each: T, index: number, all: readonly T[]): boolean {
  return all.indexOf(each) === index;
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
  invariant(majorityOf(votersOf(state).length) > 0, 'a majority is at least one');
}
