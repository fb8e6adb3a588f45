// Counts repeated failures of a master, and decides when they expire.

import type { Streak } from './master.js';
import { isDue } from './timers.js';
import type { ServerId } from '../model/ids.js';
import type { State } from './state.js';

/** A server that stays healthy for this long has recovered. */
export const STABLE_MS = 30_000;

/** This many consecutive failures count as a pattern. */
const REPEATED = 3;

/** How long a server that could not be unfenced is chosen last. */
const UNFENCE_FAILURE_MEMORY_MS = 600_000;

/** Adds a failure to the streak. */
export function extended(streak: Streak | null, now: number): Streak {
  return { count: (streak?.count ?? 0) + 1, firstAtMs: streak?.firstAtMs ?? now, lastAtMs: now };
}

/** Whether the failure repeats itself, and started no later than `sinceMs`. */
export function isRepeated(streak: Streak | null, sinceMs = Number.POSITIVE_INFINITY): boolean {
  return streak !== null && streak.count >= REPEATED && streak.firstAtMs <= sinceMs;
}

/** Counts each crash of the master once, however often it is detected. */
export function noteCrash({ tenure, now }: State): void {
  if (!tenure.isCrashed) tenure.crashes = extended(tenure.crashes, now);
  tenure.isCrashed = true;
  tenure.healthySinceMs = null;
  tenure.replicatedSinceMs = null;
}

/** The consecutive short-lived masters; empty once the current one has proven stable. */
export function recentLosses({ tenure, record }: State): readonly ServerId[] {
  return tenure.hasProvenStable ? [] : (record.groupState?.shortLived ?? []);
}

/** Why unfencing the local server is failing, or recently failed for a long time; otherwise null. */
export function localUnfenceFailure(state: State): string | null {
  const { lastingUnfenceFailure: lasting, tenure, guard } = state;
  if (isRepeated(tenure.unfenceFailures) && guard.obstacle !== null) return guard.obstacle.reason;
  return lasting === null || isDue(state, 'memory', lasting.atMs + UNFENCE_FAILURE_MEMORY_MS) ? null : lasting.reason;
}
