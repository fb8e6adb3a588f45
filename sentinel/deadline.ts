// Computes when the next tick is due, so that an idle monitor can sleep.

import { isExecuting } from './state/leadership.js';
import { freeAtMs } from './kernel/index.js';
import { newsDueAtMs } from './consensus/heartbeat.js';
import { isProbedBetweenRounds, patienceMs } from './detection/probe.js';
import { catchUpByMs } from './failover/switchover.js';
import { suspicionMs, type ServerHealth } from './state/detector.js';
import { livenessMs } from './members/members.js';
import { firstLeaseMs, idleMs, spacedMs } from './members/pace.js';
import { GUARD_RETRY_MS } from './fencing/guard.js';
import { ANNOUNCE_TIMEOUT_MS } from './fencing/master-writable.js';
import { acquireByMs, leaseEndMs } from './lease/lease.js';
import type { State } from './state/state.js';

/** Minimum interval between ticks. */
const SHORTEST_MS = 2;

/**
 * When the next `tick` is due, on the clock of `now`: the earliest time at which it can change anything. Past deadlines
 * are ignored, because the last step has handled them.
 */
export function deadline(state: State): number {
  const isAsleep = state.sleep.phase === 'asleep';
  const isActive = 'task' in state.leadership || state.leadership.state === 'campaigning';
  const tickMs = isActive ? state.periods.tickMs : spacedMs(state, state.periods.tickMs);
  let next = isAsleep ? state.sleep.roundAtMs : state.now + tickMs + idleMs(state) / 2;
  const consider = (atMs: number): void => {
    if (atMs > state.now && atMs < next) next = atMs;
  };
  if (state.lease.heldUntilMs > state.now) consider(leaseEndMs(state));
  consider(freeAtMs(state) + 1);
  (isAsleep ? considerAsleep : considerAwake)(state, consider);
  return Math.max(next, state.now + SHORTEST_MS);
}

function considerAsleep(state: State, consider: (atMs: number) => void): void {
  consider(state.sleep.untilMs);
  for (const peer of state.peers.values())
    if (peer.heardAtMs !== null) consider(peer.heardAtMs + livenessMs(state, peer));
  for (const health of state.serverHealth.values()) {
    const { askedAtMs, isDown, nextProbeAtMs } = health;
    if (askedAtMs !== null && !isDown) consider(askedAtMs + patienceMs(state) + 1);
    if (askedAtMs === null && isProbedBetweenRounds(state, health)) consider(nextProbeAtMs);
  }
}

function considerAwake(state: State, consider: (atMs: number) => void): void {
  consider(state.nextHeartbeatAtMs);
  consider(newsDueAtMs(state));
  consider(leadershipDeadline(state));
  consider(state.standDownUntilMs);
  consider(state.pace.backoffUntilMs);
  consider(state.startedAtMs + state.periods.electionMs);
  if (state.unreportedSwitch !== null) consider(state.unreportedSwitch.sinceMs + ANNOUNCE_TIMEOUT_MS);
  consider(state.fence.sinceMs + GUARD_RETRY_MS + 1);
  consider(state.virtualAddress.retryAtMs);
  consider(acquireByMs(state) + 1);
  for (const health of state.serverHealth.values()) considerServer(state, health, consider);
  for (const { untilMs } of state.asked.open.values()) consider(untilMs);
  for (const { evaluateAfterMs } of state.requests.values()) {
    if (evaluateAfterMs !== null) consider(evaluateAfterMs + state.periods.positionWaitMs);
  }
  for (const correction of state.corrections.values()) {
    if (correction.followSentAtMs === null) consider(correction.sinceMs + state.periods.graceMs);
  }
}

function leadershipDeadline(state: State): number {
  const { leadership, periods } = state;
  switch (leadership.state) {
    case 'idle':
    case 'leading':
      return Number.POSITIVE_INFINITY;
    case 'looking':
      return leadership.campaignAtMs ?? leadership.sinceMs + periods.positionWaitMs;
    case 'campaigning':
      return leadership.askedAtMs + periods.electionMs;
    default:
      if (leadership.write !== null) return leadership.write.sentAtMs + periods.writeMs;
      return isExecuting(leadership, 'switchover') ? catchUpByMs(state, leadership) : Number.POSITIVE_INFINITY;
  }
}

function considerServer(state: State, health: ServerHealth, consider: (atMs: number) => void): void {
  const { config } = state;
  if (health.askedAtMs === null) consider(health.nextProbeAtMs);
  const owedSinceMs = health.unansweredSinceMs ?? health.askedAtMs;
  if (owedSinceMs !== null && !health.isDown) {
    consider(owedSinceMs + config.downAfterMs + 1);
    if (!health.hasAlertedPeers) consider(owedSinceMs + suspicionMs(config) + 1);
  }
  if (health.loadingSinceMs !== null) consider(health.loadingSinceMs + config.rebootAfterMs + 1);
  if (health.fencedSinceMs !== null) consider(health.fencedSinceMs + config.downAfterMs + firstLeaseMs(state) + 1);
  if (health.mismatchSinceMs !== null) consider(health.mismatchSinceMs + config.downAfterMs + 1);
}
