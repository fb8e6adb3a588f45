// Which members are able to vote or to act on a server, and who decides alone for a fixed master.

import { isAtRest } from '../model/group-state.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import { majorityOf, type VoterCount } from '../model/quorum.js';
import type { MuteCause } from '../model/request.js';
import {
  configuredQuorum,
  decidingVoters,
  electorates,
  isEnough,
  isMember,
  localMonitorOf,
  neededOf,
  serversOf,
  soleVoterOf,
  votersOf,
  whyMuted,
} from '../kernel/index.js';
import type { Amendments } from '../state/leadership.js';
import { healthOf, type State } from '../state/state.js';
import { isOutdated, isPresent, isRefusing, liveVoters } from './presence.js';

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
export function isAttended(state: State, server: ServerId | null): boolean {
  const localMonitor = server && localMonitorOf(state, server);
  return localMonitor !== null && isPresent(state, localMonitor);
}

/** Whether a monitor can promote the server now. A fixed master's successor also needs a monitor that can vote. */
export function canPromote(state: State, server: ServerId): boolean {
  if (soleVoterOf(state) === undefined) return isAttended(state, server);
  return usableVoters(state).some((voter) => voter === localMonitorOf(state, server));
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
  if (serversOf(state).some((server) => mayBeRivalMaster(state, server))) return true;
  if (now - startedAtMs >= Math.min(maxMs, 1.5 * config.downAfterMs)) return false;
  const others = votersOf(state).filter((voter) => voter !== config.self);
  return others.some((voter) => !peers.get(voter)?.heartbeat) || isOutdated(state, others);
}

/**
 * A monitor that has refused this one since its start is not dead, and may lead the cluster that a reset has left. Only
 * its server can show otherwise.
 */
function mayBeRivalMaster(state: State, server: ServerId): boolean {
  const monitor = localMonitorOf(state, server);
  if (monitor === null || !isRefusing(state, monitor) || state.peers.get(monitor)?.linkChangedAtMs !== null)
    return false;
  const { report, isDown } = healthOf(state, server);
  return isDown || report === null || (report.role === 'master' && report.isFenced !== true);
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
