// Measures disk, network and scheduling latency, and derives timeouts and backoffs from it.

import type { MonitorId, ServerId } from '../model/ids.js';
import type { Heartbeat, Load } from '../model/message.js';
import { secondLongestOf, usualOf } from '../model/recent.js';
import { electorates, isLocalServer, localMonitorOf, localServer, neededOf } from '../kernel/index.js';
import { crowding, linkTo, longestBacklogMs, spacingMs } from '../state/liveness.js';
import { healthOf, type State } from '../state/state.js';
import { isDue } from '../state/timers.js';
import { liveVoters } from '../members/presence.js';

/**
 * The latest heartbeat received from each peer. On a new link the echo has the unused sequence number 0, and only
 * reminds the peer of its promised epoch.
 */
export function echoesOf(state: State): Heartbeat['echoes'] {
  return [...state.peers].flatMap(([monitor, { heartbeat, outsider, heardAtMs, isLinked, durableEpoch }]) => {
    const [seq, heldMs] = heardAtMs === null ? [0, 0] : [heartbeat?.seq ?? 0, Math.round(state.now - heardAtMs)];
    return isLinked && (heartbeat ?? outsider) !== null ? { monitor, seq, heldMs, durableEpoch } : [];
  });
}

/** How far the monitor is behind its work, as last reported. */
export function loadOf({ liveness, config }: State, monitor: MonitorId): Load {
  return (monitor === config.self ? liveness : linkTo(liveness, monitor)).load;
}

/** Steps that wait longer than this are reported. */
const OVERLOAD_MS = 1000;

export function isOverloaded(load: Omit<Load, 'lateMs'>): boolean {
  return waitMs(load) >= OVERLOAD_MS;
}

/** The longest that any step waits for its turn. */
export function waitMs({ backlogMs, postponedMs }: Omit<Load, 'lateMs'>): number {
  return Math.max(backlogMs, postponedMs);
}

/**
 * The worst expected scheduling delay: the longest recent one, or the local server's usual response time if greater. A
 * throttled process schedules its steps within its time slices, so its delays look short, but response times reveal the
 * gaps. They include the wait in the queue, which a fence skips.
 */
export function maxLateMs(state: State): number {
  const server = localServer(state);
  const { late, load } = state.liveness;
  const answerMs = server === null ? 0 : Math.max(0, usualMs(state, server) - load.backlogMs);
  // The more groups there are, the more likely a single long delay is a garbage collection, which does not repeat soon.
  const longestMs = (1 - crowding(state.liveness)) * Math.max(0, ...late);
  return Math.max(longestMs, secondLongestOf(late), Math.min(state.periods.fenceLeadMs, answerMs));
}

/** Whether a monitor that acts `ms` late could fail to fence its server in time. */
export function isTooLate({ periods }: State, ms: number): boolean {
  return ms >= periods.fenceLeadMs / 4;
}

/** Records that a write has ended. */
export function noteWritten({ pace, now, writing }: State): void {
  if (writing !== null)
    Object.assign(pace, { diskMs: now - pace.writingSinceMs, writtenAtMs: now, writingSinceMs: now });
}

/** The half-life of a disk latency sample. */
const HALF_LIFE_MS = 1000;

/** This monitor's disk latency, from the last write and the one in progress. It does not fall during a write. */
export function diskMs({ pace, now, writing }: State): number {
  const sinceMs = writing === null ? now : pace.writingSinceMs;
  return Math.round(Math.max(pace.diskMs * 0.5 ** ((sinceMs - pace.writtenAtMs) / HALF_LIFE_MS), now - sinceMs));
}

/** Interval between writes of the high-water mark, long enough that a promise rarely waits for the disk. */
export function highWaterMarkPeriodMs({ periods, pace }: State): number {
  return Math.max(periods.highWaterMarkMs, 10 * pace.diskMs);
}

/** Delays the next attempt to lead, with exponential backoff. */
export function backOffAfterFailure(state: State, firstMs: number): void {
  state.pace.failures = failuresInRow(state) + 1;
  state.pace.failedAtMs = state.now;
  state.pace.backoffUntilMs = state.now + firstMs * backoffFactor(state);
}

/** The backoff was based on the latency at the time, and shrinks if disks or links get faster. */
export function isBackoffOver(state: State): boolean {
  const { backoffUntilMs, failedAtMs } = state.pace;
  if (state.now >= backoffUntilMs) return true;
  const maxMs = BACKOFF.maxTimeouts * leaderTimeoutMs(state) * backoffFactor(state);
  return isDue(state, 'backoff', Math.min(backoffUntilMs, failedAtMs + maxMs));
}

/** The first backoff is at most `maxTimeouts` of a leader. The failures are forgotten after `forgetMs` without one. */
const BACKOFF = { maxTimeouts: 4, maxDoublings: 5, forgetMs: 60_000 };

function failuresInRow({ pace, now }: State): number {
  return now - pace.failedAtMs < BACKOFF.forgetMs ? pace.failures : 0;
}

/** Factor for waiting times. It doubles with each failed attempt after the first. */
function backoffFactor(state: State): number {
  return 2 ** Math.min(BACKOFF.maxDoublings, Math.max(0, failuresInRow(state) - 1));
}

/** The round-trip time to a majority. */
export function majorityTripMs(state: State): number {
  return majorityMs(state, (voter) => tripMs(state, voter));
}

/** The time for a majority, including this monitor, to persist and acknowledge a write. */
export function agreementMs(state: State): number {
  const diskOf = (voter: MonitorId): number =>
    voter === state.config.self ? diskMs(state) : (state.peers.get(voter)?.heartbeat?.diskMs ?? 0);
  return majorityMs(state, (voter) => tripMs(state, voter) + diskOf(voter) + loadOf(state, voter).backlogMs);
}

/**
 * How long a new master's local monitor may need for its lease: the voters write the group state, and perhaps a longer
 * length.
 */
export function firstLeaseMs(state: State): number {
  return 2 * agreementMs(state) + backPressureMs(state);
}

export function electionMs(state: State): number {
  return (state.periods.electionMs + 3 * agreementMs(state)) * backoffFactor(state);
}

/** How long a voter may let a candidate wait for the end of a promise. */
export function voteDelayMs(state: State): number {
  return electionMs(state) / 2;
}

/** How long to wait for a silent candidate or leader before campaigning. */
export function leaderTimeoutMs(state: State): number {
  return state.periods.leaderTimeoutMs + 3 * agreementMs(state);
}

/** The retransmission timeout for a group state write. */
export function writeMs(state: State): number {
  return state.periods.writeMs + 2 * agreementMs(state);
}

/** The stagger between candidates, long enough for each to learn of its predecessor's campaign. */
export function candidateStepMs(state: State): number {
  const tripsMs = majorityMs(state, (voter) => (voter === state.config.self ? 0 : presentTripMs(state, voter)));
  return state.periods.candidateStepMs + tripsMs;
}

/** Usual response time of a server, or of its local monitor if that is longer. */
export function usualMs(state: State, server: ServerId): number {
  const localMonitor = localMonitorOf(state, server);
  return Math.max(usualOf(healthOf(state, server).took), localMonitor === null ? 0 : tripMs(state, localMonitor));
}

/** Usual round-trip time to a monitor; 0 for this one. */
function tripMs(state: State, monitor: MonitorId): number {
  return usualOf(state.liveness.links.get(monitor)?.trips ?? []);
}

/**
 * The current round-trip time to a monitor. A sudden slowdown shows first in the probes of its server, as a slow or
 * outstanding response. A hung server says nothing about the network.
 */
function presentTripMs(state: State, monitor: MonitorId): number {
  const times = [...state.serverHealth.values()].map(({ server, took, askedAtMs, evidence, isDown }) => {
    if (localMonitorOf(state, server) !== monitor || (isDown && evidence === 'silent')) return 0;
    return Math.max(took[0] ?? 0, state.now - (askedAtMs ?? state.now));
  });
  return Math.max(tripMs(state, monitor), ...times);
}

/** How long positions are awaited before the candidates are ranked without the missing ones. */
export function positionWaitMs(state: State): number {
  let slowestMs = 0;
  for (const { server, isDown } of state.serverHealth.values()) {
    if (!isDown) slowestMs = Math.max(slowestMs, usualMs(state, server));
  }
  return state.periods.positionWaitMs + 2 * slowestMs + state.liveness.load.backlogMs;
}

/** Allows for several sequential round trips, and for the unfences that have timed out and may still be ahead in line. */
export function actionTimeoutMs(state: State, server: ServerId): number {
  const failures = isLocalServer(state, server) ? (state.tenure.unfenceFailures?.count ?? 0) : 0;
  return Math.round(state.config.actionTimeoutMs * 2 ** Math.min(2, failures) + 6 * usualMs(state, server));
}

/** How long a switchover waits for its successor: the time that writes may wait, and the responses of both servers. */
export function catchUpMs(state: State, former: ServerId, target: ServerId): number {
  return state.config.switchoverTimeoutMs + 4 * Math.max(usualMs(state, former), usualMs(state, target));
}

/** The time until a majority has finished, if each voter takes `ofVoter`. Absent voters are ignored. */
function majorityMs(state: State, ofVoter: (voter: MonitorId) => number): number {
  const present = liveVoters(state);
  const times = electorates(state).map((voters) => {
    const sorted = voters.flatMap((voter) => (present.includes(voter) ? ofVoter(voter) : [])).toSorted((a, b) => a - b);
    return sorted[Math.min(neededOf(state, voters), sorted.length) - 1] ?? 0;
  });
  return Math.max(0, ...times);
}

/** The probe interval while the group is awake. */
export function probePeriodMs(state: State, server: ServerId): number {
  return isLocalServer(state, server) ? spacedMs(state, state.periods.localProbeMs) : state.periods.probeMs;
}

/** What to add to the interval of work that merely repeats itself, so that a backlog is not made of such work. */
export function backPressureMs(state: State): number {
  return 3 * longestBacklogMs(state.liveness) + idleMs(state);
}

const IDLE_MS = { perGroup: 10, max: 10_000 };

/** How long a waiting group rests. It grows with the others that wait, so that together they cost no more than a few. */
export function idleMs({ liveness: { waiting }, config }: State): number {
  return waiting.has(config.group) ? Math.min(IDLE_MS.max, IDLE_MS.perGroup * (waiting.size - 1)) : 0;
}

/** Stretches a short interval, up to the normal probe interval, so that a monitor of many groups can keep it. */
export function spacedMs({ periods, liveness }: State, ms: number): number {
  return Math.max(ms, Math.min(periods.probeMs, spacingMs(liveness)));
}
