import type { ServerId } from '../model/ids.js';
import type { Streak } from './reign.js';
import type { State } from './state.js';

/** A server that is well for this long has recovered, in ms. */
export const STABLE_MS = 30_000;

/** So many failures in a row are no accident. */
const REPEATED = 3;

/** How long a server that could not be opened is chosen last, in ms. */
const UNOPENED_MS = 600_000;

/** The streak with one more failure. */
export function extended(streak: Streak | null, now: number): Streak {
  return { count: (streak?.count ?? 0) + 1, firstAtMs: streak?.firstAtMs ?? now, lastAtMs: now };
}

/** Whether the failure repeats itself, and began no later than `sinceMs`. */
export function isRepeated(streak: Streak | null, sinceMs = Number.POSITIVE_INFINITY): boolean {
  return streak !== null && streak.count >= REPEATED && streak.firstAtMs <= sinceMs;
}

/** Counts a crash of the master once, however many signs of it come. */
export function noteCrash({ reign, now }: State): void {
  if (!reign.isCrashed) reign.crashes = extended(reign.crashes, now);
  reign.isCrashed = true;
  reign.wellSinceMs = null;
  reign.wholeSinceMs = null;
}

/** The masters that were lost one after the other, as long as no failover has helped. */
export function recentLosses({ reign, record }: State): readonly ServerId[] {
  return reign.hasServedWell ? [] : (record.groupState?.shortLived ?? []);
}

/** Why the server on this host cannot be opened now, or could not for a long time lately; null if it could. */
export function openFailureHere({ unopened, now, reign, guard }: State): string | null {
  if (isRepeated(reign.openings) && guard.obstacle !== null) return guard.obstacle.reason;
  return unopened !== null && now - unopened.atMs < UNOPENED_MS ? unopened.reason : null;
}
