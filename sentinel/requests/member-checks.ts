// Validates requests to add or remove members.

import { healthOf } from '../state/servers.js';
import { neededOf, serversOf, currentVoters, localMonitorOf } from '../kernel/index.js';
import { fewAcknowledgers } from '../leader/data-quorum.js';
import { hostOf, type MonitorId, type ServerId } from '../model/ids.js';
import { isLive, usableVoters, isMasterFixed } from '../members/members.js';
import { afterChange, isAbout, isSameMembership, membershipOf, type MemberChange } from '../members/membership.js';
import type { Outcome } from '../model/outcome.js';
import type { Change } from '../model/request.js';
import type { State } from '../state/state.js';
import { masterDown } from '../successor/force.js';
import { isReachable } from '../successor/successor.js';
import { MAX_MEMBERS, compareGroupStates } from '../model/group-state.js';

type Add = Extract<Change, { kind: 'add' }>;

/** Why the request is invalid, or null. */
export function invalidMemberChange(state: State, change: MemberChange): Outcome | null {
  const { voters, order, former } = membershipOf(state);
  const { monitor, server } = change;
  if (change.kind === 'add') return whyDuplicateHost(state, change);
  const isKnown = (monitor !== null && voters.includes(monitor)) || (server !== null && order.includes(server));
  if (isKnown || former.some((each) => isAbout(each, change))) return null;
  const member = server ?? monitor;
  return member === null ? { kind: 'noHostNamed' } : { kind: 'memberUnknown', member, members: [...order, ...voters] };
}

/** The outcome if the group already has the requested members, or null. */
export function noopMemberChange(state: State, change: MemberChange): Outcome | null {
  const { groupState } = state.record;
  const member = change.server ?? change.monitor;
  if (groupState === null || groupState.next !== null || member === null) return null;
  const isSettled = isSameMembership(membershipOf(state), afterChange(state, change));
  return isSettled ? { kind: 'memberSettled', change: change.kind, member } : null;
}

/** Why the membership change is currently impossible, or null. */
export function impossibleMemberChange(state: State, change: MemberChange): Outcome | null {
  const { groupState } = state.record;
  if (groupState === null) return { kind: 'noMaster' };
  const { master } = groupState;
  if (master !== undefined && (state.isOdown || healthOf(state, master).isDown)) return masterDown(state, master);
  if (change.kind === 'remove' && change.server === master) {
    return { kind: 'memberIsMaster', master, others: serversOf(state).filter((server) => server !== master) };
  }
  const unready = change.kind === 'add' ? whyNotReady(state, change) : null;
  return (
    fixedVoters(state, change) ??
    unready ??
    crowd(state, change) ??
    unkept(state, change) ??
    fewReplicas(state, change) ??
    fewAcknowledgers(state, afterChange(state, change).order) ??
    lostMajority(state, change)
  );
}

/**
 * A host may run only one monitor and one server per group. Otherwise its servers have no local monitor to fence them.
 */
function whyDuplicateHost(state: State, { monitor, server }: Add): Outcome | null {
  const { voters, order } = membershipOf(state);
  const beside = [...besides(voters, monitor), ...besides(order, server)];
  const [other] = beside;
  if (monitor === null && server === null) return { kind: 'noHostNamed' };
  return other === undefined ? null : { kind: 'duplicateHost', other };
}

function besides<T extends MonitorId | ServerId>(known: readonly T[], id: T | null): readonly T[] {
  return id === null ? [] : known.filter((other) => other !== id && hostOf(other) === hostOf(id));
}

function whyNotReady(state: State, { monitor, server }: Add): Outcome | null {
  const isNewVoter = monitor !== null && !currentVoters(state).includes(monitor);
  const isNewServer = server !== null && !serversOf(state).includes(server);
  return (
    (isNewVoter ? whyMonitorUnready(state, monitor) : null) ?? (isNewServer ? whyServerUnready(state, server) : null)
  );
}

function whyMonitorUnready(state: State, monitor: MonitorId): Outcome | null {
  const peer = state.peers.get(monitor);
  const beat = peer?.heartbeat ?? null;
  if (peer === undefined || !isLive(state, peer) || beat === null) {
    return { kind: 'newMonitorSilent', monitor, by: state.config.self };
  }
  if (beat.muted !== null) return { kind: 'newMonitorMuted', monitor, cause: beat.muted };
  return compareGroupStates(state.record.groupState, beat.version) === 0
    ? null
    : { kind: 'newMonitorForeign', monitor };
}

function whyServerUnready(state: State, server: ServerId): Outcome | null {
  const { report, fault } = healthOf(state, server);
  if (fault !== null) return { kind: 'newServerFaulty', server, detail: fault.detail };
  if (!isReachable(state, server) || report === null) return { kind: 'newServerSilent', server };
  if (report.role === 'replica' || report.replicas.length === 0) return null;
  return { kind: 'newServerFollowed', server, replicas: report.replicas.slice(0, MAX_MEMBERS) };
}

/** A majority of three voters could do without the one that has decided alone. */
function fixedVoters(state: State, change: MemberChange): Outcome | null {
  return isMasterFixed(state) && afterChange(state, change).voters.length > 2 ? { kind: 'masterFixed' } : null;
}

function crowd(state: State, change: MemberChange): Outcome | null {
  const { voters, order } = afterChange(state, change);
  const isTooLarge = Math.max(voters.length, order.length) > MAX_MEMBERS;
  return isTooLarge ? { kind: 'groupTooLarge', max: MAX_MEMBERS } : null;
}

/** The master needs a local monitor for its lease. If the engine can only be controlled locally, every server needs one. */
function unkept(state: State, change: MemberChange): Outcome | null {
  const { voters, order } = afterChange(state, change);
  const kept = order.filter((each) => state.config.actsFrom === 'own-host' || isKeptMaster(state, each));
  const server = kept.find((each) => !voters.some((voter) => hostOf(voter) === hostOf(each)));
  return server === undefined ? null : { kind: 'serverUnmonitored', server };
}

function isKeptMaster(state: State, server: ServerId): boolean {
  return server === state.record.groupState?.master && localMonitorOf(state, server) !== null;
}

/**
 * A master that requires more replicas than are left would refuse writes forever. If the number is not configured, it
 * adapts to the members.
 */
function fewReplicas(state: State, change: MemberChange): Outcome | null {
  const { minHealthyReplicas } = state.config;
  const left = afterChange(state, change).order.length - 1;
  if (change.kind === 'add' || minHealthyReplicas === null || left >= minHealthyReplicas) return null;
  return { kind: 'tooFewReplicas', min: minHealthyReplicas, left };
}

/** The group needs a quorum before, during and after the change. */
function lostMajority(state: State, change: MemberChange): Outcome | null {
  const { voters } = afterChange(state, change);
  const { quorum } = state.config;
  if (quorum !== null && quorum > voters.length) return { kind: 'quorumTooHigh', quorum, left: voters.length };
  const usable = usableVoters(state);
  const present = voters.filter((voter) => usable.includes(voter) || voter === change.monitor);
  const needed = neededOf(state, voters);
  if (present.length >= needed) return null;
  const missing = voters.filter((voter) => !present.includes(voter));
  return { kind: 'votersAbsent', count: { voters: voters.length, needed, usable: present.length, missing } };
}
