import type { Evidence } from '../model/message.js';

/** How the present master has fared, as this monitor saw it. It begins anew with each master. Times are monotonic ms. */
export interface Tenure {
  /** Since when it takes writes without an interruption; null while it does not, or while that does not matter. */
  healthySinceMs: number | null;
  /** Since when all other servers follow it, too. */
  replicatedSinceMs: number | null;
  /** Whether the failover to it has helped. */
  hasProvenStable: boolean;
  /** Its crashes since it was last well for `STABLE_MS`; null without any. */
  crashes: Streak | null;
  /** Whether it has not come back from the last of them. */
  isCrashed: boolean;
  /** On its local monitor: the attempts to open it that have failed in a row; null without any. */
  openings: Streak | null;
  /** On its local monitor: why it was last given up, and when; null if it never was. */
  givenUp: { readonly evidence: Evidence; readonly atMs: number } | null;
}

/** Failures of one kind that have followed each other. */
export interface Streak {
  readonly count: number;
  readonly firstAtMs: number;
  readonly lastAtMs: number;
}

/** Nothing is known of the master yet. */
export function newTenure(): Tenure {
  const well = { healthySinceMs: null, replicatedSinceMs: null, hasProvenStable: false };
  return { ...well, crashes: null, isCrashed: false, openings: null, givenUp: null };
}
