// Recovery from the permanent loss of a majority: the survivors write a group state without the lost voters. Its safety
// rests on the operator's confirmation instead of a vote. README.md explains which guarantees remain.

import { promiseMs } from '../model/config.js';
import type { Membership } from '../model/group-state.js';
import { hostOf, type Epoch, type MonitorId, type ServerId } from '../model/ids.js';
import type { Outcome } from '../model/request.js';
import { currentVoters, isSameElectorate, serversOf } from '../kernel/index.js';
import { healthOf, type State } from '../state/state.js';
import { hasQuorum, voterCounts, whyCannotPromise } from '../members/members.js';
import { afterLoss, membershipOf } from '../members/membership.js';
import { isHeardByOthers, isOutdated, isPresent, liveVoters } from '../members/presence.js';
import { isAnswering, viewsOf } from '../detection/verdict.js';
import { bestForcible } from '../successor/force.js';
import { highestKnown } from '../consensus/epoch-check.js';
import { impose, nextGroupState } from '../consensus/group-state-write.js';
import { whyTooFew } from './checks.js';

export interface ResetPlan {
  readonly kind: 'plan';
  readonly lost: readonly MonitorId[];
  readonly members: Membership;
  /** The server to promote, if the master is lost or was being changed; otherwise null. */
  readonly successor: ServerId | null;
  /** How long the lost hosts must remain silent after the operator confirms. */
  readonly waitMs: number;
}

/** More epochs than the lost hosts can have used, but far below the plausibility limit. */
const RESET_EPOCH_GAP = 100_000;

/** A pending reset expires if it is not repeated within this time after its wait ends. */
const FORGET_MS = 10_000;

/** Whether a reset lies between two epochs of a group. The survivors may have missed writes that a majority had stored. */
export function isResetBetween(earlier: number, later: number): boolean {
  return later - earlier > RESET_EPOCH_GAP;
}

/** Returns an outcome instead if a reset is unnecessary or impossible. Has no side effects. */
export function planReset(state: State): ResetPlan | Outcome {
  const { config, record } = state;
  const { groupState } = record;
  if (hasQuorum(state)) return membersSet(state);
  if (groupState === null) return { kind: 'noQuorum', counts: voterCounts(state) };
  const cause = whyCannotPromise(state);
  if (cause !== null) return { kind: 'monitorMuted', monitor: config.self, cause };
  const beats = liveVoters(state).flatMap((voter) => state.peers.get(voter)?.heartbeat ?? []);
  if (isOutdated(state)) return { kind: 'changeEnding' };
  const lost = currentVoters(state).filter((voter) => !isPresent(state, voter));
  const hosts = lostHosts(state, lost);
  const members = afterLoss(state, hosts);
  const gone = hosts.flatMap(({ server }) => server ?? []);
  const alive = lost.find((voter) => isHeardByOthers(state, voter)) ?? gone.find((server) => isSeen(state, server));
  if (alive !== undefined) return { kind: 'hostAlive', member: alive };
  const isPromotion = groupState.phase !== 'stable' || gone.some((server) => server === groupState.master);
  const successor = isPromotion ? bestForcible(state, members.order) : null;
  if (isPromotion && successor === null) return { kind: 'noServerLeft' };
  const leases = [record, ...beats].map(({ longestLeaseMs }) => longestLeaseMs);
  const waitMs = Math.max(config.downAfterMs, promiseMs(config), ...leases);
  return whyTooFew(state, members) ?? { kind: 'plan', lost, members, successor, waitMs };
}

/**
 * The first request starts the wait, and a request after the wait writes the group state. An operator therefore cancels
 * a reset by not repeating it.
 * @returns the outcome; null if the reply must wait for the group state to reach the disk
 */
export function requestReset(state: State): Outcome | null {
  const plan = planReset(state);
  const earlier = state.reset;
  state.reset = null;
  if (plan.kind !== 'plan') return plan;
  const { lost, waitMs, successor, members } = plan;
  const isSame =
    earlier !== null && isSameElectorate(earlier.lost, lost) && isSilentSince(state, plan, earlier.sinceMs);
  const sinceMs = isSame && state.now - earlier.sinceMs < waitMs + FORGET_MS ? earlier.sinceMs : state.now;
  if (state.now - sinceMs < waitMs) {
    state.reset = { lost, sinceMs };
    return { kind: 'resetWaits', waitMs };
  }
  // Concurrent resets must not write different group states with the same version.
  const index = currentVoters(state).indexOf(state.config.self) + 1;
  const epoch = ((Math.floor(highestKnown(state) / RESET_EPOCH_GAP) + 2) * RESET_EPOCH_GAP + index) as Epoch;
  const role = successor && ({ phase: 'promoting', master: successor, target: successor, forced: successor } as const);
  impose(state, nextGroupState(state, epoch, { ...role, ...members, next: null }));
  return null;
}

/** The response to a reset whose group state was written; null until that is on disk. */
export function resetAnswer(state: State): Outcome | null {
  const { muted, durable, record, config } = state;
  if (muted !== null) return { kind: 'monitorMuted', monitor: config.self, cause: muted };
  return isSameElectorate(durable.groupState?.voters ?? [], record.groupState?.voters ?? []) ? membersSet(state) : null;
}

function membersSet(state: State): Outcome {
  const { order: servers, voters } = membershipOf(state);
  return { kind: 'membersSet', servers, voters };
}

/** The lost voters with their servers, and the servers that have no monitor on their host and do not respond. */
function lostHosts(state: State, lost: readonly MonitorId[]): { monitor: MonitorId | null; server: ServerId | null }[] {
  const watched = liveVoters(state).map(hostOf);
  const unwatched = serversOf(state).filter((server) => !watched.includes(hostOf(server)));
  const hosts = lost.map((monitor) => ({
    monitor,
    server: unwatched.find((server) => hostOf(server) === hostOf(monitor)) ?? null,
  }));
  const others = unwatched.filter((each) => !isAnswering(state, each) && hosts.every(({ server }) => server !== each));
  return [...hosts, ...others.map((server) => ({ monitor: null, server }))];
}

function isSeen(state: State, server: ServerId): boolean {
  const isServing = viewsOf(state, server).some(({ view }) => view.role !== null && view.evidence === null);
  return isServing || isAnswering(state, server);
}

function isSilentSince(state: State, { lost, members }: ResetPlan, sinceMs: number): boolean {
  const peers = lost.flatMap((voter) => state.peers.get(voter) ?? []);
  const servers = serversOf(state).filter((server) => !members.order.includes(server));
  const signsMs = [
    ...peers.flatMap(({ heardAtMs, linkChangedAtMs }) => [heardAtMs, linkChangedAtMs]),
    ...servers.map((server) => healthOf(state, server).reportedAtMs),
  ];
  return signsMs.every((atMs) => atMs === null || atMs <= sinceMs);
}
