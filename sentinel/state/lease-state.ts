// The lease promises that a monitor has given and received. The rules are in lease/lease.ts.

import { promiseMs, type CoreConfig, type LeaseLength } from '../model/config.js';
import type { MonitorId } from '../model/ids.js';
import type { DurableRecord } from '../model/record.js';
import type { GroupState } from '../model/group-state.js';
import type { Standing } from './liveness-state.js';

export interface LeaseState {
  /** Until then this voter may be bound by promises of its last run, which are not on disk. */
  owedUntilMs: number;
  /**
   * The longest lease that was asked for or promised since `sinceMs`. Before that, a lease may have been as long as the
   * longest on record.
   */
  recent: { readonly sinceMs: number; readonly maxMs: number };
  /**
   * The promise not to replace the local monitor's master. Null if this voter gave none in this run, or when the local
   * monitor released it.
   */
  given: Given | null;
  /**
   * Promises that were given under earlier group states and still run. They count for the voters of those group states.
   */
  earlier: readonly Given[];
  /** When the recent requests were sent, and for how long each asked, by heartbeat number. */
  readonly asked: Map<number, { readonly atMs: number; readonly lengthMs: number }>;
  /** What this monitor is asking for; null if it wants no lease. */
  request: { readonly groupState: GroupState; readonly lengthMs: number } | null;
  /** The grants that the links renew, by voter. */
  readonly grants: Map<MonitorId, { readonly standing: Standing; readonly lengthMs: number }>;
  /** The value of `Liveness.renewals` that was last applied. */
  renewals: number;
  /** Until when each voter keeps its promise, by this monitor's clock and with the margin taken off. */
  readonly promisedUntilMs: Map<MonitorId, number>;
  /** When the majority's promises expire. */
  heldUntilMs: number;
  /** The previous setting, while the configured length has been raised but is not granted yet; otherwise null. */
  shorter: LeaseLength | null;
  /** Whether the lease must outlast a restart of this monitor. */
  isRestarting: boolean;
  /** The longest lease that each voter has granted since the settings last changed. */
  readonly grantedMs: Map<MonitorId, number>;
}

/** A promise, and the group state under which it was given. */
export interface Given {
  readonly localMonitor: MonitorId;
  /** The start of its uninterrupted renewals. */
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly lengthMs: number;
  /** Whether each heartbeat on the link extends it to `lengthMs` again. */
  readonly isRenewed: boolean;
  readonly groupState: GroupState;
}

/**
 * Starts without promises, except those that the last run may have given. They are taken to be as long as the longest
 * lease on record or, without a record, as the configured one.
 */
export function newLeaseState(config: CoreConfig, start: { now: number; record: DurableRecord | null }): LeaseState {
  const owedMs = start.record?.longestLeaseMs ?? promiseMs(config);
  return {
    owedUntilMs: start.now + owedMs,
    recent: { sinceMs: start.now, maxMs: 0 },
    given: null,
    earlier: [],
    asked: new Map(),
    request: null,
    grants: new Map(),
    renewals: 0,
    promisedUntilMs: new Map(),
    heldUntilMs: Number.NEGATIVE_INFINITY,
    shorter: null,
    isRestarting: false,
    grantedMs: new Map(),
  };
}
