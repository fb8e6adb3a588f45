// Counts the repeated failures of a master, and identifies the servers that are likely to fail as master again.

import type { ServerId } from '../model/ids.js';
import type { Evidence } from '../model/message.js';
import { localMonitorOf } from '../kernel/index.js';
import type { Streak } from '../state/master.js';
import type { State } from '../state/state.js';
import { isDue } from '../state/timers.js';
import { heartbeatOf } from '../members/presence.js';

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

/** Why a server that is healthy as a replica will probably fail as master. */
export type PastFailure =
  /** `reason` comes from the engine. */
  | { readonly cause: 'unfence-failed'; readonly reason: string }
  /** It was lost soon after its promotion, more than once. */
  | { readonly cause: 'short-lived' };

export function pastFailureOf(state: State, server: ServerId): PastFailure | null {
  const reason = unfenceFailureOf(state, server);
  if (reason !== null) return { cause: 'unfence-failed', reason };
  return recentLosses(state).filter((lost) => lost === server).length > 1 ? { cause: 'short-lived' } : null;
}

/** Why the server's local monitor recently failed to unfence it, or null. */
export function unfenceFailureOf(state: State, server: ServerId): string | null {
  const localMonitor = localMonitorOf(state, server);
  if (localMonitor === state.config.self) return localUnfenceFailure(state);
  return localMonitor === null ? null : (state.peers.get(localMonitor)?.heartbeat?.unfenceFailure ?? null);
}

/**
 * Why the local monitor has abandoned a master that may still respond, or null. The others trust this verdict because
 * only the local monitor sees every crash and unfence attempt. It expires if no failover follows.
 */
export function localVerdict(state: State, master: ServerId): Evidence | null {
  const localMonitor = localMonitorOf(state, master);
  const { abandonment } = state.tenure;
  const beat = heartbeatOf(state, localMonitor);
  if (localMonitor !== state.config.self) return beat?.master === master ? (beat.abandonment ?? null) : null;
  const isRecent = abandonment !== null && state.now - abandonment.atMs < Math.max(2000, state.config.downAfterMs);
  return isRecent ? abandonment.evidence : null;
}
