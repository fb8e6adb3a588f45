// The transition table of the leadership state machine. docs/internals/failover.md is generated from it.

import type { Position } from '../model/position.js';
import type { AbortCause } from '../model/request.js';
import { isCommitted } from '../kernel/index.js';
import { isChangingMembers, isExecuting } from '../state/leadership.js';
import type {
  Campaigning,
  Cause,
  Failover,
  Idle,
  Leadership,
  LeadershipState,
  Leading,
  Looking,
  Rollback,
  Switchover,
  Task,
  Underway,
} from '../state/leadership.js';
import { emitEvent, isUnderway, sendHeartbeatSoon, type State } from '../state/state.js';
import { holdsLease } from '../lease/lease.js';
import { whyNotRemovable } from '../synchronous/acknowledgements.js';
import { probeNow } from '../probes/probe.js';
import { backoffAfterDefeatMs, promisesLeftMs } from '../consensus/candidacy.js';
import { campaign, requestVotes } from '../consensus/election.js';
import { highestKnown } from '../consensus/epoch-check.js';
import { resendWrite } from '../consensus/group-state-write.js';
import {
  afterRecording,
  awaitActivation,
  finish,
  onFenceUnconfirmed,
  onPoweredOff,
  onPowerFenceFailed,
  onPromoted,
  onPromotionFailed,
} from './promotion.js';
import {
  demote,
  hold,
  onDemoted,
  onHeld,
  onRollbackFailed,
  onRolledBack,
  rollBack,
  rollBackLate,
} from './switchover.js';
import { begin, beginAmendment, beginRequested, onElected, update } from './tasks.js';
import { endRequests, giveUp, proceedPromoting, stepDown } from './underway.js';

export type LeadershipEvent =
  | { readonly kind: 'leaderNeeded'; readonly cause: Cause }
  | { readonly kind: 'requested'; readonly id: string }
  | { readonly kind: 'done'; readonly position: Position | null }
  | { readonly kind: 'failed'; readonly abortCause: AbortCause }
  | { readonly kind: 'amendmentDue' | 'cancelled' | 'campaignDue' | 'elected' | 'recorded' | 'resendDue' | 'fenced' }
  | { readonly kind: 'streaming' | 'caughtUp' | 'writable' | 'timeout' | 'notElected' | 'deposed' | 'suspended' };

export interface Transition {
  readonly from: LeadershipState;
  readonly on: LeadershipEvent['kind'];
  /** The possible next states. */
  readonly to: readonly LeadershipState[];
  readonly why: string;
  readonly act: (state: State, leadership: Leadership, event: LeadershipEvent) => Leadership;
}

const SUSPENDED = { suspended: [resign, ['idle'], 'this monitor was suspended, and another may have led'] } as const;
const DEPOSED = 'this monitor has promised a higher epoch, or can no longer lead';
const INTERRUPTED = { deposed: [abandonTask, ['idle'], DEPOSED], ...SUSPENDED } as const;

/** For each state and event: the action, the states to which it may lead, and the reason. */
const TABLE: { readonly [S in LeadershipState]: { readonly [K in LeadershipEvent['kind']]?: Row<In<S>, On<K>> } } = {
  idle: {
    leaderNeeded: [startLooking, ['looking'], 'the group needs a leader and nobody leads'],
    requested: [campaignForRequest, ['campaigning'], 'an operator requests a change'],
  },
  leading: {
    leaderNeeded: [startLooking, ['looking'], 'the group needs an election, even under the current leader'],
    amendmentDue: [beginAmendment, ['recording', 'leading'], 'a setting or the watchdog has changed'],
    requested: [serveRequest, ['recording', 'leading', 'campaigning'], 'an operator requests a change'],
    deposed: [becomeIdle, ['idle'], DEPOSED],
    ...SUSPENDED,
  },
  looking: {
    leaderNeeded: [startLooking, ['looking'], 'the cause has changed'],
    cancelled: [becomeIdle, ['idle'], 'the cause is gone, or another monitor takes over'],
    campaignDue: [stand, ['campaigning'], 'all positions are known, and it is this monitor’s turn'],
    requested: [campaignForRequest, ['campaigning'], 'an operator requests a change that no monitor makes by itself'],
    ...SUSPENDED,
  },
  campaigning: {
    elected: [onElected, ['recording', 'reverting', 'leading'], 'a majority voted for this monitor'],
    resendDue: [requestVotes, ['campaigning'], 'enough voters are about to vote: ask them again'],
    notElected: [loseElection, ['idle'], 'this monitor cannot get a majority in this epoch'],
    deposed: [becomeIdle, ['idle'], 'the epoch is over, the voters have changed, or this monitor cannot lead'],
    ...SUSPENDED,
  },
  recording: {
    resendDue: [writeAgain, ['recording'], 'no majority has acknowledged yet: resend'],
    recorded: [afterRecording, ['promoting', 'confirming', 'preparing', 'committing', 'leading'], 'the plan is stored'],
    timeout: [abandonPlan, ['recording', 'idle'], 'the plan is not stored in time, or lacks its data quorum'],
    ...INTERRUPTED,
  },
  confirming: {
    fenced: [proceedPromoting, ['promoting'], 'the lost master’s local monitor has confirmed its fence'],
    timeout: [onFenceUnconfirmed, ['fencing', 'idle'], 'no fence is confirmed, so only a power fence can go on'],
    ...INTERRUPTED,
  },
  fencing: {
    done: [onPoweredOff, ['promoting'], 'the host of the lost master is off'],
    failed: [onPowerFenceFailed, ['idle'], 'the host could not be powered off'],
    requested: [campaignForRequest, ['campaigning'], 'an operator forces the promotion'],
    ...INTERRUPTED,
  },
  preparing: {
    streaming: [hold, ['holding'], 'the successor receives the stream of writes'],
    timeout: [rollBackLate, ['reverting'], 'the successor is too far behind'],
    failed: [rollBack, ['reverting'], 'the master is down'],
    ...INTERRUPTED,
  },
  holding: {
    done: [onHeld, ['synchronizing'], 'the master holds back new writes'],
    failed: [rollBack, ['reverting'], 'the master cannot hold back its writes'],
    ...INTERRUPTED,
  },
  synchronizing: {
    caughtUp: [demote, ['demoting'], 'the successor has caught up'],
    timeout: [rollBackLate, ['reverting'], 'the successor did not catch up in time'],
    failed: [rollBack, ['reverting'], 'the master is down, or no monitor can promote the successor'],
    ...INTERRUPTED,
  },
  demoting: {
    done: [onDemoted, ['promoting', 'reverting'], 'the old master is a replica, but its hold may have expired'],
    failed: [rollBack, ['reverting'], 'the old master could not be demoted'],
    ...INTERRUPTED,
  },
  promoting: {
    done: [onPromoted, ['committing'], 'the successor reports that it is the master'],
    failed: [
      onPromotionFailed,
      ['promoting', 'committing', 'recording', 'reverting', 'idle'],
      'the promotion is retried, or the next replica is promoted; or the promotion timed out but succeeded',
    ],
    timeout: [rollBackUnreleased, ['reverting'], 'the virtual addresses are still on the old master’s host'],
    ...INTERRUPTED,
  },
  reverting: {
    done: [onRolledBack, ['committing'], 'the old master is the master again'],
    failed: [
      onRollbackFailed,
      ['reverting', 'committing', 'recording', 'idle'],
      'the rollback is retried; or the old master has kept its role; or it is lost, and another server is promoted',
    ],
    ...INTERRUPTED,
  },
  committing: {
    resendDue: [writeAgain, ['committing'], 'no majority has acknowledged yet: resend'],
    recorded: [awaitActivation, ['activating', 'committing'], 'the result is stored; a sole voter is named next'],
    ...INTERRUPTED,
  },
  activating: {
    writable: [finish, ['leading'], 'the master accepts writes'],
    timeout: [finish, ['leading'], 'the master does not accept writes yet: its local monitor will unfence it'],
    deposed: [finishDeposed, ['idle'], 'another monitor leads, but the change is committed'],
    ...SUSPENDED,
  },
};

export const TRANSITIONS: readonly Transition[] = Object.entries(TABLE).flatMap(([from, rows]) =>
  Object.entries<Row<never, never>>(rows).map(([on, [act, to, why]]) => ({ from, on, to, why, act }) as Transition),
);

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
type Row<From, Event> = readonly [
  act: (state: State, leadership: From, event: Event) => Leadership,
  to: readonly LeadershipState[],
  why: string,
];

function startLooking(state: State, _leadership: Leadership, { cause }: On<'leaderNeeded'>): Looking {
  state.votedHighWaterMark = null;
  probeNow(state);
  return { state: 'looking', cause, sinceMs: state.now, campaignAtMs: null, hasReportedNoSuccessor: false };
}

function becomeIdle(state: State): Idle {
  return stepDown(state, { kind: 'otherLeader' });
}

/** Continuing with the old group state could undo the changes of another leader. The next one completes the task. */
function resign(state: State): Idle {
  return stepDown(state, { kind: 'paused' });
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

function loseElection(state: State, leadership: Campaigning): Idle {
  const waitMs = promisesLeftMs(state, leadership);
  const refusals = [...leadership.votes].flatMap(([voter, { refusal }]) =>
    refusal === null ? [] : { voter, refusal },
  );
  emitEvent(state, { kind: 'electionLost', epoch: leadership.epoch, refusals });
  state.isHeartbeatDue = true;
  if (waitMs === 0) return giveUp(state, { kind: 'notElected', refusals }, backoffAfterDefeatMs(state, leadership));
  // The requests are evaluated again when the voters' promises have expired.
  state.standDownUntilMs = state.now + waitMs;
  for (const request of state.requests.values()) if (isUnderway(request)) request.evaluateAfterMs = state.now + waitMs;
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
  return stepDown(state, { kind: 'majorityLost' });
}
