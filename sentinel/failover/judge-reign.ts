import { successors } from '../detection/successor.js';
import { localVerdict, troubleOf } from '../detection/trouble.js';
import { countAgreeing, viewsOf } from '../detection/verdict.js';
import { isMasterOpen } from '../fencing/master-open.js';
import { isOutOfUse, keptMaster } from '../lease/lease.js';
import { needed, serversOf } from '../members/members.js';
import type { ServerId } from '../model/ids.js';
import type { Evidence } from '../model/message.js';
import { STABLE_MS, isRepeated, noteCrash } from '../state/failures.js';
import { currentPause } from '../state/pause.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';

/** A failover has helped when the master has taken writes for this long with all other servers as its replicas, in ms. */
const WHOLE_MS = 1000;

/** Remembers how the master fares. Its local monitor gives it up if it keeps failing, and another server would do better. */
export function judgeReign(state: State): void {
  const { groupState } = state.record;
  if (groupState?.phase !== 'stable') return;
  const { master } = groupState;
  const { reign } = state;
  const health = healthOf(state, master);
  // With a small quorum, a monitor that is cut off would take its own trouble for a crash.
  const isLost = state.isOdown && isOutOfUse(health) && countAgreeing(state, master) >= needed(state);
  if (isLost && localVerdict(state, master) === null) noteCrash(state);
  const evidence = reasonToGiveUp(state, master);
  if (evidence !== null && hasBetterSuccessor(state)) {
    reign.givenUp = { evidence, atMs: state.now };
    state.isHeartbeatDue = true;
  }
  if (!reign.hasServedWell || reign.crashes !== null) noteHealth(state, master);
}

function reasonToGiveUp(state: State, master: ServerId): Evidence | null {
  const { reign, unopened, now, config } = state;
  if (reign.openings === null && !reign.isCrashed) return null;
  if (keptMaster(state) !== master || localVerdict(state, master) !== null) return null;
  const confirmedMs = now - (config.confirmDelayMs ?? 0);
  const sinceMs = reign.givenUp?.atMs ?? Number.NEGATIVE_INFINITY;
  const isUnopened = unopened !== null && unopened.atMs === reign.openings?.lastAtMs && unopened.atMs > sinceMs;
  if (isUnopened && isRepeated(reign.openings, confirmedMs)) return 'unfence-failed';
  const isNewCrash = reign.isCrashed && reign.crashes !== null && reign.crashes.lastAtMs > sinceMs;
  return isNewCrash && isRepeated(reign.crashes, confirmedMs) ? 'crash-loop' : null;
}

/** A master that serves now and then is better than none, and as good as a server with the same trouble. */
function hasBetterSuccessor(state: State): boolean {
  const [successor] = currentPause(state) === null ? successors(state) : [];
  if (successor === undefined || troubleOf(state, successor) !== null) return false;
  const { restarts } = healthOf(state, successor);
  return restarts === null || !isRepeated(restarts) || state.now - restarts.lastAtMs >= STABLE_MS;
}

function noteHealth(state: State, master: ServerId): void {
  const { reign, now } = state;
  const { evidence, refusals, loadingSinceMs, report } = healthOf(state, master);
  const isUp = evidence === null && refusals === 0 && loadingSinceMs === null;
  // The guard learns of a new process later in the step.
  const isKnown = keptMaster(state) !== master || state.guard.instance === report?.instance;
  const isWell = isUp && isKnown && isMasterOpen(state);
  if (isWell) reign.isCrashed = false;
  reign.wellSinceMs = isWell ? (reign.wellSinceMs ?? now) : null;
  reign.wholeSinceMs = isWell && isFollowedByAll(state, master) ? (reign.wholeSinceMs ?? now) : null;
  const isStable = now - (reign.wellSinceMs ?? now) >= STABLE_MS;
  if (isStable) reign.crashes = null;
  if (isStable || now - (reign.wholeSinceMs ?? now) >= WHOLE_MS) reign.hasServedWell = true;
}

function isFollowedByAll(state: State, master: ServerId): boolean {
  return serversOf(state).every((server) => {
    if (server === master) return true;
    const views = viewsOf(state, server).map(({ view }) => view);
    return (
      views.every(({ isDown }) => !isDown) && views.some(({ follows, isLinked }) => isLinked && follows === master)
    );
  });
}
