// Tilt: recovery after this process or its machine was suspended.

import { forgetSilence } from './state/detector.js';
import { endRequests } from './failover/request-replies.js';
import { majorityTripMs } from './members/pace.js';
import { emitEvent, type State } from './state/state.js';

/**
 * A very late step indicates a suspension. Silence during that time is no evidence about other hosts, so the monitor
 * discards it and probes again.
 */
export function maybeTilt(state: State, before: number): void {
  const gapMs = state.now - before;
  if (gapMs < state.periods.tiltTriggerMs) return;
  emitEvent(state, { kind: 'monitorPaused', pauseMs: Math.round(gapMs) });
  for (const health of state.serverHealth.values()) forgetSilence(health, state.now);
  for (const peer of state.peers.values()) if (peer.heardAtMs !== null) peer.heardAtMs = state.now;
  // Another leader may have been elected during the pause. A leader that continues with its old group state would undo
  // the other one's changes. If there is none, the next leader finishes what this one has started.
  if (state.leadership.state !== 'idle') {
    state.leadership = { state: 'idle' };
    endRequests(state, { kind: 'paused' });
  }
  // Answers that waited during the pause say nothing about the speed of the network or of the disk.
  state.pace.sentAtMs.clear();
  const { writing } = state.pace;
  if (writing !== null) state.pace.writing = { ...writing, sinceMs: writing.sinceMs + gapMs };
  state.corrections.clear();
  // The next heartbeats tell who leads. Disk times are not part of this wait: one stalled disk would keep every monitor
  // from leading.
  state.standDownUntilMs = state.now + state.periods.leaderTimeoutMs + 3 * majorityTripMs(state);
  state.isHeartbeatDue = true;
  emitEvent(state, { kind: 'monitorResumed' });
}
