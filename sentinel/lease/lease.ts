// When to ask for a lease and for how long. The protocol itself is in kernel/lease.ts and kernel/promises.ts.

import { clamp, promiseMs, type CoreConfig, type LeaseLength } from '../model/config.js';
import type { GroupState } from '../model/group-state.js';
import type { MonitorId } from '../model/ids.js';
import type { Heartbeat, LeaseRequest } from '../model/message.js';
import { abstainsUntilMs, canPromise, isEnough, kernel, localMaster } from '../kernel/index.js';
import type { ServerHealth } from '../state/health.js';
import { crowding } from '../state/liveness.js';
import { healthOf, type State } from '../state/state.js';
import { isDue } from '../state/timers.js';
import { heartbeatOf, isPresent } from '../members/presence.js';
import { majorityTripMs, maxLateMs } from '../links/pace.js';
import { lacksToken } from './token.js';

/** The lease setting from which this monitor's periods are derived. */
export function leaseInUse({ config, leaseLength }: State): LeaseLength {
  return leaseLength.shorter ?? config.lease;
}

/** Whether a majority's promises will outlast the time needed to fence. */
export function holdsLease(state: State): boolean {
  return localMaster(state) !== null && !isDue(state, 'lease', leaseEndMs(state));
}

/** The effective end of the lease: early enough to fence before the promises expire, allowing for scheduling delay. */
export function leaseEndMs(state: State): number {
  return state.lease.heldUntilMs - state.periods.fenceLeadMs - maxLateMs(state);
}

/**
 * Whether this monitor has just started, or has just received its first group state, and may not have had time to get a
 * lease. A writable master needs no fence in that time: its watchdog is still armed, or the group state says that it is
 * not.
 */
export function isAcquiringLease(state: State): boolean {
  return !isDue(state, 'lease', acquireByMs(state));
}

export function acquireByMs(state: State): number {
  return state.groupStateSinceMs + leaseInUse(state).lengthMs;
}

/**
 * Whether this monitor may ask for the lease. A full disk does not prevent it, because a monitor that cannot write
 * cannot vote for another candidate either.
 */
export function mayRequest(state: State): boolean {
  const master = localMaster(state);
  const { groupState } = state.record;
  if (master === null || groupState === null) return false;
  if (!canPromise(state, state.config.self) || isLockedOut(healthOf(state, master))) return false;
  if (healthOf(state, master).isDown && !mayGetLease(state, groupState)) return false;
  // Without its disk the local monitor cannot store a group state for a token, so another server must take over.
  return state.muted === null || !(healthOf(state, master).isDown && lacksToken(state, master));
}

/** Whether this monitor has never been able to log in to the server or query it, and so cannot fence it. */
function isLockedOut({ fault, report, isDown, unansweredSinceMs }: ServerHealth): boolean {
  return fault !== null && report === null && !(isDown && unansweredSinceMs !== null);
}

/** The lease request for heartbeat `seq`. Call it only if `mayRequest`. */
export function requestLease(state: State, seq: number): LeaseRequest | null {
  const length = state.leaseLength.shorter === null || canBeGranted(state) ? state.config.lease : leaseInUse(state);
  const { marginMs } = leaseInUse(state);
  return kernel.requestLease(state, seq, { ...length, lengthMs: requestedLengthMs(state, length), marginMs });
}

/**
 * Whether enough voters could promise. If not, requests only bind the few that do, and the majority may need their
 * votes to replace the fenced master.
 */
function mayGetLease(state: State, { epoch }: GroupState): boolean {
  const promisedBy = (voter: MonitorId): number =>
    voter === state.config.self ? state.record.promised : (state.peers.get(voter)?.heartbeat?.promised ?? 0);
  return isEnough(state, (voter) => isPresent(state, voter) && promisedBy(voter) <= epoch);
}

/** Whether enough voters have recorded the configured length. Until then, a raised length is not asked for. */
export function canBeGranted(state: State): boolean {
  return isEnough(state, (voter) => {
    const beat = heartbeatOf(state, voter);
    return voter === state.config.self || (beat?.muted === null && beat.longestLeaseMs >= promiseMs(state.config));
  });
}

/** A cheap check, because it runs for every local master at each link heartbeat and at each acknowledgement. */
export function mayBeRenewed({ lease, liveness }: State): boolean {
  if (lease.request === null || lease.heldUntilMs >= liveness.sentAtMs + lease.request.usableMs) return false;
  return lease.grants.size === 0 || liveness.latest === 'acknowledgement';
}

/** This voter's active promise and its remaining time, or null. */
export function promiseLeft(state: State): Heartbeat['promise'] {
  const { given } = state.promises;
  if (given === null || state.now >= given.untilMs) return null;
  return { localMonitor: given.localMonitor, leftMs: Math.round(given.untilMs - state.now) };
}

/** The remaining lease time; null unless the local server is unfenced under a lease. */
export function heldMs(state: State): number | null {
  const isOpen = state.fence.state === 'unfenced' && holdsLease(state);
  return isOpen ? Math.round(leaseEndMs(state) - state.now) : null;
}

/** For how much longer the voter abstains, as far as this monitor knows; not positive if it votes. */
export function abstainsMsOf(state: State, voter: MonitorId): number {
  if (voter === state.config.self) return abstainsUntilMs(state) - state.now;
  const peer = state.peers.get(voter);
  return (peer?.heartbeatAtMs ?? 0) + (peer?.heartbeat?.abstainsMs ?? 0) - state.now;
}

/** The factor by which a lease grows. It grows in steps because voters must persist each new length. */
const STEP = 1.25;

/** A voter grants leases of up to `MAX_TIMES` the configured length, or `ALWAYS_MS` if that is longer. */
const MAX_TIMES = 10;
const ALWAYS_MS = 60_000;

/** The configured length, extended if network or scheduling delays would make renewals late. */
export function requestedLengthMs(state: State, { lengthMs, stopMs = 0 }: LeaseLength): number {
  const delayMs = 2.5 * majorityTripMs(state) + stallMs(state, lengthMs);
  const neededMs = 0.75 * lengthMs + delayMs + (state.leaseLength.isRestarting ? 1.25 * restartMs(state) : 0);
  let askedMs = lengthMs;
  while (askedMs < neededMs) askedMs *= STEP;
  return Math.min(Math.max(Math.ceil(askedMs), keptLengthMs(state)), maxLengthMs(state.config) - stopMs);
}

/** A monitor begins to starve when its ticks are usually late by the first fraction of the lease. */
const STARVED = { from: 0.015, fully: 0.02 };
/** A full garbage collection stopped a starved monitor for up to 2 ms per group. A lease survives about half its length. */
const STALL_MS_PER_GROUP = 5;

/**
 * The allowance for delays of this process. A new length costs every group a request and a disk write, so the more
 * groups there are, the less a passing delay counts. A lasting one predicts long garbage collections.
 */
function stallMs(state: State, lengthMs: number): number {
  const { liveness, fence } = state;
  const [share, lateMs] = [crowding(liveness), liveness.peak.ms];
  const starvation = clamp((lateMs / lengthMs - STARVED.from) / (STARVED.fully - STARVED.from), 0, 1);
  const collectionMs = fence.state === 'unfenced' ? Math.max(lengthMs, STALL_MS_PER_GROUP * liveness.groups.size) : 0;
  const delayMs = Math.min(lengthMs, 4 * (share * lateMs + (1 - share) * maxLateMs(state)));
  return Math.max(delayMs, share * starvation * collectionMs);
}

/** For how long crowded monitors must have had CPU time to spare. The groups take turns. */
const CALM_MS = { first: 20_000, perGroup: 20 };

/** A longer lease is kept while the monitors are busy, because each change would add to the delays. */
function keptLengthMs({ liveness, lease, leaseLength, sleep, now }: State): number {
  const isCalm = now - liveness.busyAtMs >= crowding(liveness) * (CALM_MS.first + CALM_MS.perGroup * sleep.slot);
  return isCalm || leaseLength.shorter !== null ? 0 : (lease.request?.lengthMs ?? 0);
}

/** Asks for a lease that outlasts the start of all groups. A voter grants it on a later request, once it is on disk. */
export function onRestarting(state: State): void {
  state.leaseLength.isRestarting = true;
  state.isHeartbeatDue = true;
}

/** Whether this monitor has no lease to lose by a restart, or one that is long enough. */
export function isReadyForRestart(state: State): boolean {
  const { lease, leaseLength, fence } = state;
  const neededMs = Math.min(restartMs(state), 0.75 * maxLengthMs(state.config));
  return fence.state !== 'unfenced' || (leaseLength.isRestarting && lease.heldUntilMs - state.now >= neededMs);
}

/** Twice what a slow host needs to start a group and to get its lease. */
const RESTART_MS_PER_GROUP = 100;

/** How long the other groups may delay this one in the next run. */
function restartMs({ liveness }: State): number {
  return RESTART_MS_PER_GROUP * (liveness.groups.size - 1);
}

/**
 * Caps promises, so that one misconfigured monitor cannot block failover for long. The cap is generous enough for a
 * local monitor that was reconfigured before its voters.
 */
export function maxLengthMs(config: Pick<CoreConfig, 'lease'>): number {
  return Math.max(MAX_TIMES * promiseMs(config), ALWAYS_MS);
}
