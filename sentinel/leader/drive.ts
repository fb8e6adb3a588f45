// Drives the leadership state machine: derives events from the current state, timeouts and action results.

import type { Action, ActionResult } from '../model/action.js';
import { promiseMs } from '../model/config.js';
import { isAtRest } from '../model/group-state.js';
import type { ServerId } from '../model/ids.js';
import type { AbortCause } from '../model/request.js';
import { haveVotersChanged, isCommitted, isMember, kernel, serversOf, whyMuted } from '../kernel/index.js';
import { isChangingMembers, isExecuting } from '../state/leadership.js';
import type { Campaigning, Leadership, Looking, Underway, Write } from '../state/leadership.js';
import { healthOf, hurry, stableMaster, type State } from '../state/state.js';
import { isDue } from '../state/timers.js';
import { canPromote, isAttended } from '../members/members.js';
import { electionMs, writeMs } from '../links/pace.js';
import { maxLengthMs } from '../lease/lease.js';
import { maybeMarkRemoval, REMOVAL_TIMEOUT_MS, whyNotRemovable } from '../synchronous/acknowledgements.js';
import { hasLostWrites } from '../successor/successor.js';
import { suspendedMaster } from '../master/abandonment.js';
import { ANNOUNCE_TIMEOUT_MS, isMasterWritable, isUnfenced } from '../master/writable.js';
import { probeSoon } from '../probes/probe.js';
import { isVirtualAddressFree } from '../fencing/virtual-address.js';
import { causeToLead, isCampaignDue } from '../consensus/candidacy.js';
import { isWinning, tally } from '../consensus/election.js';
import { highestKnown } from '../consensus/epoch-check.js';
import { isBeingStored } from '../consensus/group-state-write.js';
import { confirmByMs, needsFenceProof } from './promotion.js';
import { catchUpByMs, hasReachedMark, maybeMark, type SwitchingOver } from './switchover.js';
import { fire, type LeadershipEvent } from './transitions.js';
import { isAwaited } from './underway.js';

/** Guards against an infinite loop within one step. */
const MAX_TRANSITIONS = 12;

/** Takes every transition that is due. */
export function drive(state: State): void {
  for (let count = 0; count < MAX_TRANSITIONS; count++) {
    const event = dueEvent(state);
    if (event === null || fire(state, event) === null) return;
  }
}

function dueEvent(state: State): LeadershipEvent | null {
  const { leadership } = state;
  if ('epoch' in leadership && isDeposed(state, leadership)) return { kind: 'deposed' };
  switch (leadership.state) {
    case 'idle':
    case 'leading': {
      const cause = causeToLead(state);
      if (cause === 'amend' && leadership.state === 'leading' && highestKnown(state) === leadership.epoch)
        return { kind: 'amendmentDue' };
      return cause === null ? null : { kind: 'leaderNeeded', cause };
    }
    case 'looking':
      return whileLooking(state, leadership);
    case 'campaigning':
      return whileCampaigning(state, leadership);
    default:
      return whileUnderway(state, leadership);
  }
}

/**
 * Whether this monitor must stop leading. A leader without a task also stops when it is no longer a member, or when a
 * change is unfinished: the monitors that could finish the change would defer to the leader.
 */
function isDeposed(state: State, { epoch, state: name }: Leadership & { readonly epoch: number }): boolean {
  const { promised, groupState } = state.record;
  if (promised > epoch || whyMuted(state) !== null) return true;
  return name === 'leading' && (!isMember(state, state.config.self) || (groupState !== null && !isAtRest(groupState)));
}

function whileLooking(state: State, leadership: Looking): LeadershipEvent | null {
  const cause = causeToLead(state);
  if (cause === null) return { kind: 'cancelled' };
  if (cause !== leadership.cause) return { kind: 'leaderNeeded', cause };
  return isCampaignDue(state, leadership) ? { kind: 'campaignDue' } : null;
}

function whileCampaigning(state: State, leadership: Campaigning): LeadershipEvent | null {
  if (haveVotersChanged(state)) return { kind: 'deposed' };
  const result = tally(state, leadership);
  if (result === 'won') return { kind: 'elected' };
  if (result === 'open' && !isDue(state, 'election', leadership.askedAtMs + electionMs(state))) return null;
  return { kind: result === 'open' && isWinning(state, leadership) ? 'resendDue' : 'notElected' };
}

function whileUnderway(state: State, leadership: Underway): LeadershipEvent | null {
  if (leadership.write !== null) return whileWriting(state, leadership, leadership.write);
  if (leadership.state === 'activating') return whileActivating(state, leadership);
  if (isExecuting(leadership, 'switchover')) return whileSwitching(state, leadership);
  // A suspended master cannot confirm a rollback, so the leader does not wait for the action to time out.
  if (leadership.state === 'reverting' && suspendedMaster(state) !== null)
    return { kind: 'failed', abortCause: { kind: 'masterLost' } };
  if (leadership.state !== 'confirming' || !isExecuting(leadership, 'failover')) return null;
  if (!needsFenceProof(state, leadership)) return { kind: 'fenced' };
  return isDue(state, 'task', confirmByMs(state, leadership)) ? { kind: 'timeout' } : null;
}

function whileSwitching(state: State, leadership: SwitchingOver): LeadershipEvent | null {
  const { promoted, state: phase } = leadership;
  if (phase === 'preparing' || phase === 'synchronizing') return whileCatchingUp(state, leadership);
  if (phase !== 'promoting' || promoted === undefined) return null;
  if (isVirtualAddressFree(state)) return { kind: 'done', position: promoted.position };
  return isDue(state, 'task', catchUpByMs(state, leadership)) ? { kind: 'timeout' } : null;
}

function whileCatchingUp(state: State, leadership: SwitchingOver): LeadershipEvent | null {
  const isPreparing = leadership.state === 'preparing';
  const marked = isPreparing ? maybeMark(state, leadership) : leadership;
  const { former, target } = marked.task;
  state.leadership = marked;
  // After a suspension the latest responses may be stale, so the timeout is checked first.
  if (isDue(state, 'task', catchUpByMs(state, marked))) return { kind: 'timeout' };
  const hasReached = hasReachedMark(state, marked);
  if (hasReached && isPreparing && healthOf(state, target).report?.hasBacklog !== true) return { kind: 'streaming' };
  if (hasReached && !isPreparing) {
    // The master is not demoted for a successor that has lost its monitor since the request was accepted.
    const abortCause = { kind: 'localMonitorAbsent', server: target } as const;
    return canPromote(state, target) ? { kind: 'caughtUp' } : { kind: 'failed', abortCause };
  }
  // If the master has restarted empty, the replicas are about to lose their data too.
  if (state.isOdown) return { kind: 'failed', abortCause: { kind: 'masterLost' } };
  hurry(state, [former, target], catchUpProbeMs(state));
  return null;
}

function whileActivating(state: State, leadership: Underway): LeadershipEvent | null {
  if (isMasterWritable(state)) return { kind: 'writable' };
  if (isDue(state, 'task', leadership.sinceMs + ANNOUNCE_TIMEOUT_MS)) return { kind: 'timeout' };
  // Probes would only slow down the local monitor while it unfences the master.
  const servers = serversOf(state).filter((server) => !healthOf(state, server).isDown);
  if (isUnfenced(state) || !isAttended(state, stableMaster(state))) hurry(state, servers, catchUpProbeMs(state));
  return null;
}

function whileWriting(state: State, leadership: Underway, write: Write): LeadershipEvent | null {
  if (isCommitted(state)) return whileRecorded(state, leadership);
  const isLate =
    isDue(state, 'task', leadership.sinceMs + recordingMs(state, leadership)) && !isBeingStored(state, write);
  if (leadership.state === 'recording' && isLate) return { kind: 'timeout' };
  return isDue(state, 'task', write.sentAtMs + writeMs(state)) ? { kind: 'resendDue' } : null;
}

/** A removal stays pending until the remaining replicas have every write that the departing one acknowledged. */
function whileRecorded(state: State, leadership: Underway): LeadershipEvent | null {
  if (!isChangingMembers(leadership)) return { kind: 'recorded' };
  const marked = maybeMarkRemoval(state, leadership);
  state.leadership = marked;
  if (whyNotRemovable(state, marked) === null) return { kind: 'recorded' };
  const timeoutMs = Math.max(REMOVAL_TIMEOUT_MS, recordingMs(state, leadership));
  return state.isOdown || isDue(state, 'task', leadership.sinceMs + timeoutMs) ? { kind: 'timeout' } : null;
}

/**
 * The timeout for storing the plan on a majority. A voter that promised a lease under an older set of voters accepts
 * another membership change only after that lease expires. A restarted voter waits for the longest on its disk.
 */
function recordingMs(state: State, leadership: Underway): number {
  if (!isChangingMembers(leadership)) return 3 * writeMs(state);
  const reported = [...state.peers.values()].map(({ heartbeat }) => heartbeat?.longestLeaseMs ?? 0);
  const leaseMs = Math.max(promiseMs(state.config), state.record.longestLeaseMs, ...reported);
  return 3 * writeMs(state) + Math.min(maxLengthMs(state.config), leaseMs);
}

/** The gap between probes that run back to back, unless other work is waiting. */
function catchUpProbeMs({ periods, liveness }: State): number {
  return periods.catchUpProbeMs + liveness.load.backlogMs / 4;
}

/** Handles the result of a leader's action, wherever it was performed. */
export function onActionEnded(state: State, action: Action, server: ServerId, result: ActionResult): void {
  if (!result.isDone) return failAction(state, action, server, { kind: 'actionFailed', reason: result.reason });
  if (action === 'follow' || action === 'powerOff') kernel.onStopped(state, server);
  if (action === 'follow') healthOf(state, server).isMadeReplica = true;
  endAction(state, action, server, { kind: 'done', position: result.position });
}

export function failAction(state: State, action: Action, server: ServerId, abortCause: AbortCause): void {
  endAction(state, action, server, { kind: 'failed', abortCause });
}

type End = Extract<LeadershipEvent, { readonly kind: 'done' | 'failed' }>;

/** Advances the state machine if the leader is waiting for this action. */
function endAction(state: State, action: Action, server: ServerId, end: End): void {
  if (!isAwaited(state, action, server)) return;
  if ('epoch' in state.leadership && isDeposed(state, state.leadership)) return;
  const { leadership } = state;
  const isPromoted = end.kind === 'done' && action === 'promote';
  if (isPromoted && hasLostWrites(state, server, end.position))
    fire(state, { kind: 'failed', abortCause: { kind: 'notPromoted', server } });
  // The group state must not name the successor while the old master's host has the virtual addresses.
  else if (isPromoted && isExecuting(leadership, 'switchover') && !isVirtualAddressFree(state))
    return void (state.leadership = { ...leadership, promoted: { position: end.position } });
  else fire(state, end);
  probeSoon(state, server);
}
