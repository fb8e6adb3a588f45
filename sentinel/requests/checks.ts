// Decides whether an operator's request is valid, already satisfied, or possible now.

import { isNeverPromoted } from '../model/config.js';
import { compareGroupStates, isSameOrder, MAX_MEMBERS, type Membership, type Pause } from '../model/group-state.js';
import { hostOf, type MonitorId, type ServerId } from '../model/ids.js';
import type { Change, Outcome } from '../model/request.js';
import { currentVoters, isMember, localMaster, neededOf, serversOf, votersOf } from '../kernel/index.js';
import { isUnusable } from '../state/health.js';
import { healthOf, isUnderway, masterHealth, stableMaster, type State } from '../state/state.js';
import { isDataReplaced, unchangedPause } from '../maintenance/restrictions.js';
import { hasQuorum, isMasterFixed, masterMonitor, mutedReason, usableVoters, voterCounts } from '../members/members.js';
import { afterChange, isAbout, isSameMembership, membershipOf, type MemberChange } from '../members/membership.js';
import { isPresent } from '../members/presence.js';
import { isUnstoppable } from '../lease/disarm.js';
import { isReachable } from '../detection/verdict.js';
import { fewAcknowledgers } from '../synchronous/acknowledgements.js';
import { masterDown, masterNotStopped, noReplica, whyNotForcible } from '../successor/force.js';
import { isRefusing } from '../successor/selection.js';
import { hasNoSuccessor, successors, whyUnfit } from '../successor/successor.js';
import { conflictOf, mayStore } from '../leader/underway.js';

/** Why the request cannot even wait, or null. `from` is the forwarding peer, or null for a local request. */
export function whyInvalid(state: State, change: Change, from: MonitorId | null): Outcome | null {
  // No other monitor could store the value of the local master.
  const sender = change.kind === 'store' && localMaster(state) !== null ? state.config.self : from;
  return absence(state) ?? mistake(state, change) ?? whyNoQuorum(state, sender);
}

/** The refusal on a monitor that is not a member: the members ignore its messages. */
export function absence(state: State): Outcome | null {
  const { self, group } = state.config;
  if (isMember(state, self)) return null;
  return { kind: 'notMember', monitor: self, group, voters: votersOf(state) };
}

/** Why the request is invalid, or null. */
function mistake(state: State, change: Change): Outcome | null {
  if (change.kind === 'add' || change.kind === 'remove') return invalidMemberChange(state, change);
  if (change.kind === 'store') return mayStore(state) ? null : { kind: 'failoverUnderway' };
  const known = serversOf(state);
  const server =
    change.kind === 'restore' ? change.restore?.server : change.kind === 'force' ? change.server : undefined;
  if (server !== undefined && !known.includes(server)) return { kind: 'serverUnknown', server, servers: known };
  if (change.kind !== 'order') return null;
  const doubled = change.order.find((server, index) => change.order.indexOf(server) !== index);
  if (doubled !== undefined) return { kind: 'duplicateServer', server: doubled };
  const unknown = change.order.find((server) => !known.includes(server));
  if (unknown !== undefined) return { kind: 'serverUnknown', server: unknown, servers: known };
  const missing = known.filter((server) => !change.order.includes(server));
  return missing.length === 0 ? null : { kind: 'serversMissing', servers: missing };
}

/**
 * Why this monitor cannot lead, or null. A local request (`from` is null) needs only a quorum, because a muted monitor
 * forwards it.
 */
export function whyNoQuorum(state: State, from: MonitorId | null): Outcome | null {
  const { self } = state.config;
  const muted = mutedReason(state, self);
  if (from !== null && muted !== null) return { kind: 'monitorMuted', monitor: self, cause: muted };
  return hasQuorum(state) ? null : { kind: 'noQuorum', counts: voterCounts(state) };
}

/** The outcome if the request is already satisfied, or null. */
export function settled(state: State, change: Change): Outcome | null {
  if (change.kind === 'add' || change.kind === 'remove') return noopMemberChange(state, change);
  if (change.kind === 'pause') return unchangedPause(state, change);
  // A master that is down keeps its place in the group state, but the request is not fulfilled.
  const master = stableMaster(state);
  if (master === null || healthOf(state, master).isDown) return null;
  if (change.kind === 'force' && change.server === master && !isDataReplaced(state))
    return { kind: 'masterSettled', master };
  if (change.kind !== 'order' || !isSameOrder(change.order, serversOf(state)) || master !== change.order[0])
    return null;
  return { kind: 'orderSet', order: change.order, master, isNew: false };
}

/** The other change that is in progress, or null. A forced promotion replaces one that may never end. */
export function busy(state: State, change: Change): Outcome | null {
  const { leadership, record } = state;
  // The table suggests a command as soon as no successor is known, which is before the last report has arrived.
  if (leadership.state === 'looking' && (leadership.hasReportedNoSuccessor || hasNoSuccessor(state))) return null;
  if (leadership.state === 'fencing' && change.kind === 'force') return null;
  if (leadership.state === 'idle' || leadership.state === 'leading') {
    const { phase = 'stable', next = null } = record.groupState ?? {};
    return (phase === 'stable' && next === null) || change.kind === 'force' ? null : { kind: 'changeEnding' };
  }
  const running = [...state.requests.values()].find(isUnderway);
  return running === undefined ? { kind: 'failoverUnderway' } : { kind: 'otherRequest', change: running.change };
}

/** Whether the master or the members are about to change. No request waits for that, because it would be outdated. */
export function isGroupChanging({ leadership, record, isOdown }: State): boolean {
  const isReplacing = 'task' in leadership && leadership.task.kind !== 'update';
  return isOdown || isReplacing || (record.groupState?.target ?? record.groupState?.next ?? null) !== null;
}

/** Why the requested change is impossible now; null if it is possible. */
export function impossible(state: State, change: Change): Outcome | null {
  const conflict = conflictOf(state, change);
  if (conflict !== null || change.kind === 'reset' || change.kind === 'store') return conflict;
  if (change.kind === 'order') return impossibleOrder(state, change.order);
  if (change.kind === 'add' || change.kind === 'remove') return impossibleMemberChange(state, change);
  const master = state.record.groupState?.master;
  if (master === undefined) return { kind: 'noMaster' };
  if (change.kind === 'restore') return null;
  if (change.kind === 'pause') return impossiblePause(state, master, change.pause);
  if (change.kind === 'force') return impossibleForce(state, master, change.server);
  if (change.isPlanned === true && state.isOdown) return masterDown(state, master);
  if (!state.isOdown && healthOf(state, master).isDown) return { kind: 'masterSuspect', master };
  if (state.isOdown && isUnstoppable(state)) return masterNotStopped(state, master);
  const fit = successors(state, { ...change, takesFailed: true });
  if (fit.length > 0) return state.isOdown ? null : writeLoss(state, master, fit);
  return serversOf(state).length === 1 ? { kind: 'onlyServer', server: master } : noReplica(state);
}

/** Force overrides the eligibility rules, but never those that stop the old master from accepting writes. */
function impossibleForce(state: State, master: ServerId, server: ServerId): Outcome | null {
  const phase = state.record.groupState?.phase;
  if (!state.isOdown && phase !== 'promoting') {
    if (phase === 'switchover') return { kind: 'changeEnding' };
    const isSuspect = healthOf(state, master).isDown || isDataReplaced(state);
    return isSuspect ? { kind: 'masterSuspect', master } : { kind: 'masterUp', master, server };
  }
  const unfit = whyNotForcible(state, server);
  return unfit === null ? null : { kind: 'serverUnfit', server, unfit };
}

/** A pause is recorded under the current master, so a lost one must be replaced first. Resuming triggers that failover. */
function impossiblePause(state: State, master: ServerId, pause: Pause | null): Outcome | null {
  if (!state.isOdown) return null;
  if (pause !== null || isMasterFixed(state) || isUnstoppable(state)) return masterDown(state, master);
  return successors(state).length > 0 ? null : noReplica(state);
}

function impossibleOrder(state: State, [first]: readonly ServerId[]): Outcome | null {
  const master = masterHealth(state);
  if (first === undefined) return { kind: 'serversMissing', servers: [] };
  if (master !== null && state.isOdown && isUnusable(master)) return masterDown(state, master.server);
  if (master?.server !== first && isNeverPromoted(state.config, first))
    return { kind: 'serverUnfit', server: first, unfit: 'never-promote' };
  if (master === null || master.server === first)
    return isReachable(state, first) ? null : { kind: 'serverSilent', server: first };
  if (master.isDown) return masterDown(state, master.server);
  const unfit = whyUnfit(state, first);
  return unfit === null ? writeLoss(state, master.server, [first]) : { kind: 'serverUnfit', server: first, unfit };
}

/** Refuses a switchover that would make the group unwritable. `fit` lists the eligible servers, best first. */
function writeLoss(state: State, master: ServerId, fit: readonly ServerId[]): Outcome | null {
  const servers = fit.flatMap((server) => {
    const health = healthOf(state, server);
    const cause = health.report?.refusal ?? null;
    return isRefusing(health) && cause !== null ? [{ server, cause }] : [];
  });
  // If the master refuses writes too, nothing is lost by the switchover.
  const isLoss = servers[0]?.server === fit[0] && !isRefusing(healthOf(state, master));
  return isLoss ? { kind: 'writesWouldEnd', servers } : null;
}

type Add = Extract<Change, { kind: 'add' }>;

/** Why the request is invalid, or null. */
function invalidMemberChange(state: State, change: MemberChange): Outcome | null {
  const { voters, order, former } = membershipOf(state);
  const { monitor, server } = change;
  if (change.kind === 'add') return whyDuplicateHost(state, change);
  const isKnown = (monitor !== null && voters.includes(monitor)) || (server !== null && order.includes(server));
  if (isKnown || former.some((each) => isAbout(each, change))) return null;
  const member = server ?? monitor;
  return member === null ? { kind: 'noHostNamed' } : { kind: 'memberUnknown', member, members: [...order, ...voters] };
}

/** The outcome if the group already has the requested members, or null. */
function noopMemberChange(state: State, change: MemberChange): Outcome | null {
  const { groupState } = state.record;
  const member = change.server ?? change.monitor;
  if (groupState === null || groupState.next !== null || member === null) return null;
  const isSettled = isSameMembership(membershipOf(state), afterChange(state, change));
  return isSettled ? { kind: 'memberSettled', change: change.kind, member } : null;
}

/** Why the membership change is currently impossible, or null. */
function impossibleMemberChange(state: State, change: MemberChange): Outcome | null {
  const { groupState } = state.record;
  if (groupState === null) return { kind: 'noMaster' };
  const { master } = groupState;
  if (master !== undefined && (state.isOdown || healthOf(state, master).isDown)) return masterDown(state, master);
  if (change.kind === 'remove' && change.server === master) {
    return { kind: 'memberIsMaster', master, others: serversOf(state).filter((server) => server !== master) };
  }
  const after = afterChange(state, change);
  // A majority of three voters could do without the one that has decided alone.
  if (isMasterFixed(state) && after.voters.length > 2) return { kind: 'masterFixed' };
  const unready = change.kind === 'add' ? whyNotReady(state, change) : null;
  if (unready !== null) return unready;
  if (Math.max(after.voters.length, after.order.length) > MAX_MEMBERS)
    return { kind: 'groupTooLarge', max: MAX_MEMBERS };
  const tooFew = change.kind === 'remove' ? whyTooFew(state, after) : null;
  return unkept(state, after) ?? tooFew ?? fewAcknowledgers(state, after.order) ?? lostMajority(state, after, change);
}

/** A host may run only one monitor and one server per group, or its servers would have no local monitor. */
function whyDuplicateHost(state: State, { monitor, server }: Add): Outcome | null {
  const { voters, order } = membershipOf(state);
  const [other] = [...besides(voters, monitor), ...besides(order, server)];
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
  const beat = isPresent(state, monitor) ? (state.peers.get(monitor)?.outsider ?? null) : null;
  if (beat === null) return { kind: 'newMonitorSilent', monitor, by: state.config.self };
  if (beat.muted !== null) return { kind: 'newMonitorMuted', monitor, cause: beat.muted };
  const isForeign = compareGroupStates(state.record.groupState, beat.version) !== 0;
  return isForeign ? { kind: 'newMonitorForeign', monitor } : null;
}

function whyServerUnready(state: State, server: ServerId): Outcome | null {
  const { report, fault } = healthOf(state, server);
  if (fault !== null) return { kind: 'newServerFaulty', server, detail: fault.detail };
  if (!isReachable(state, server) || report === null) return { kind: 'newServerSilent', server };
  if (report.role === 'replica' || report.replicas.length === 0) return null;
  return { kind: 'newServerFollowed', server, replicas: report.replicas.slice(0, MAX_MEMBERS) };
}

/** The master needs a local monitor for its lease. If the engine can only be controlled locally, every server needs one. */
function unkept(state: State, { voters, order }: Membership): Outcome | null {
  const master = masterMonitor(state) && state.record.groupState?.master;
  const kept = order.filter((each) => state.config.actsFrom === 'own-host' || each === master);
  const server = kept.find((each) => !voters.some((voter) => hostOf(voter) === hostOf(each)));
  return server === undefined ? null : { kind: 'serverUnmonitored', server };
}

/** The refusal if these members could never satisfy a configured `minHealthyReplicas` or `quorum`; otherwise null. */
export function whyTooFew({ config }: State, { voters, order }: Membership): Outcome | null {
  const [{ quorum, minHealthyReplicas: min }, left] = [config, order.length - 1];
  if (min !== null && left < min) return { kind: 'tooFewReplicas', min, left };
  return quorum !== null && quorum > voters.length ? { kind: 'quorumTooHigh', quorum, left: voters.length } : null;
}

/** The group needs a quorum before, during and after the change. */
function lostMajority(state: State, { voters }: Membership, { monitor }: MemberChange): Outcome | null {
  const missing = voters.filter((voter) => !usableVoters(state).includes(voter) && voter !== monitor);
  const [needed, usable] = [neededOf(state, voters), voters.length - missing.length];
  return usable >= needed ? null : { kind: 'votersAbsent', count: { voters: voters.length, needed, usable, missing } };
}
