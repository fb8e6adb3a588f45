import { isPresent, keeperOf } from '../members/members.js';
import type { ServerId } from '../model/ids.js';
import type { Evidence } from '../model/message.js';
import { openFailureHere, recentLosses } from '../state/failures.js';
import type { State } from '../state/state.js';

/** Why a server will probably fail as the master, although it looks healthy as a replica. */
export type Trouble =
  /** `reason` comes from the engine. */
  | { readonly cause: 'not-opened'; readonly reason: string }
  /** It was lost soon after its promotion, more than once. */
  | { readonly cause: 'short-lived' };

/** What speaks against the server from the last times that it was the master; null if nothing does. */
export function troubleOf(state: State, server: ServerId): Trouble | null {
  const reason = openFailureOf(state, server);
  if (reason !== null) return { cause: 'not-opened', reason };
  return recentLosses(state).filter((lost) => lost === server).length > 1 ? { cause: 'short-lived' } : null;
}

/** Why the keeper of the server could not open it lately; null if it says nothing of the kind. */
export function openFailureOf(state: State, server: ServerId): string | null {
  const keeper = keeperOf(state, server);
  if (keeper === state.config.self) return openFailureHere(state);
  return keeper === null ? null : (state.peers.get(keeper)?.heartbeat?.openFailure ?? null);
}

/**
 * Why the keeper has given up its master although that may answer; null if it has not. Only the keeper sees every
 * crash and every attempt to open the server, so the others believe it. If no failover follows, the master gets another
 * chance.
 */
export function keepersVerdict(state: State, master: ServerId): Evidence | null {
  const keeper = keeperOf(state, master);
  const { givenUp } = state.reign;
  if (keeper === null) return null;
  if (keeper === state.config.self) {
    return givenUp !== null && state.now - givenUp.atMs < Math.max(2000, state.config.downAfterMs)
      ? givenUp.evidence
      : null;
  }
  const beat = state.peers.get(keeper)?.heartbeat;
  const evidence = beat?.master === master ? beat.givenUp : undefined;
  return evidence !== undefined && isPresent(state, keeper) ? evidence : null;
}
