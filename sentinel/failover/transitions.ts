// The transition table of the leadership state machine. docs/internals/failover.md is generated from it.

import { holdsLease } from '../lease/lease.js';
import { isCommitted } from '../kernel/index.js';
import { highestKnown } from '../consensus/epoch-check.js';
import {
  isChangingMembers,
  isExecuting,
  type Campaigning,
  type Cause,
  type Leadership,
  type LeadershipState,
  type Idle,
  type Leading,
  type Looking,
  type Underway,
  type Task,
  type Failover,
  type Rollback,
  type Switchover,
} from '../state/leadership.js';
import { requestVotes, campaign } from '../consensus/election.js';
import {
  demote,
  rollBack,
  rollBackLate,
  hold,
  onDemoted,
  onHeld,
  onRolledBack,
  onRollbackFailed,
} from './switchover.js';
import { begin, beginAmendment, beginRequested, onElected, update } from './after-election.js';
import { afterRecording, awaitActivation, finish, onPromoted, onPromotionFailed } from './promotion.js';
import { onFenceUnconfirmed, onPoweredOff, onPowerFenceFailed } from './fence-proof.js';
import { proceedPromoting } from './underway.js';
import { backOffAfterFailure } from '../members/pace.js';
import { promisesLeftMs, backoffAfterDefeatMs } from '../consensus/candidacy.js';
import { whyNotRemovable } from './data-quorum.js';
import { resendWrite } from '../consensus/group-state-write.js';
import type { RefusedVote, AbortCause } from '../model/outcome.js';
import type { Position } from '../model/report.js';
import { endRequests, postponeRequests } from './request-replies.js';
import { sendHeartbeatSoon, emitEvent, type State } from '../state/state.js';
import { probeNow } from '../detection/probe.js';

export type LeadershipEvent =
  | { readonly kind: 'leaderNeeded'; readonly cause: Cause }
  | { readonly kind: 'requested'; readonly id: string }
  | { readonly kind: 'notElected'; readonly refusals: readonly RefusedVote[] }
  | { readonly kind: 'done'; readonly position: Position | null }
  | { readonly kind: 'failed'; readonly abortCause: AbortCause }
  | { readonly kind: 'amendmentDue' | 'cancelled' | 'campaignDue' | 'elected' | 'recorded' | 'resendDue' | 'fenced' }
  | { readonly kind: 'streaming' | 'caughtUp' | 'writable' | 'timeout' | 'deposed' | 'suspended' };

export interface Transition {
  readonly from: LeadershipState;
  readonly on: LeadershipEvent['kind'];
  /** The possible next states. */
  readonly to: readonly LeadershipState[];
  readonly why: string;
  readonly act: (state: State, leadership: Leadership, event: LeadershipEvent) => Leadership;
}

const UNCOMMITTED = [
  'recording',
  'confirming',
  'fencing',
  'preparing',
  'holding',
  'synchronizing',
  'demoting',
  'promoting',
  'reverting',
  'committing',
] as const;

export const TRANSITIONS: readonly Transition[] = [
  row('idle', 'leaderNeeded', ['looking'], { why: 'the group needs a leader and nobody leads', act: startLooking }),
  row('leading', 'leaderNeeded', ['looking'], {
    why: 'the group needs an election, even under the current leader',
    act: startLooking,
  }),
  row('leading', 'amendmentDue', ['recording', 'leading'], {
    why: 'the group state must follow a setting or the watchdog, and the leader holds the lease',
    act: beginAmendment,
  }),
  row('looking', 'leaderNeeded', ['looking'], { why: 'the cause has changed', act: startLooking }),
  row('looking', 'cancelled', ['idle'], { why: 'the cause is gone, or another monitor takes over', act: becomeIdle }),
  row('looking', 'campaignDue', ['campaigning'], {
    why: 'all positions are known, and it is this monitor’s turn',
    act: stand,
  }),
  row('idle', 'requested', ['campaigning'], { why: 'an operator requests a change', act: campaignForRequest }),
  row('looking', 'requested', ['campaigning'], {
    why: 'an operator requests a change that no monitor makes by itself',
    act: campaignForRequest,
  }),
  row('leading', 'requested', ['recording', 'leading', 'campaigning'], {
    why: 'an operator asks the current leader for a change',
    act: serveRequest,
  }),
  row('campaigning', 'elected', ['recording', 'reverting', 'leading'], {
    why: 'a majority voted for this monitor',
    act: onElected,
  }),
  row('campaigning', 'resendDue', ['campaigning'], {
    why: 'enough voters are about to vote: ask them again',
    act: requestVotes,
  }),
  row('campaigning', 'notElected', ['idle'], {
    why: 'this monitor cannot get a majority in this epoch',
    act: loseElection,
  }),
  row('campaigning', 'deposed', ['idle'], {
    why: 'this monitor has promised a higher epoch, has learned of other voters, or can no longer lead',
    act: becomeIdle,
  }),
  row('leading', 'deposed', ['idle'], {
    why: 'this monitor has promised a higher epoch, or can no longer lead',
    act: becomeIdle,
  }),
  row('recording', 'resendDue', ['recording'], { why: 'no majority has acknowledged yet: resend', act: writeAgain }),
  row('recording', 'recorded', ['promoting', 'confirming', 'preparing', 'committing', 'leading'], {
    why: 'a majority has the plan on disk',
    act: afterRecording,
  }),
  row('recording', 'timeout', ['recording', 'idle'], {
    why: 'no majority stored the plan in time, or a removal did not get its data quorum',
    act: abandonPlan,
  }),
  row('confirming', 'fenced', ['promoting'], {
    why: 'the lost master’s local monitor has confirmed its fence',
    act: proceedPromoting,
  }),
  row('confirming', 'timeout', ['fencing', 'idle'], {
    why: 'no fence is confirmed, so the host is powered off; without a power fence, nobody is promoted',
    act: onFenceUnconfirmed,
  }),
  row('fencing', 'done', ['promoting'], { why: 'the host of the lost master is off', act: onPoweredOff }),
  row('fencing', 'failed', ['idle'], { why: 'the host could not be powered off', act: onPowerFenceFailed }),
  row('fencing', 'requested', ['campaigning'], { why: 'an operator forces the promotion', act: campaignForRequest }),
  row('preparing', 'streaming', ['holding'], { why: 'the successor receives the stream of writes', act: hold }),
  row('preparing', 'timeout', ['reverting'], { why: 'the successor is too far behind', act: rollBackLate }),
  row('preparing', 'failed', ['reverting'], { why: 'the master is down', act: rollBack }),
  row('holding', 'done', ['synchronizing'], { why: 'the master holds back new writes', act: onHeld }),
  row('holding', 'failed', ['reverting'], { why: 'the master cannot hold back its writes', act: rollBack }),
  row('synchronizing', 'caughtUp', ['demoting'], { why: 'the successor has caught up', act: demote }),
  row('synchronizing', 'timeout', ['reverting'], { why: 'the successor did not catch up in time', act: rollBackLate }),
  row('synchronizing', 'failed', ['reverting'], {
    why: 'the master is down, or no monitor can promote the successor',
    act: rollBack,
  }),
  row('demoting', 'done', ['promoting', 'reverting'], {
    why: 'the old master accepts no more writes; or it may have, after its hold expired',
    act: onDemoted,
  }),
  row('demoting', 'failed', ['reverting'], { why: 'the old master could not be demoted', act: rollBack }),
  row('promoting', 'done', ['committing'], { why: 'the successor reports that it is the master', act: onPromoted }),
  row('promoting', 'failed', ['promoting', 'committing', 'recording', 'reverting', 'idle'], {
    why: 'the promotion is retried, or the next replica is promoted; or the promotion timed out but succeeded',
    act: onPromotionFailed,
  }),
  row('promoting', 'timeout', ['reverting'], {
    why: 'the virtual addresses are still on the old master’s host, so no other server may become master',
    act: rollBackUnreleased,
  }),
  row('reverting', 'done', ['committing'], { why: 'the old master is the master again', act: onRolledBack }),
  row('reverting', 'failed', ['reverting', 'committing', 'recording', 'idle'], {
    why: 'the rollback is retried; or the old master has kept its role; or it is lost, and another server is promoted',
    act: onRollbackFailed,
  }),
  row('committing', 'resendDue', ['committing'], { why: 'no majority has acknowledged yet: resend', act: writeAgain }),
  row('committing', 'recorded', ['activating', 'committing'], {
    why: 'a majority has the new group state on disk; a fixed master then gets the sole vote',
    act: awaitActivation,
  }),
  row('activating', 'writable', ['leading'], { why: 'the master accepts writes', act: finish }),
  row('activating', 'timeout', ['leading'], {
    why: 'the master does not accept writes yet: its local monitor will unfence it',
    act: finish,
  }),
  row('activating', 'deposed', ['idle'], {
    why: 'another monitor leads, but the change is committed',
    act: finishDeposed,
  }),
  ...UNCOMMITTED.map((from) =>
    row(from, 'deposed', ['idle'], {
      why: 'this monitor has promised a higher epoch, or can no longer lead',
      act: abandonTask,
    }),
  ),
  ...(['looking', 'campaigning', 'leading', ...UNCOMMITTED, 'activating'] as const).map((from) =>
    row(from, 'suspended', ['idle'], { why: 'this monitor was suspended, and another may have led', act: resign }),
  ),
];

/** Takes the transition for an event. An event without a transition in the current state is ignored. */
export function fire(state: State, event: LeadershipEvent): Transition | null {
  const found = TRANSITIONS.find((each) => each.from === state.leadership.state && each.on === event.kind);
  if (found === undefined) return null;
  const wasUnderway = 'task' in state.leadership;
  state.leadership = found.act(state, state.leadership, event);
  // Transitions within a task change nothing that a heartbeat carries.
  if (!wasUnderway) sendHeartbeatSoon(state);
  else if (!('task' in state.leadership)) state.isHeartbeatDue = true;
  return found;
}

/** The tasks that pass through a state, if not all do. */
type TaskIn = Record<'confirming' | 'fencing', Failover> &
  Record<'preparing' | 'holding' | 'synchronizing' | 'demoting', Switchover> & {
    promoting: Failover | Switchover;
    reverting: Rollback;
  };
type In<S extends LeadershipState> = S extends Underway['state']
  ? Underway<S extends keyof TaskIn ? TaskIn[S] : Task>
  : Extract<Leadership, { readonly state: S }>;
type On<K extends LeadershipEvent['kind']> = LeadershipEvent & { readonly kind: K };

function row<S extends LeadershipState, K extends LeadershipEvent['kind']>(
  from: S,
  on: K,
  to: readonly LeadershipState[],
  { why, act }: { why: string; act: (state: State, leadership: In<S>, event: On<K>) => Leadership },
): Transition {
  return { from, on, to, why, act: (state, leadership, event) => act(state, leadership as In<S>, event as On<K>) };
}

function startLooking(state: State, _leadership: Leadership, event: On<'leaderNeeded'>): Looking {
  state.votedHighWaterMark = null;
  probeNow(state);
  return {
    state: 'looking',
    cause: event.cause,
    sinceMs: state.now,
    campaignAtMs: null,
    hasReportedNoSuccessor: false,
  };
}

function becomeIdle(state: State): Idle {
  endRequests(state, { kind: 'otherLeader' });
  return { state: 'idle' };
}

/** Continuing with the old group state could undo the changes of another leader. The next one completes the task. */
function resign(state: State): Idle {
  endRequests(state, { kind: 'paused' });
  return { state: 'idle' };
}

function stand(state: State, leadership: Looking): Campaigning {
  return campaign(state, { kind: leadership.cause });
}

function campaignForRequest(state: State, _leadership: Leadership, event: On<'requested'>): Campaigning {
  return campaign(state, { kind: 'request', id: event.id });
}

/**
 * Only a lease shows that a majority still follows this leader, and that no other monitor has one. Without it, the
 * request takes an election, so that nothing is written which a later leader would have to complete.
 */
function serveRequest(state: State, leadership: Leading, event: On<'requested'>): Leadership {
  const isCurrent = holdsLease(state) && !state.isOdown && highestKnown(state) <= leadership.epoch;
  return isCurrent ? beginRequested(state, leadership.epoch, event.id) : campaignForRequest(state, leadership, event);
}

/**
 * Clients follow the virtual addresses, which are still on the old master's host. The promoted successor has accepted no
 * writes: it stays fenced until the group state names it as master.
 */
function rollBackUnreleased(state: State, leadership: In<'promoting'>): Underway {
  const abortCause = { kind: 'addressStays', reason: state.virtualAddress.problem } as const;
  return isExecuting(leadership, 'switchover') ? rollBack(state, leadership, { abortCause }) : leadership;
}

function loseElection(state: State, leadership: Campaigning, event: On<'notElected'>): Idle {
  const waitMs = promisesLeftMs(state, leadership);
  emitEvent(state, { kind: 'electionLost', epoch: leadership.epoch, refusals: event.refusals });
  state.isHeartbeatDue = true;
  if (waitMs > 0) postponeRequests(state, waitMs);
  else endRequests(state, { kind: 'notElected', refusals: event.refusals });
  if (waitMs > 0) state.standDownUntilMs = state.now + waitMs;
  else backOffAfterFailure(state, backoffAfterDefeatMs(state, leadership));
  return { state: 'idle' };
}

function writeAgain(state: State, leadership: Underway): Underway {
  if (leadership.write !== null) resendWrite(state, leadership.write);
  return leadership;
}

/**
 * Withdraws a membership change that did not get both majorities, or the data quorum, in time. Otherwise every later
 * write would need both.
 */
function abandonPlan(state: State, leadership: Underway): Underway | Idle {
  const { next } = state.record.groupState ?? { next: null };
  if (!isChangingMembers(leadership) || next === null) return abandonTask(state, leadership);
  endRequests(state, (isCommitted(state) ? whyNotRemovable(state, leadership) : null) ?? { kind: 'membersNotAgreed' });
  return begin(state, leadership, update({ proposed: { next: null } }));
}

function finishDeposed(state: State, leadership: Underway): Idle {
  finish(state, leadership);
  return { state: 'idle' };
}

function abandonTask(state: State, leadership: Underway): Idle {
  emitEvent(state, { kind: 'leadershipLost', epoch: leadership.epoch, phase: leadership.state });
  endRequests(state, { kind: 'majorityLost' });
  return { state: 'idle' };
}
