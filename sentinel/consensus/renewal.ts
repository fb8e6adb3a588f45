// Applies the heartbeats of the links to a group, and ends renewals whose conditions no longer hold.

import { startTimer } from '../state/timers.js';
import type { Heartbeat } from '../model/message.js';
import { maxLengthMs } from '../lease/lease-length.js';
import type { MonitorId } from '../model/ids.js';
import { kernel, mayGrant, freeAtMs } from '../kernel/index.js';
import { isAbandoned, shouldAbandon } from '../detection/reach.js';
import { mayRequest } from '../lease/lease.js';
import { isLive } from '../members/members.js';
import { isTooLate, waitMs } from '../members/pace.js';
import { isRuleOn } from '../model/switchable-rules.js';
import { linkTo, crowding } from '../state/liveness-state.js';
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
  // While the requests alternate, each causes a withdrawal, which must not cause the next request.
  if (kernel.applyRenewals(state) && state.leaseLength.shorter === null) state.isHeartbeatDue = true;
  // Switching many groups over would delay the monitor even more, so they tolerate more, and lengthen their leases.
  const isLate = isTooLate(state, (1 - crowding(liveness)) * liveness.load.lateMs);
  pace.lateSinceMs = isLate ? (pace.lateSinceMs ?? state.now) : null;
}

/**
 * Whether this monitor is the master's local monitor, and should have the lease. It keeps that of a silent master until
 * the fence has succeeded, because the master may respond to its clients again at any moment.
 */
export function wantsLease(state: State): boolean {
  const master = state.record.groupState?.master;
  if (master === undefined || !mayRequest(state)) return false;
  return !shouldAbandon(state, master) || (healthOf(state, master).process !== null && state.fence.state !== 'fenced');
}

/** Ends the request, or the renewal of a promise, that this monitor would not make again. */
export function reviewRenewals(state: State): void {
  const { lease, record, config } = state;
  startTimer(state, 'abstention', state.promises.owedUntilMs);
  startTimer(state, 'promise', freeAtMs(state));
  // A peer that was absent counts again only with a new heartbeat.
  for (const peer of state.peers.values()) if (!isLive(state, peer)) peer.standing = null;
  if (lease.request !== null && (lease.request.groupState !== record.groupState || !wantsLease(state)))
    kernel.stopRequesting(state);
  const { given } = state.promises;
  if (given?.isRenewed !== true || given.localMonitor === config.self) return;
  const { heartbeat = null, standing = null } = state.peers.get(given.localMonitor) ?? {};
  const isRequested = standing?.end === null && heartbeat !== null && heartbeat.lease !== null;
  const isAllowed = isRequested && wantsToGrant(state, given.localMonitor, heartbeat);
  if (!(state.now < given.untilMs && isAllowed) && isRuleOn(config, 'withdraw-grant')) kernel.stopRenewing(state);
}

export function onLeaseRequest(state: State, from: MonitorId, beat: Heartbeat): void {
  if (!wantsToGrant(state, from, beat)) return;
  const isRenewed = state.peers.get(from)?.standing?.end === null;
  const recordedMs = Math.min(maxLengthMs(state.config), beat.longestLeaseMs);
  kernel.grantLease(state, from, beat, { isRenewed, recordedMs });
}

/** Whether the heartbeat asks for a lease that this voter may grant, that is not too long, and for a master that may stay. */
function wantsToGrant(state: State, from: MonitorId, beat: Heartbeat): boolean {
  const master = state.record.groupState?.master;
  if (master === undefined || beat.lease === null || beat.lease.lengthMs > maxLengthMs(state.config)) return false;
  return mayGrant(state, from, beat) && !isAbandoned(state, master);
}
