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
export function askedLengthMs(state: State, { lengthMs }: LeaseLength): number {
  const neededMs = 0.75 * lengthMs + 2.5 * majorityTripMs(state) + Math.min(lengthMs, 4 * maxLateMs(state));
  let askedMs = lengthMs;
  while (askedMs < neededMs) askedMs *= STEP;
  return Math.min(Math.ceil(askedMs), maxLengthMs(state.config));
}

/**
 * The longest lease that this monitor promises, in ms. One mistake cannot block a failover for longer. A local monitor whose
 * configuration was changed before that of its voters still gets its lease.
 */
export function maxLengthMs({ lease }: Pick<CoreConfig, 'lease'>): number {
  return Math.max(MAX_TIMES * (lease?.lengthMs ?? 0), ALWAYS_MS);
}

/**
 * Keeps on disk how long a promise may bind this voter after a restart. The length shrinks when half of it was enough
 * for that whole time: every longer promise has then ended. A smaller change is not worth a write, because the next
 * longer request would have to wait for the disk again.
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
