// Adapts the lease length to current latency, and persists the longest length that may still bind a voter.

import type { CoreConfig, LeaseLength } from '../model/config.js';
import { majorityTripMs, maxLateMs } from '../members/pace.js';
import { save, type State } from '../state/state.js';

/** Factor by which a lease is lengthened in one step. The voters have to write each new length to disk once. */
const STEP = 1.25;

/**
 * A voter promises leases of up to this many times the configured length, and always those of up to a minute (in ms).
 */
const MAX_TIMES = 10;
const ALWAYS_MS = 60_000;

/**
 * The configured length, or more if renewals would come too late because the network is slow or this monitor acts late.
 */
export function requestedLengthMs(state: State, { lengthMs }: LeaseLength): number {
  const neededMs = 0.75 * lengthMs + 2.5 * majorityTripMs(state) + Math.min(lengthMs, 4 * maxLateMs(state));
  let askedMs = lengthMs;
  while (askedMs < neededMs) askedMs *= STEP;
  return Math.min(Math.ceil(askedMs), maxLengthMs(state.config));
}

/**
 * Caps promises, so that one misconfigured monitor cannot block failover for long. The cap is generous enough for a
 * local monitor that was reconfigured before its voters.
 */
export function maxLengthMs({ lease }: Pick<CoreConfig, 'lease'>): number {
  return Math.max(MAX_TIMES * (lease?.lengthMs ?? 0), ALWAYS_MS);
}

/**
 * Persists how long a promise may bind this voter after a restart. The value shrinks once half of it has sufficed for
 * its whole duration, by which time every longer promise has expired. A smaller reduction is not worthwhile, because
 * the next longer request would have to wait for the disk.
 */
export function noteLength(state: State, lengthMs: number): void {
  if (lengthMs > state.record.longestLeaseMs) save(state, { longestLeaseMs: lengthMs });
  const { lease, now, config } = state;
  const { longestLeaseMs } = state.record;
  const maxMs = Math.max(lease.recent.maxMs, lengthMs);
  lease.recent = { ...lease.recent, maxMs };
  const isBusy = state.muted !== null || state.pace.writing !== null;
  if (isBusy || now - lease.recent.sinceMs <= longestLeaseMs) return;
  lease.recent = { sinceMs: now, maxMs: lengthMs };
  const neededMs = Math.max(maxMs, config.lease?.lengthMs ?? 0);
  if (2 * neededMs > longestLeaseMs) return;
  save(state, { longestLeaseMs: neededMs });
  // The shorter length may be on disk from now on. A longer lease is promised only after its length is on disk again.
  state.durable = { ...state.durable, longestLeaseMs: neededMs };
}
