// Queries about a group's members: who is present, who is able to vote or to act on a server, and who decides alone
// for a fixed master.

import { isDue } from '../state/timers.js';
import type { Heartbeat } from '../model/message.js';
import {
  soleVoterOf,
  configuredQuorum,
  neededOf,
  whyMuted,
  electorates,
  serversOf,
  decidingVoters,
  isEnough,
  votersOf,
  isMember,
  localMonitorOf,
} from '../kernel/index.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import type { MuteCause } from '../model/outcome.js';
import { majorityOf, type VoterCount } from '../model/quorum.js';
import type { Peer, State } from '../state/state.js';
import { compareGroupStates, isAtRest } from '../model/group-state.js';
import type { Amendments } from '../state/leadership.js';

/** How many votes a leader needs. While the voters change, the set that needs more votes counts. */
export function needed(state: State): number {
  return Math.max(...electorates(state).map((voters) => neededOf(state, voters)));
}

/** How many monitors must consider a server down. */
export function quorumOf(state: State): number {
  return configuredQuorum(state) ?? majorityOf(decidingVoters(state).length);
}

/**
 * How many healthy replicas the master requires. With the default, it accepts writes only while most servers have
 * them or are about to. A two-server group requires none, or it could not survive a failure.
 */
export function minReplicas(state: State): number {
  const servers = serversOf(state).length;
  return state.config.minHealthyReplicas ?? (servers > 2 ? Math.floor(servers / 2) : 0);
}

/** The local monitor of the recorded master; null if there is none. */
export function masterMonitor(state: State): MonitorId | null {
  const master = state.record.groupState?.master;
  return master === undefined ? null : localMonitorOf(state, master);
}

/** Whether a monitor can hold the writes of the server now, or make it follow another. */
export function canActOn(state: State, server: ServerId): boolean {
  return state.config.actsFrom !== 'own-host' || isAttended(state, server);
}

/** Whether the server's local monitor is present. */
export function isAttended(state: State, server: ServerId): boolean {
  const localMonitor = localMonitorOf(state, server);
  return localMonitor !== null && isPresent(state, localMonitor);
}

/** Whether a monitor can promote the server now. A fixed master's successor also needs a monitor that can vote. */
export function canPromote(state: State, server: ServerId): boolean {
  if (soleVoterOf(state) === undefined) return isAttended(state, server);
  return usableVoters(state).some((voter) => voter === localMonitorOf(state, server));
}

/** Whether the peer is linked and was heard recently. */
export function isLive(state: State, peer: Peer): boolean {
  return (
    peer.isLinked && peer.heardAtMs !== null && !isDue(state, 'presence', peer.heardAtMs + livenessMs(state, peer))
  );
}

/** The latest heartbeat of another monitor, if that is present. */
export function heartbeatOf(state: State, monitor: MonitorId | null): Heartbeat | null {
  const peer = monitor === null ? undefined : state.peers.get(monitor);
  return peer !== undefined && isLive(state, peer) ? peer.heartbeat : null;
}

/** Whether the peer has just reconnected. It may still be waiting for an earlier probe, so its views may be stale. */
export function isNewlyLinked({ now, config, peers }: State, peer: MonitorId): boolean {
  const { isLinked = false, linkChangedAtMs = null } = peers.get(peer) ?? {};
  return isLinked && now - (linkChangedAtMs ?? now) < config.downAfterMs;
}

export function hasNewLink(state: State): boolean {
  return [...state.peers.keys()].some((peer) => isNewlyLinked(state, peer));
}

/** How long a peer counts as present after a heartbeat. Its interval may be longer than this monitor's. */
export function livenessMs({ periods }: State, { heartbeat }: Peer): number {
  return Math.max(periods.livenessMs, 3 * Math.min(MAX_HEARTBEAT_INTERVAL_MS, heartbeat?.everyMs ?? 0));
}

/** Caps the interval that a peer advertises. */
const MAX_HEARTBEAT_INTERVAL_MS = 2000;

/** This monitor and every voter that is present, in the order of the voters. */
export function liveVoters(state: State): readonly MonitorId[] {
  return votersOf(state).filter((voter) => isPresent(state, voter));
}

/** Whether another voter that is present reports that it hears the monitor. */
export function isHeardByOthers(state: State, monitor: MonitorId): boolean {
  return liveVoters(state).some((voter) => {
    const peer = state.peers.get(voter);
    const echo = peer?.heartbeat?.echoes.find((each) => each.monitor === monitor);
    return peer !== undefined && echo !== undefined && echo.heldMs < livenessMs(state, peer);
  });
}

/** Whether this monitor, or one that it hears, hears the monitor. */
export function isHeard(state: State, monitor: MonitorId | null): boolean {
  return monitor !== null && (isPresent(state, monitor) || isHeardByOthers(state, monitor));
}

/** When the monitor's next heartbeat is or was due, or when its process exited. */
export function missedAtMs(state: State, monitor: MonitorId): number {
  const { heardAtMs = null, missedAtMs: endedAtMs = null, heartbeat = null } = state.peers.get(monitor) ?? {};
  if (heardAtMs === null) return endedAtMs ?? state.startedAtMs;
  return heardAtMs + Math.max(state.periods.heartbeatMs, Math.min(MAX_HEARTBEAT_INTERVAL_MS, heartbeat?.everyMs ?? 0));
}

/** Whether the monitor is this one, or is heard now. */
export function isPresent(state: State, monitor: MonitorId): boolean {
  if (monitor === state.config.self) return true;
  const peer = state.peers.get(monitor);
  return peer !== undefined && isLive(state, peer);
}

/** Voters that are present and able to vote, this monitor included. */
export function usableVoters(state: State): readonly MonitorId[] {
  return liveVoters(state).filter((voter) => mutedReason(state, voter) === null);
}

/** Why the monitor cannot vote, or null. */
export function mutedReason(state: State, monitor: MonitorId): MuteCause | null {
  if (monitor !== state.config.self) return state.peers.get(monitor)?.heartbeat?.muted ?? null;
  return whyCannotPromise(state) ?? (isMember(state, monitor) ? null : { kind: 'notMember' });
}

/** Why this monitor could not keep a promise, or null. Also applies to a monitor that is joining. */
export function whyCannotPromise(state: State): MuteCause | null {
  const isStuck = state.writing !== null && state.now - state.pace.writingSinceMs >= STUCK_MS;
  return whyMuted(state) ?? (isStuck ? { kind: 'diskStuck' } : null);
}

/** A disk write counts as stuck after this long. */
const STUCK_MS = 10_000;

/**
 * Whether this monitor has just started and some voter has not been heard from or has a later group state. That voter
 * may have reset the cluster without this host. The wait is harmless: a fenced master counts as down only after twice
 * `downAfterMs`.
 */
export function isAwaitingVoters(state: State): boolean {
  const { config, now, startedAtMs, peers } = state;
  // For a fixed master that was replaced while its host was off, this wait is the only protection.
  const maxMs = soleVoterOf(state) === undefined ? AWAIT_VOTERS_MS : Number.POSITIVE_INFINITY;
  if (now - startedAtMs >= Math.min(maxMs, 1.5 * config.downAfterMs)) return false;
  return votersOf(state).some((voter) => {
    const beat = peers.get(voter)?.heartbeat ?? null;
    return voter !== config.self && (beat === null || compareGroupStates(beat.version, state.record.groupState) > 0);
  });
}

/** Twice the reconnect interval. */
const AWAIT_VOTERS_MS = 2000;

/** Whether enough voters are present to decide anything. */
export function hasQuorum(state: State): boolean {
  return isEnough(state, (voter) => isPresent(state, voter) && mutedReason(state, voter) === null);
}

/** Whether this monitor may lead: it can vote, and so can enough others. */
export function canLead(state: State): boolean {
  return mutedReason(state, state.config.self) === null && hasQuorum(state);
}

/** One count per electorate: two during joint consensus. */
export function voterCounts(state: State): readonly VoterCount[] {
  const present = liveVoters(state);
  const usable = usableVoters(state);
  return electorates(state).map((voters) => ({
    voters: voters.length,
    needed: neededOf(state, voters),
    usable: usable.filter((voter) => voters.includes(voter)).length,
    missing: voters.filter((voter) => !present.includes(voter)),
    ...(soleVoterOf(state) !== undefined && { isFixedMaster: true }),
  }));
}

/** By the group state or by the settings, which differ for a moment after either has changed. */
export function isMasterFixed(state: State): boolean {
  return soleVoterOf(state) !== undefined || wantedSoleVoter(state) !== undefined;
}

/** The sole voter that the settings call for under the current master, if any. */
export function wantedSoleVoter(state: State): MonitorId | undefined {
  const { voters, next } = state.record.groupState ?? {};
  const isFixed = state.config.hasFixedMaster === true && voters?.length === 2 && next === null;
  return isFixed ? (masterMonitor(state) ?? undefined) : undefined;
}

/**
 * The amendment that brings the sole voter in line with the settings, or null. Only the master's local monitor makes it,
 * and only while the other can vote: the group needs both until it is complete.
 */
export function soleVoterStep(state: State): Amendments | null {
  const [{ groupState }, soleVoter] = [state.record, wantedSoleVoter(state)];
  if (groupState === null || groupState.soleVoter === soleVoter || !isAtRest(groupState)) return null;
  if (masterMonitor(state) !== state.config.self || usableVoters(state).length < 2) return null;
  return { proposed: { soleVoter: undefined }, ...(soleVoter !== undefined && { decided: { soleVoter } }) };
}
