// Detects a master that no local monitor can fence, and bounds how long it may keep accepting writes.

import { isPresent, localMonitorOf, livenessMs, mutedReason } from '../members/members.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import type { View } from '../model/message.js';
import type { ServerHealth } from '../state/detector.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';

/** Records when the master became unfenceable. The value is frozen once the master is down. */
export function evaluateLocalMonitor(state: State): void {
  const { groupState } = state.record;
  if (state.config.lease === null || groupState === null || healthOf(state, groupState.master).isDown) return;
  const localMonitor = localMonitorOf(state, groupState.master);
  const health = healthOf(state, groupState.master);
  // The local monitor's last heartbeat counts, even if its host has been silent since.
  const reported = localMonitor === null ? undefined : state.peers.get(localMonitor)?.heartbeat?.views;
  const canLogIn = reported?.some((view) => view.server === groupState.master && isLockedOut(view)) !== true;
  const isGuarded =
    localMonitor !== null && canLogIn && (isPresent(state, localMonitor) || isHostSilent(state, localMonitor, health));
  state.unfenceableSinceMs = isGuarded ? null : (state.unfenceableSinceMs ?? state.now);
  if (state.now >= hostCheckAtMs(state)) health.nextProbeAtMs = Math.min(health.nextProbeAtMs, state.now);
}

/**
 * When a master that has responded so far must be probed, to tell a hung local monitor from a lost host. The watchdog
 * may silence it before its next regular probe.
 */
export function hostCheckAtMs(state: State): number {
  const master = state.record.groupState?.master;
  if (master === undefined || state.config.lease === null || state.unfenceableSinceMs !== null)
    return Number.POSITIVE_INFINITY;
  const localMonitor = localMonitorOf(state, master) ?? state.config.self;
  const isKnown = localMonitor === state.config.self || healthOf(state, master).unansweredSinceMs !== null;
  return isKnown ? Number.POSITIVE_INFINITY : missedAtMs(state, localMonitor);
}

/**
 * Whether the server fell silent together with its local monitor, which may then still be running and able to fence.
 */
function isHostSilent(state: State, localMonitor: MonitorId, { answeredAtMs }: ServerHealth): boolean {
  return state.peers.get(localMonitor)?.hasClosed !== true && (answeredAtMs ?? 0) < missedAtMs(state, localMonitor);
}

/** Whether the server responds without a local monitor that could lead. One that has just started soon can. */
export function isUnattended(state: State, server: ServerId): boolean {
  const localMonitor = localMonitorOf(state, server);
  if (localMonitor === null) return true;
  if (!isPresent(state, localMonitor)) return !isHostSilent(state, localMonitor, healthOf(state, server));
  const muted = mutedReason(state, localMonitor);
  return muted !== null && muted.kind !== 'noState';
}

/** A local monitor that was silent for this many lease lengths counts as gone. */
const GONE_LEASES = 2;

/**
 * Whether the server has no local monitor, or it has exited or long been silent. One that is slow or briefly
 * unreachable is not gone: it would fence a server that others unfence.
 */
export function isLocalMonitorGone(state: State, server: ServerId): boolean {
  const localMonitor = localMonitorOf(state, server);
  if (localMonitor === null || isPresent(state, localMonitor)) return localMonitor === null;
  const peer = state.peers.get(localMonitor);
  const lastMs = Math.max(state.startedAtMs, peer?.heardAtMs ?? 0, peer?.linkChangedAtMs ?? 0);
  return peer?.hasClosed === true || state.now - lastMs >= GONE_LEASES * (state.config.lease?.lengthMs ?? 0);
}

/** When the monitor's silence makes it absent; -Infinity if it has exited, or was not heard in this run. */
export function missedAtMs(state: State, monitor: MonitorId): number {
  const peer = state.peers.get(monitor);
  if (peer === undefined || peer.heardAtMs === null) return peer?.missedAtMs ?? Number.NEGATIVE_INFINITY;
  return peer.heardAtMs + livenessMs(state, peer);
}

/**
 * Until when an unfenceable master may accept writes. If its engine supports that, it stops by itself after losing its
 * replicas. A fenced master may still receive an unfence that is in flight. This also applies during a switchover,
 * which may have been rolled back.
 */
export function unfenceableUntilMs(state: State): number {
  const { groupState } = state.record;
  const length = state.config.lease;
  if (state.unfenceableSinceMs === null || groupState === null || groupState.phase === 'promoting' || length === null)
    return 0;
  const health = healthOf(state, groupState.master);
  if (health.evidence === 'fenced') return (health.fencedSinceMs ?? state.now) + length.unfenceableMs;
  const silentSinceMs = health.unansweredSinceMs ?? health.askedAtMs;
  if (health.evidence !== 'silent' || silentSinceMs === null) return 0;
  // If this monitor missed the promotion, the master may have had its replicas until then.
  return Math.max(silentSinceMs, state.tenureSinceMs) + length.unfenceableMs;
}

/** Whether the monitor has never been able to log in to its server or query it, and so cannot fence it. */
export function isLockedOut({ fault, role }: View): boolean {
  return fault !== null && role === null;
}
