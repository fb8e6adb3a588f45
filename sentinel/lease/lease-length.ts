// Adapts the lease length to current latency.

import { promiseMs, type CoreConfig, type LeaseLength } from '../model/config.js';
import { majorityTripMs, maxLateMs } from '../members/pace.js';
import { hasManyGroups } from '../state/liveness-state.js';
import type { State } from '../state/state.js';

/** The factor by which a lease grows. It grows in steps because voters must persist each new length. */
const STEP = 1.25;

/** A voter grants leases of up to `MAX_TIMES` the configured length, or `ALWAYS_MS` if that is longer. */
const MAX_TIMES = 10;
const ALWAYS_MS = 60_000;

/** The configured length, extended if network or scheduling delays would make renewals late. */
export function requestedLengthMs(state: State, { lengthMs, stopMs = 0 }: LeaseLength): number {
  const neededMs = 0.75 * lengthMs + 2.5 * majorityTripMs(state) + stallMs(state, lengthMs) + restartMs(state);
  let askedMs = lengthMs;
  while (askedMs < neededMs) askedMs *= STEP;
  return Math.min(Math.max(Math.ceil(askedMs), keptLengthMs(state)), maxLengthMs(state.config) - stopMs);
}

/** A monitor of many groups is starved if its ticks are usually late by this fraction of the lease. */
const STARVED = 0.02;
/** A full garbage collection stopped a starved monitor for up to 2 ms per group. A lease survives about half its length. */
const STALL_MS_PER_GROUP = 5;

/**
 * The allowance for delays of this process. A new length costs every group a request and a disk write, so many groups
 * follow only lasting delays, and in one move: on a starved host, collecting their garbage takes seconds.
 */
function stallMs(state: State, lengthMs: number): number {
  const hasMany = hasManyGroups(state.liveness);
  const lateMs = hasMany ? state.liveness.peak.ms : maxLateMs(state);
  const isStarved = hasMany && lateMs >= STARVED * lengthMs && state.fence.state === 'unfenced';
  if (!isStarved) return Math.min(lengthMs, 4 * lateMs);
  return Math.max(lengthMs, STALL_MS_PER_GROUP * state.liveness.groups.size);
}

/** For how long the monitors must have had CPU time to spare. The groups take turns. */
const CALM_MS = { first: 20_000, perGroup: 20 };

/** Many groups keep a longer lease while the monitors are busy, because each change would add to the delays. */
function keptLengthMs({ liveness, lease, leaseLength, sleep, now }: State): number {
  if (!hasManyGroups(liveness) || leaseLength.shorter !== null) return 0;
  const isCalm = now - liveness.busyAtMs > CALM_MS.first + CALM_MS.perGroup * sleep.slot;
  return isCalm ? 0 : (lease.request?.lengthMs ?? 0);
}

/** Asks for a lease that outlasts the start of all groups. A voter grants it on a later request, once it is on disk. */
export function onRestarting(state: State): void {
  state.leaseLength.isRestarting = true;
  state.isHeartbeatDue = true;
}

/** Whether this monitor has no lease to lose by a restart, or one that is long enough. */
export function isReadyForRestart(state: State): boolean {
  const { lease, leaseLength, liveness, fence } = state;
  if (fence.state !== 'unfenced' || !hasManyGroups(liveness)) return true;
  const neededMs = Math.min(RESTART_MS_PER_GROUP * liveness.groups.size, 0.75 * maxLengthMs(state.config));
  return leaseLength.isRestarting && lease.heldUntilMs - state.now >= neededMs;
}

/** Twice what a slow host needs to start a group and to get its lease. */
const RESTART_MS_PER_GROUP = 100;

function restartMs({ leaseLength, liveness }: State): number {
  return leaseLength.isRestarting && hasManyGroups(liveness) ? 1.25 * RESTART_MS_PER_GROUP * liveness.groups.size : 0;
}

/**
 * Caps promises, so that one misconfigured monitor cannot block failover for long. The cap is generous enough for a
 * local monitor that was reconfigured before its voters.
 */
export function maxLengthMs(config: Pick<CoreConfig, 'lease'>): number {
  return Math.max(MAX_TIMES * promiseMs(config), ALWAYS_MS);
}
