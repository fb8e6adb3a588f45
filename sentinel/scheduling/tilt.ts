// Tilt: recovery after this process or its machine was suspended.

import { crowding } from '../state/liveness.js';
import { emitEvent, type State } from '../state/state.js';
import { majorityTripMs } from '../links/pace.js';
import { holdsLease } from '../lease/lease.js';
import { forgetSilence } from '../detection/detector.js';
import { fire } from '../leader/transitions.js';

/**
 * Silence during a suspension is no evidence about other hosts, so the monitor
 * discards it and probes again.
 */
export function maybeTilt(state: State, before: number): void {
  const gapMs = suspendedMs(state, before);
  if (gapMs < state.periods.tiltTriggerMs) return;
  for (const health of state.serverHealth.values()) forgetSilence(health, state.now);
  for (const peer of state.peers.values()) if (peer.heardAtMs !== null) peer.heardAtMs = state.now;
  if (sleepsThrough(state, gapMs)) return;
  emitEvent(state, { kind: 'monitorPaused', pauseMs: Math.round(gapMs) });
  fire(state, { kind: 'suspended' });
  state.pace.suspendedAtMs = state.now - gapMs / 2;
  // The suspension says nothing about disk latency.
  state.pace.writingSinceMs += gapMs;
  state.corrections.clear();
  // The next heartbeats reveal the leader. The wait excludes disk latency, or one stalled disk would keep every monitor
  // from leading.
  state.standDownUntilMs = state.now + state.periods.leaderTimeoutMs + 3 * majorityTripMs(state);
  state.isHeartbeatDue = true;
  emitEvent(state, { kind: 'monitorResumed' });
}

/**
 * Waking many groups would cause the next suspension. A sleeping group has nothing in progress, and no other leader has
 * been elected while its lease is held.
 */
function sleepsThrough(state: State, gapMs: number): boolean {
  const { sleep, liveness, periods, leadership } = state;
  const isShort = gapMs < crowding(liveness) * periods.livenessMs;
  return sleep.phase === 'asleep' && isShort && (leadership.state === 'idle' || holdsLease(state));
}

/**
 * For how long the process has not run since the group's previous step. A group may sleep or wait for its turn, but not
 * one that leads a change: others take over from a silent leader, whatever the cause.
 */
function suspendedMs({ now, liveness, leadership }: State, before: number): number {
  if ('task' in leadership) return now - before;
  const { endMs = before, ms = 0 } = liveness.stall ?? {};
  return Math.max(now - Math.max(before, liveness.now), Math.min(ms, endMs - before));
}
