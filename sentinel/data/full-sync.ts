// Keeps a replica that resynchronizes by itself from overwriting writes that only it has (ADR 0056).

import { isRuleOn } from '../model/config.js';
import type { FullSyncRule } from '../model/effect.js';
import type { ServerId } from '../model/ids.js';
import { forkOf } from '../model/position.js';
import { serversOf } from '../kernel/index.js';
import { healthOf, positionOf, type State } from '../state/state.js';
import { hasStream } from '../detection/detector.js';
import { isAnswering, viewsOf } from '../detection/verdict.js';
import { canBeHeldBack } from '../successor/successor.js';

/** Applies to replicas too, because a member that returns asks its former master. Null if nothing is withheld. */
export function fullSyncRuleOf(state: State, source: ServerId): FullSyncRule | null {
  if (!withholdsFullSyncs(state)) return null;
  const lineage = healthOf(state, source).report?.position?.lineage ?? null;
  const others = serversOf(state).filter((server) => server !== source);
  const withheldFrom = others.filter((server) => mayBeAhead(state, server, source));
  const servedTo = others.filter((server) => !withheldFrom.includes(server));
  // A member that returns is noticed once the pending probe has timed out, and the next one is answered.
  const noticedMs = 2 * state.config.downAfterMs;
  const unknownWaitMs = withheldFrom.some((server) => isUnlinked(state, server)) ? Number.POSITIVE_INFINITY : noticedMs;
  const needsBarrier = withheldFrom.some((server) => mayBeFollowing(state, server, source));
  return { lineage, withheldFrom, needsBarrier, servedTo, unknownWaitMs };
}

/** No monitor redirects a server before its writes are saved, so it can ask only the master that it had. */
function mayBeFollowing(state: State, server: ServerId, source: ServerId): boolean {
  const known = viewsOf(state, server).filter(({ view }) => view.role !== null);
  return known.length === 0 || known.some(({ view }) => view.follows === source);
}

function isUnlinked(state: State, server: ServerId): boolean {
  return isAnswering(state, server) && healthOf(state, server).report?.upstream?.isLinked === false;
}

/** Whether a replica of the master is waiting for a full sync that would overwrite writes that only it has. */
export function awaitsSave(state: State, server: ServerId, master: ServerId): boolean {
  const { report } = healthOf(state, server);
  if (report?.upstream?.isLinked !== false || report.upstream.isSyncing || !withholdsFullSyncs(state)) return false;
  return isUnsaved(state, server) && healthOf(state, master).report !== null && hasOwnWrites(state, server, master);
}

export function withholdsFullSyncs({ config, record: { groupState } }: State): boolean {
  if (config.resyncsByItself !== true || groupState === null) return false;
  return isRuleOn(config, 'withhold-full-sync');
}

/**
 * Whether a replica may have writes that `source` lacks. Data that cannot be compared count after a forced promotion,
 * and wherever a restart can take a server back.
 */
export function hasOwnWrites(state: State, server: ServerId, source: ServerId): boolean {
  const [{ report }, reference] = [healthOf(state, server), positionOf(state, source)];
  const position = report?.position ?? null;
  const fork = position === null || reference === null ? null : forkOf(reference, position);
  if (fork !== null) return fork.bytes > 0;
  if (report?.hasData !== true) return false;
  if (state.record.groupState?.forced !== undefined) return true;
  if (state.config.resyncsByItself !== true) return false;
  return hasStream(report) || reference === null || !wasSeenIn(state, server, reference.lineage);
}

/** Any monitor's memory will do, because the local one has none after a reboot. */
function wasSeenIn(state: State, server: ServerId, lineage: string): boolean {
  return viewsOf(state, server).some(({ view }) => (view.formerLineage ?? view.position?.lineage) === lineage);
}

/** A server that was last seen in another lineage may have received more of it since. */
function mayBeAhead(state: State, server: ServerId, source: ServerId): boolean {
  const { report, reportedAtMs, unansweredSinceMs, loadingSinceMs } = healthOf(state, server);
  const lineage = healthOf(state, source).report?.position?.lineage;
  if (report !== null && report.position?.lineage === lineage) return false;
  const isCurrent = unansweredSinceMs === null && loadingSinceMs === null && (reportedAtMs ?? 0) >= state.tenureSinceMs;
  if (report === null || !isCurrent) return canBeHeldBack(state, server);
  return hasOwnWrites(state, server, source) && isUnsaved(state, server);
}

function isUnsaved(state: State, server: ServerId): boolean {
  return canBeHeldBack(state, server) && !viewsOf(state, server).some(({ view }) => view.mayDiscard === true);
}
