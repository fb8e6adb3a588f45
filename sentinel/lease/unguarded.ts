import { isPresent, keeperOf, livenessMs } from '../members/members.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import type { View } from '../model/message.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';

/** Notes since when no keeper could fence the master. Once the master is down, this does not change any more. */
export function judgeKeeper(state: State): void {
  const { table } = state.record;
  if (state.config.lease === null || table === null || healthOf(state, table.master).isDown) return;
  const keeper = keeperOf(state, table.master);
  const answeredAtMs = healthOf(state, table.master).answeredAtMs ?? 0;
  // The keeper's last heartbeat counts, even if its host has been silent since.
  const said = keeper === null ? undefined : state.peers.get(keeper)?.heartbeat?.views;
  const isSeeing = said?.some((view) => view.server === table.master && isBlind(view)) !== true;
  const isKept =
    keeper !== null && isSeeing && (isPresent(state, keeper) || isPerhapsKept(state, keeper, answeredAtMs));
  state.unguardedSinceMs = isKept ? null : (state.unguardedSinceMs ?? state.now);
}

/** If a whole host is silent, its keeper may still run and fence. If only the monitor has ended, there is no keeper. */
function isPerhapsKept(state: State, keeper: MonitorId, answeredAtMs: number): boolean {
  return state.peers.get(keeper)?.hasClosed !== true && answeredAtMs <= keptUntilMs(state, keeper);
}

/** A keeper that was silent for this many lease lengths counts as gone. */
const GONE_LEASES = 2;

/**
 * Whether the server has no keeper that could open it under a lease: the keeper has ended, or was silent for long. A
 * keeper that is slow or briefly out of reach still counts: it would fence a server that others open.
 */
export function isKeeperGone(state: State, server: ServerId): boolean {
  const keeper = keeperOf(state, server);
  if (keeper === null || isPresent(state, keeper)) return keeper === null;
  const peer = state.peers.get(keeper);
  const lastMs = Math.max(state.startedAtMs, peer?.heardAtMs ?? 0, peer?.linkTurnedAtMs ?? 0);
  return peer?.hasClosed === true || state.now - lastMs >= GONE_LEASES * (state.config.lease?.lengthMs ?? 0);
}

/**
 * Until when a keeper that is silent now may still have guarded its server; -Infinity if it was not heard in this run.
 */
function keptUntilMs(state: State, keeper: MonitorId): number {
  const { given } = state.lease;
  const promisedMs = given?.keeper === keeper ? given.untilMs : Number.NEGATIVE_INFINITY;
  const peer = state.peers.get(keeper);
  const heardUntilMs =
    (peer?.heardAtMs ?? Number.NEGATIVE_INFINITY) + (peer === undefined ? 0 : livenessMs(state, peer));
  return Math.max(promisedMs, heardUntilMs);
}

/**
 * Until when a master without a keeper may take writes. It stops by itself only after its replicas stop answering, if
 * its engine can do that. A fenced master may still be opened by a command that its leader has already sent. All
 * this holds during a planned move, too: the move may have been undone.
 */
export function unguardedUntilMs(state: State): number {
  const { table } = state.record;
  const length = state.config.lease;
  if (state.unguardedSinceMs === null || table === null || table.phase === 'promoting' || length === null) return 0;
  const health = healthOf(state, table.master);
  if (health.evidence === 'fenced') return (health.fencedSinceMs ?? state.now) + length.unguardedMs;
  const silentSinceMs = health.unansweredSinceMs ?? health.askedAtMs;
  if (health.evidence !== 'silent' || silentSinceMs === null) return 0;
  // If this monitor could not see the promotion of the master, the master may have lost its replicas only then.
  return Math.max(silentSinceMs, state.reignSinceMs) + length.unguardedMs;
}

/** Whether the monitor could never log in to its server or read it. It cannot fence the server, so it is no keeper. */
export function isBlind({ fault, role }: View): boolean {
  return fault !== null && role === null;
}
