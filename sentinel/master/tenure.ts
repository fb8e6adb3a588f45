// Tracks whether the current master is stable, crash-looping or impossible to unfence (ADR 0062).

import type { ServerId } from '../model/ids.js';
import type { Evidence } from '../model/message.js';
import { localMaster, serversOf } from '../kernel/index.js';
import { isUnusable } from '../state/health.js';
import { healthOf, stableMaster, type State } from '../state/state.js';
import { hasLasted } from '../state/timers.js';
import { currentPause, isDataReplaced } from '../maintenance/restrictions.js';
import { isMasterFixed, needed } from '../members/members.js';
import { isRepeated, localVerdict, noteCrash, pastFailureOf, STABLE_MS } from '../detection/failures.js';
import { countAgreeing, viewsOf } from '../detection/verdict.js';
import { successors } from '../successor/successor.js';
import { isMasterWritable } from './writable.js';

/** A failover counts as effective once the new master has been writable, with all replicas connected, for this long. */
const REPLICATED_MS = 1000;

/** The local monitor abandons a master that keeps failing, provided that another server would do better. */
export function evaluateTenure(state: State): void {
  const [{ tenure }, master] = [state, stableMaster(state)];
  // A restore stops the master on purpose, and earlier crashes say nothing about the new data.
  if (isDataReplaced(state)) return void Object.assign(tenure, { crashes: null, isCrashed: false });
  if (master === null) return;
  const health = healthOf(state, master);
  // With a small quorum, a partitioned monitor would mistake its own isolation for a crash.
  const isLost = state.isOdown && isUnusable(health) && countAgreeing(state, master) >= needed(state);
  if (isLost && localVerdict(state, master) === null) noteCrash(state);
  const evidence = reasonToAbandon(state, master);
  if (evidence !== null && hasBetterSuccessor(state)) {
    tenure.abandonment = { evidence, atMs: state.now };
    state.isHeartbeatDue = true;
  }
  if (!tenure.hasProvenStable || tenure.crashes !== null) noteHealth(state, master);
}

function reasonToAbandon(state: State, master: ServerId): Evidence | null {
  const { tenure, lastingUnfenceFailure, now, config } = state;
  if (tenure.unfenceFailures === null && !tenure.isCrashed) return null;
  if (localMaster(state) !== master || localVerdict(state, master) !== null) return null;
  const confirmedMs = now - (config.confirmDelayMs ?? 0);
  const sinceMs = tenure.abandonment?.atMs ?? Number.NEGATIVE_INFINITY;
  const isUnfenceFailing =
    lastingUnfenceFailure !== null &&
    lastingUnfenceFailure.atMs === tenure.unfenceFailures?.lastAtMs &&
    lastingUnfenceFailure.atMs > sinceMs;
  if (isUnfenceFailing && isRepeated(tenure.unfenceFailures, confirmedMs)) return 'unfence-failed';
  const isNewCrash = tenure.isCrashed && tenure.crashes !== null && tenure.crashes.lastAtMs > sinceMs;
  return isNewCrash && isRepeated(tenure.crashes, confirmedMs) ? 'crash-loop' : null;
}

/** An intermittent master is better than none, and no worse than a successor with the same fault. */
function hasBetterSuccessor(state: State): boolean {
  const [successor] = currentPause(state) === null && !isMasterFixed(state) ? successors(state) : [];
  if (successor === undefined || pastFailureOf(state, successor) !== null) return false;
  const { restarts } = healthOf(state, successor);
  return restarts === null || !isRepeated(restarts) || state.now - restarts.lastAtMs >= STABLE_MS;
}

function noteHealth(state: State, master: ServerId): void {
  const { tenure, now } = state;
  const { evidence, refusals, loadingSinceMs, report } = healthOf(state, master);
  const isUp = evidence === null && refusals === 0 && loadingSinceMs === null;
  // The guard learns of a new process later in the step.
  const isKnown = localMaster(state) !== master || state.guard.instance === report?.instance;
  const isHealthy = isUp && isKnown && isMasterWritable(state);
  if (isHealthy) tenure.isCrashed = false;
  tenure.healthySinceMs = isHealthy ? (tenure.healthySinceMs ?? now) : null;
  tenure.replicatedSinceMs = isHealthy && isFollowedByAll(state, master) ? (tenure.replicatedSinceMs ?? now) : null;
  const isStable = hasLasted(state, 'stability', tenure.healthySinceMs, STABLE_MS);
  if (isStable) tenure.crashes = null;
  tenure.hasProvenStable ||= isStable || hasLasted(state, 'stability', tenure.replicatedSinceMs, REPLICATED_MS);
}

function isFollowedByAll(state: State, master: ServerId): boolean {
  return serversOf(state).every((server) => {
    const views = viewsOf(state, server).map(({ view }) => view);
    const isFollowing = views.some(({ follows, isLinked }) => isLinked && follows === master);
    return server === master || (isFollowing && !views.some(({ isDown }) => isDown));
  });
}
