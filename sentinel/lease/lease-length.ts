// Adapts the lease length to current latency.

import { crowding } from '../state/liveness.js';
import { promiseMs, clamp, type CoreConfig, type LeaseLength } from '../model/config.js';
import { majorityTripMs, maxLateMs } from '../links/pace.js';
import type { State } from '../state/state.js';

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
