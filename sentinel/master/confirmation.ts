// Delays an automatic failover: during a pause, for the confirmation delay, and after repeated failovers.

import { isRuleOn } from '../model/config.js';
import type { ServerId } from '../model/ids.js';
import { healthOf, masterHealth, stableMaster, type State } from '../state/state.js';
import { currentPause, currentRestore } from '../maintenance/restrictions.js';
import { isMasterFixed } from '../members/members.js';
import { isUnstoppable } from '../lease/disarm.js';
import { activityOf, isReturning } from '../detection/activity.js';
import { missingMs } from '../detection/detector.js';
import { isRepeated, localVerdict, pastFailureOf, recentLosses } from '../detection/failures.js';
import { successors } from '../successor/successor.js';
import { hasLostData, isFixedMasterAhead, isMasterStillBest, othersOf } from '../data/high-water-mark.js';

/** Applies to automatic failovers only. */
export function isFailoverAllowed(state: State): boolean {
  if (currentRestore(state) !== null || isUnstoppable(state)) return false;
  if (currentPause(state) !== null || awaitsOperator(state) || isMasterStillBest(state)) return false;
  return !isLossUnconfirmed(state) && currentBackoff(state) === null && !isBusyAgain(state) && !awaitsSoleCopy(state);
}

/**
 * Whether the master is about to return, and was accepting writes without a replica when it last reported. A replica
 * that has reached the high-water mark may then be missing every write since that report.
 */
export function awaitsSoleCopy(state: State): boolean {
  const health = masterHealth(state);
  if (health === null || state.config.resyncsByItself !== true) return false;
  const { isFenced, refusal, countedReplicas = [] } = health.report ?? {};
  if (isFenced !== false || refusal !== null || countedReplicas.length > 0 || !isReturning(state, health)) return false;
  return othersOf(state, health).every(({ linkedAtMs }) => linkedAtMs + COUNTED_AFTER_MS < (health.reportedAtMs ?? 0));
}

/** A master may count a replica this much later than the replica reports its link. */
const COUNTED_AFTER_MS = 1000;

/** For this long after a busy master was replaced, the same trouble on its successor counts as having followed. */
const BUSY_AGAIN_MS = 300_000;

/**
 * Whether the master is busy as its predecessor was. Clients repeat a slow command on each new master, so another
 * failover would only move it again. The master gets `rebootAfterMs` to finish.
 */
export function isBusyAgain(state: State): boolean {
  const [{ tenure, now }, master] = [state, masterHealth(state)];
  if (master === null || !tenure.followsBusyMaster) return false;
  const [activity, silentMs] = [activityOf(state, master.server), missingMs(master, now)];
  if (activity !== 'slow-command' && activity !== 'saving') return false;
  return silentMs < state.config.rebootAfterMs && now - silentMs - state.tenureSinceMs < BUSY_AGAIN_MS;
}

/** A fixed master is replaced automatically only if it returns without its data, which would empty the replica. */
export function awaitsOperator(state: State): boolean {
  const master = isMasterFixed(state) ? masterHealth(state) : null;
  return master !== null && (!hasLostData(state, master) || isFixedMasterAhead(state, master));
}

/**
 * Whether the master is down but within the confirmation delay. The delay does not apply to a master that returned
 * without its data, which would empty the replicas. A crash loop counts as one outage from its first crash.
 */
export function isLossUnconfirmed(state: State): boolean {
  const { config, isOdown, odownReportedAtMs, now, tenure } = state;
  const [master, confirmedMs] = [isOdown ? masterHealth(state) : null, now - (config.confirmDelayMs ?? 0)];
  if (master === null || (odownReportedAtMs ?? now) <= confirmedMs || !isRuleOn(config, 'confirm-delay')) return false;
  if (isRepeated(tenure.crashes, confirmedMs) || localVerdict(state, master.server) !== null) return false;
  return !hasLostData(state, master);
}

/** The delay between consecutive automatic failovers. */
export interface Backoff {
  /** The best successor, which has itself failed as master. */
  readonly successor: ServerId;
  /** The number of consecutive ineffective failovers. */
  readonly failovers: number;
  /** Minimum time since the last failover. */
  readonly delayMs: number;
}

/** The first `free` ineffective failovers are not delayed. The delay doubles with each further one. */
const BACKOFF = { free: 3, firstMs: 10_000, maxMs: 300_000 };

/** The active backoff, if any. Promotion of a server that has not failed is never delayed. */
export function currentBackoff(state: State): Backoff | null {
  const [master, failovers] = [stableMaster(state), recentLosses(state).length];
  if (master === null || failovers < BACKOFF.free) return null;
  const delayMs = Math.min(BACKOFF.maxMs, BACKOFF.firstMs * 2 ** (failovers - BACKOFF.free));
  if (state.now - state.tenureSinceMs >= delayMs || hasLostData(state, healthOf(state, master))) return null;
  const [successor] = successors(state);
  return successor === undefined || pastFailureOf(state, successor) === null ? null : { successor, failovers, delayMs };
}
