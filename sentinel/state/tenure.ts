// The current master's health record, which resets with each new master. The rules are in failover/evaluate-tenure.ts.

import type { Evidence } from '../model/message.js';

/** Times are monotonic ms. */
export interface Tenure {
  /** The start of its uninterrupted availability; null while it is unavailable, or once that no longer matters. */
  healthySinceMs: number | null;
  /** Likewise, with all replicas connected. */
  replicatedSinceMs: number | null;
  /** Whether the failover to it was effective. */
  hasProvenStable: boolean;
  /** Whether the master before it was replaced while it did not respond on a running host. */
  readonly followsBusyMaster: boolean;
  /** Its crashes since it was last healthy for `STABLE_MS`, or null. */
  crashes: Streak | null;
  /** Whether it has not come back from the last of them. */
  isCrashed: boolean;
  /** On its local monitor: the attempts to unfence it that have failed in a row; null without any. */
  unfenceFailures: Streak | null;
  /** On its local monitor: why it was last abandoned, and when; null if it never was. */
  abandonment: { readonly evidence: Evidence; readonly atMs: number } | null;
}

/** Consecutive failures of one kind. */
export interface Streak {
  readonly count: number;
  readonly firstAtMs: number;
  readonly lastAtMs: number;
}

export function newTenure(followsBusyMaster = false): Tenure {
  const well = { healthySinceMs: null, replicatedSinceMs: null, hasProvenStable: false };
  return { ...well, followsBusyMaster, crashes: null, isCrashed: false, unfenceFailures: null, abandonment: null };
}
