// Identifies servers that recently failed as master and are likely to fail again.

import { heartbeatOf } from '../members/members.js';
import { localMonitorOf } from '../kernel/index.js';
import type { ServerId } from '../model/ids.js';
import type { Evidence } from '../model/message.js';
import { localUnfenceFailure, recentLosses } from '../state/failures.js';
import type { State } from '../state/state.js';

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
