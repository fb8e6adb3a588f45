// Decides when a local monitor gives up a master that still runs: one that the others cannot reach, or one that does not
// respond. The memory of a busy master may hold the only copy of some writes, so it is left alone unless a successor
// takes over, and killed only if nothing else can stop it.

import type { LastResort } from '../model/action.js';
import { isNeverPromoted } from '../model/config.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import { lagBehind } from '../model/position.js';
import type { Change } from '../model/request.js';
import { isEnough, localMonitorOf, serversOf } from '../kernel/index.js';
import { isUnusable } from '../state/health.js';
import { healthOf, localActivity, masterHealth, positionOf, stableMaster, type State } from '../state/state.js';
import { currentPause, currentRestore } from '../maintenance/restrictions.js';
import { canLead, masterMonitor, needed } from '../members/members.js';
import { hasNewLink, isHeardByOthers, isNewlyLinked, isPresent } from '../members/presence.js';
import { activityOf, awaitsInspection, usesFiles } from '../detection/activity.js';
import { isReachableByMajority, reachingMonitors } from '../detection/reachability.js';
import { countViews, isAnswering, isReachable, localView, viewsOf } from '../detection/verdict.js';
import { mayRollBack } from '../synchronous/witnesses.js';
import { whyNotForcible } from '../successor/force.js';
import { autoSwitchover, presentMaster, successors, undisputedSuccessors } from '../successor/successor.js';
import { isFailoverAllowed } from './confirmation.js';

/**
 * Whether enough voters to win an election cannot reach the master, so that clients probably cannot either. The master
 * is retained if they cannot reach a possible successor. If its process does not respond at all, its local monitor
 * decides alone (`isSpared`).
 */
export function isAbandoned(state: State, master: ServerId): boolean {
  // Fast path: this runs several times per step, and the master is nearly always reachable.
  let mayBeMissed = healthOf(state, master).isDown;
  for (const { heartbeat } of state.peers.values()) mayBeMissed ||= heartbeat?.views.some(isUnusable) === true;
  if (!mayBeMissed || countViews(state, master, isUnusable) < needed(state)) return false;
  // This monitor has only just rejoined a majority, whose members still wait for the responses that the partition lost.
  if (!isEnough(state, (voter) => isPresent(state, voter) && !isNewlyLinked(state, voter))) return false;
  if (activityOf(state, master) !== null || isClosed(state, master)) return false;
  return serversOf(state).some(
    (server) => server !== master && mayReplace(state, server) && isReachableByMajority(state, server),
  );
}

/** Whether the master responds to its local monitor, and no other host can reach it before it is unfenced. */
export function isClosed(state: State, master: ServerId): boolean {
  return viewsOf(state, master).some(({ view }) => view.isClosed === true && !isUnusable(view));
}

/**
 * The local monitor of an abandoned master, if it still reaches it. Null just after a link change, when the others may
 * be about to reach the master again.
 */
export function soleObserver(state: State): MonitorId | null {
  const master = state.record.groupState?.master;
  if (master === undefined || !isAbandoned(state, master) || hasNewLink(state)) return null;
  const view = localView(state, master);
  return view === null || isUnusable(view) ? null : masterMonitor(state);
}

/**
 * Any present monitor's view is enough: the local monitor of a master that is partitioned may not reach the other
 * servers.
 */
function mayReplace(state: State, server: ServerId): boolean {
  if (isNeverPromoted(state.config, server)) return false;
  if (healthOf(state, server).report?.isUnpromotable === true) return false;
  return viewsOf(state, server).some(({ view }) => view.role === 'replica' && !view.isSyncing && view.priority !== 0);
}

/**
 * Whether the local monitor should let its master be replaced: it is down or abandoned, or needs an automatic
 * switchover that this monitor cannot lead or that the master cannot take part in.
 */
export function shouldAbandon(state: State, master: ServerId): boolean {
  if (isSpared(state, master)) return false;
  if (isUnusable(healthOf(state, master)) || isAbandoned(state, master)) return true;
  if (autoSwitchover(state) === null) return false;
  return isStalled(state) ? isFailoverAllowed(state) && state.config.isKillForbidden !== true : !canLead(state);
}

/** A master whose disk hangs can neither finish its transactions nor shut down, so only a failover can replace it. */
export function isStalled(state: State): boolean {
  return masterHealth(state)?.report?.refusal === 'stalled';
}

/** Whether the master is local and silent, and keeps its lease and its clients, because no server replaces it now. */
export function isSpared(state: State, master: ServerId): boolean {
  const health = healthOf(state, master);
  const { process, evidence } = health;
  if (evidence !== 'silent' || stableMaster(state) !== master || currentRestore(state) !== null) return false;
  if (process === null) return state.fence.state === 'unfenced' && awaitsInspection(state, health);
  if (requestedSuccessor(state, master) !== null) return false;
  // Without a report, nothing says that the master is ahead. It is suspended, and keeps its data in case it is.
  const maySuspend = health.report === null && state.config.isKillForbidden !== true && !usesFiles(process.activity);
  // A fenced master has no clients to keep. One that was suspended needs a lease before it can respond at all.
  if (state.fence.state === 'fenced' && state.guard.process !== 'suspended') return false;
  if (state.fence.state === 'fenced' && !maySuspend) return true;
  if (!state.isOdown || !isFailoverAllowed(state)) return true;
  if (hasUnseenSuccessor(state, master)) return false;
  return process.isBlockable || maySuspend ? undisputedSuccessors(state).length === 0 : !mayKill(state, master);
}

/** The master if a lease is all that it lacks; otherwise null. */
export function leasableMaster(state: State): ServerId | null {
  return mayRollBack(state) ? (strandedMaster(state) ?? presentMaster(state)) : null;
}

/**
 * The master if this monitor has suspended it, and no server can or may replace it, as in a pause; otherwise null. It
 * cannot show by responding that it is fit, because only a lease lets it continue. Just after a link change, a successor
 * may be about to respond.
 */
export function strandedMaster(state: State): ServerId | null {
  const mayBeReplaced = (): boolean =>
    isFailoverAllowed(state) && (undisputedSuccessors(state).length > 0 || hasNewLink(state));
  const master = suspendedMaster(state);
  return master === null || mayBeReplaced() ? null : master;
}

/** A master does not stay suspended for servers that cannot be promoted. They count again once it has been woken. */
export function noteFailedFailover(state: State): void {
  if (suspendedMaster(state) !== null) state.guard.hasFailoverFailed = true;
}

/** The master if this monitor has suspended it; otherwise null. */
export function suspendedMaster(state: State): ServerId | null {
  const master = state.record.groupState?.master;
  return master !== undefined && localActivity(state, healthOf(state, master)) === 'suspended' ? master : null;
}

/** How far the next fence of the local server may go. */
export function lastResortFor(state: State, server: ServerId): LastResort {
  if (mayKill(state, server)) return 'kill';
  const health = healthOf(state, server);
  const activity = localActivity(state, health);
  // Of the servers that are busy with their files, only a master that goes on afterwards has writes to acknowledge.
  const mayAcknowledge = activity !== 'shutting-down' && health.report?.role === 'master';
  return usesFiles(activity) && !mayAcknowledge ? 'none' : 'suspend';
}

/** Whether another server takes over, or has done so, and no write that a monitor has seen would die with this one. */
function mayKill(state: State, server: ServerId): boolean {
  const { process, report } = healthOf(state, server);
  if (state.config.isKillForbidden === true || process === null || usesFiles(process.activity)) return false;
  const successor = successorOf(state, server);
  if (successor === null || !isReachable(state, successor)) return false;
  if (process.isDurable) return true;
  // A monitor that has started since the server fell silent does not know which writes the server holds.
  if (report === null) return false;
  const theirs = positionOf(state, successor);
  return report.position === null || (theirs !== null && lagBehind(report.position, theirs) === 0);
}

/** The server that has replaced this one, or is about to; null if there is none. */
function successorOf(state: State, server: ServerId): ServerId | null {
  const { groupState } = state.record;
  if (groupState?.master === undefined) return null;
  const requested = requestedSuccessor(state, server);
  if (requested !== null) return requested;
  if (groupState.phase === 'promoting') return groupState.target === server ? null : groupState.target;
  if (groupState.master !== server) return currentPause(state) === null ? groupState.master : null;
  return state.isOdown && isFailoverAllowed(state) ? (undisputedSuccessors(state)[0] ?? null) : null;
}

/** The server that a pending request of an operator would promote; null if there is none. */
function requestedSuccessor(state: State, master: ServerId): ServerId | null {
  if (!state.isOdown || state.record.groupState?.master !== master) return null;
  return [...state.requests.values()].flatMap(({ change }) => promotedBy(state, change) ?? [])[0] ?? null;
}

function promotedBy(state: State, change: Change): ServerId | undefined {
  if (change.kind === 'force') return whyNotForcible(state, change.server) === null ? change.server : undefined;
  if (change.kind === 'pause') return change.pause === null ? successors(state)[0] : undefined;
  const isFailover = change.kind === 'failover' && change.isPlanned !== true;
  return isFailover ? successors(state, { ...change, takesFailed: true })[0] : undefined;
}

/**
 * Whether a partition hides a server or its local monitor from this monitor, but not from another. The other monitors
 * may then be able to promote that server.
 */
function hasUnseenSuccessor(state: State, master: ServerId): boolean {
  const isHidden = (server: ServerId): boolean => {
    const localMonitor = localMonitorOf(state, server);
    if (localMonitor !== null && !isPresent(state, localMonitor) && isHeardByOthers(state, localMonitor)) return true;
    return healthOf(state, server).isDown && !isAnswering(state, server) && reachingMonitors(state, server).size > 0;
  };
  return serversOf(state).some((server) => server !== master && isHidden(server));
}
