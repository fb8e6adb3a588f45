// Applies the heartbeats of the links to a group, and ends renewals whose conditions no longer hold.

import { isAbandoned, shouldAbandon } from '../detection/reach.js';
import { applyRenewals, mayGrant, mayRequest, stopRenewing, stopRequesting } from '../lease/lease.js';
import { isLive } from '../members/members.js';
import { isTooLate, waitMs } from '../members/pace.js';
import { isRuleOn } from '../model/switchable-rules.js';
import { hasManyGroups, linkTo } from '../state/liveness-state.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';

/** Brings the presence of peers and the ends of promises up to date. It decides nothing and has no effects. */
export function followLinks(state: State): void {
  const { liveness, pace } = state;
  for (const [monitor, peer] of state.peers) {
    if (peer.standing === null || peer.heardAtMs === null) continue;
    const link = linkTo(liveness, monitor);
    // A heartbeat follows every withdrawal of a running group, but may wait for its turn on both monitors.
    const untilMs = (peer.standing.end ?? link).heardAtMs + waitMs(liveness.load) + waitMs(link.load);
    peer.heardAtMs = Math.max(peer.heardAtMs, Math.min(link.heardAtMs, untilMs));
  }
  applyRenewals(state);
  // Many groups only lengthen their leases. Switching them all over would delay the monitor even more.
  const isLate = isTooLate(state, liveness.load.lateMs) && !hasManyGroups(liveness);
  pace.lateSinceMs = isLate ? (pace.lateSinceMs ?? state.now) : null;
}

/**
 * Whether this monitor is the master's local monitor, and should have the lease. It keeps that of a silent master until
 * the fence has succeeded, because the master may respond to its clients again at any moment.
 */
export function wantsLease(state: State): boolean {
  const master = state.record.groupState?.master;
  if (master === undefined || !mayRequest(state)) return false;
  return !shouldAbandon(state, master) || (healthOf(state, master).process !== null && state.guard.state !== 'fenced');
}

/**
 * Runs at the end of each full step, so no heartbeat is acknowledged between a vote and the withdrawal. A renewal thus
 * needs everything that the first grant needed.
 */
export function reviewRenewals(state: State): void {
  const { lease, record, config } = state;
  // A peer that was absent counts again only with a new heartbeat.
  for (const peer of state.peers.values()) if (!isLive(state, peer)) peer.standing = null;
  if (lease.request !== null && (lease.request.groupState !== record.groupState || !wantsLease(state)))
    stopRequesting(state);
  const { given } = lease;
  if (given?.isRenewed !== true || given.localMonitor === config.self) return;
  const { heartbeat = null, standing = null } = state.peers.get(given.localMonitor) ?? {};
  const isRequested = standing?.end === null && heartbeat !== null && heartbeat.lease !== null;
  const isCurrent = state.now < given.untilMs && given.groupState === record.groupState;
  const isAllowed =
    isRequested && mayGrant(state, given.localMonitor, heartbeat) && !isAbandoned(state, given.groupState.master);
  if (!(isCurrent && isAllowed) && isRuleOn(config, 'withdraw-grant')) stopRenewing(state);
}
