// Drives the leadership state machine: derives events from the current state, timeouts and action results.

import { healthOf } from '../state/servers.js';
import { isDue } from '../state/timers.js';
import { haveVotersChanged, isMember, serversOf, isCommitted, whyMuted } from '../kernel/index.js';
import { isVirtualAddressFree, awaitVirtualAddress, waitsForVirtualAddress } from '../fencing/virtual-address.js';
import { causeToLead, isCampaignDue } from '../consensus/candidacy.js';
import {
  isChangingMembers,
  isExecuting,
  type Campaigning,
  type Leadership,
  type Looking,
  type Underway,
  type Write,
} from '../state/leadership.js';
import { isWinning, tally } from '../consensus/election.js';
import { REMOVAL_TIMEOUT_MS, maybeMarkRemoval, whyNotRemovable } from './data-quorum.js';
import { confirmByMs, needsFenceProof } from './promotion.js';
import { highestKnown } from '../consensus/epoch-check.js';
import { promiseMs } from '../model/config.js';
import { fire, type LeadershipEvent } from './transitions.js';
import { awaitedAction } from './underway.js';
import { ANNOUNCE_TIMEOUT_MS, isLocalMonitorUnfencing, isMasterWritable } from '../master/writable.js';
import { catchUpByMs, maybeMark, hasReachedMark, type SwitchingOver } from './switchover.js';
import { maxLengthMs } from '../lease/lease-length.js';
import { canPromote } from '../members/members.js';
import { electionMs, writeMs } from '../links/pace.js';
import { isBeingStored } from '../consensus/group-state-write.js';
import type { ServerId } from '../model/ids.js';
import type { RefusedVote } from '../model/outcome.js';
import { hasLostWrites } from '../successor/successor.js';
import type { State } from '../state/state.js';
import { probeSoon } from '../probes/probe.js';
import type { Action } from '../model/action.js';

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
 * Whether this monitor must stop leading. A leader at rest also stops when its own last write removed it from the
 * group, or left a membership change unfinished: the master's local monitor would defer to it instead of resuming that.
 */
function isDeposed(state: State, { epoch, state: name }: Leadership & { readonly epoch: number }): boolean {
  const { promised, groupState } = state.record;
  if (promised > epoch || whyMuted(state) !== null) return true;
  return name === 'leading' && (!isMember(state, state.config.self) || (groupState?.next ?? null) !== null);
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
  if (result === 'lost') return { kind: 'notElected', refusals: refusedVotes(leadership) };
  if (!isDue(state, 'election', leadership.askedAtMs + electionMs(state))) return null;
  return isWinning(state, leadership)
    ? { kind: 'resendDue' }
    : { kind: 'notElected', refusals: refusedVotes(leadership) };
}

function refusedVotes({ votes }: Campaigning): readonly RefusedVote[] {
  return [...votes].flatMap(([voter, { refusal }]) => (refusal === null ? [] : [{ voter, refusal }]));
}

function whileUnderway(state: State, leadership: Underway): LeadershipEvent | null {
  if (leadership.write !== null) return whileWriting(state, leadership, leadership.write);
  if (leadership.state === 'activating') return whileActivating(state, leadership);
  if (isExecuting(leadership, 'switchover')) return whileSwitching(state, leadership);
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
  hurry(state, [former, target]);
  return null;
}

function whileActivating(state: State, leadership: Underway): LeadershipEvent | null {
  if (isMasterWritable(state)) return { kind: 'writable' };
  if (isDue(state, 'task', leadership.sinceMs + ANNOUNCE_TIMEOUT_MS)) return { kind: 'timeout' };
  // Probes would only slow down the local monitor while it unfences the master.
  const servers = serversOf(state).filter((server) => !healthOf(state, server).isDown);
  if (!isLocalMonitorUnfencing(state)) hurry(state, servers);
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
  return 3 * writeMs(state) + (isChangingMembers(leadership) ? longestLeaseMs(state) : 0);
}

function longestLeaseMs(state: State): number {
  const { config, record, peers } = state;
  const reported = [...peers.values()].map(({ heartbeat }) => heartbeat?.longestLeaseMs ?? 0);
  return Math.min(maxLengthMs(config), Math.max(promiseMs(config), record.longestLeaseMs, ...reported));
}

/** Probes the servers back to back, unless other work is waiting. */
function hurry(state: State, servers: readonly ServerId[]): void {
  const gapMs = state.periods.catchUpProbeMs + state.liveness.load.backlogMs / 4;
  for (const server of servers) {
    const health = healthOf(state, server);
    health.nextProbeAtMs = Math.min(health.nextProbeAtMs, state.now + gapMs);
  }
}

type End = Extract<LeadershipEvent, { readonly kind: 'done' | 'failed' }>;

/** Advances the state machine if the leader is waiting for this action. */
export function endAction(state: State, { action, server }: { action: Action; server: ServerId }, end: End): void {
  const awaited = awaitedAction(state);
  if (awaited?.action !== action || awaited.server !== server) return;
  if ('epoch' in state.leadership && isDeposed(state, state.leadership)) return;
  if (end.kind === 'done' && action === 'promote' && hasLostWrites(state, server, end.position)) {
    fire(state, { kind: 'failed', abortCause: { kind: 'notPromoted', server } });
    return probeSoon(state, server);
  }
  if (end.kind === 'done' && waitsForVirtualAddress(state, action)) return awaitVirtualAddress(state, end.position);
  fire(state, end);
  probeSoon(state, server);
}
