// When to ask for a lease and when to grant one. The protocol itself is in kernel/lease.ts and kernel/promises.ts.

import { healthOf } from '../state/servers.js';
import { isDue } from '../state/timers.js';
import { isEnough, localMaster, canPromise, abstainsUntilMs, kernel } from '../kernel/index.js';
import type { LeaseLength } from '../model/config.js';
import type { MonitorId } from '../model/ids.js';
import { requestedLengthMs } from './lease-length.js';
import { isPresent } from '../members/members.js';
import type { Heartbeat, LeaseRequest, Message } from '../model/message.js';
import { maxLateMs } from '../links/pace.js';
import type { ServerHealth } from '../state/health.js';
import type { State } from '../state/state.js';
import type { GroupState } from '../model/group-state.js';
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
  // Voters may not be ready to grant a longer lease, so the requests alternate until they are.
  const length = (seq % 2 === 0 ? state.leaseLength.shorter : null) ?? state.config.lease;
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

export function onLeased(state: State, from: MonitorId, reply: Extract<Message, { kind: 'leased' }>): void {
  const { grantedMs } = state.leaseLength;
  const lengthMs = kernel.onLeased(state, from, reply);
  if (lengthMs !== null) grantedMs.set(from, Math.max(lengthMs, grantedMs.get(from) ?? 0));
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
