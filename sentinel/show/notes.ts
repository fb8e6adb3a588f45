// Derives the notes below the table from the current state, as data. src/texts/ renders them.

import { healthOf, stableMaster, positionOf } from '../state/servers.js';
import { isMember, localMonitorOf, ownRemoval, serversOf, votersOf, masterFence } from '../kernel/index.js';
import { isImpossible } from '../consensus/epoch-check.js';
import { isRestoredByHand, hasLostData, isMasterStillBest } from '../data/lost-data.js';
import type { MonitorId, Epoch, ServerId } from '../model/ids.js';
import { isUnstoppable } from '../lease/disarm.js';
import { virtualAddressNotes } from '../fencing/virtual-address.js';
import { activityOf, isAtWork } from '../detection/activity.js';
import {
  awaitsSoleCopy,
  currentBackoff,
  isBusyAgain,
  isFailoverAllowed,
  isLossUnconfirmed,
  awaitsOperator,
  type Backoff,
} from '../master/confirmation.js';
import { currentFailure, currentPause, isDrained, pauseNotice } from '../maintenance/pause.js';
import { lostSync, writeStop, type WriteStop } from '../fencing/write-stop.js';
import { maxLengthMs } from '../lease/lease-length.js';
import { hasQuorum, liveVoters, mutedReason, voterCounts } from '../members/members.js';
import { removalOf } from '../members/membership.js';
import { unmanagedReplicasOf } from '../fencing/replica-minimum.js';
import { isOverloaded, isTooLate, loadOf } from '../links/pace.js';
import { viewsOf, sortedViews, type SeenView } from '../detection/verdict.js';
import { peersNeededToRecover, type VoterCount } from '../model/quorum.js';
import { forcedTarget, type Failure, type PauseNotice, type Restore } from '../model/group-state.js';
import { currentRestore } from '../maintenance/restore.js';
import type { State } from '../state/state.js';
import { bestForcible, masterNotStopped } from '../successor/force.js';
import {
  hasLostWrites,
  healthierSuccessor,
  firstCandidates,
  isAnswering,
  isReachable,
  soleMaster,
  hasNoSuccessor,
  successors,
  whyUnfit,
} from '../successor/successor.js';
import type { View, VirtualAddressNote } from '../model/message.js';
import type { Activity, Concern } from '../model/report.js';
import type { Removal } from '../model/event.js';
import type { MasterNotStopped, ReplicaEligibility, MuteCause } from '../model/outcome.js';
import { awaitedServers } from '../data/high-water-mark.js';

export type Note =
  | VirtualAddressNote
  | MasterNotStopped
  /** The master serves, and neither its local monitor nor a watchdog could stop it. */
  | { readonly kind: 'masterUnstoppable'; readonly master: ServerId; readonly hasLocalMonitor: boolean }
  /** The host of this monitor was removed from the group. */
  | ({ readonly kind: 'removed' } & Removal)
  /** This monitor does not belong to the group yet. */
  | { readonly kind: 'notMember'; readonly group: string; readonly monitor: MonitorId }
  /** An operator has paused automatic failovers. `isMasterDown`: nobody replaces it until the pause ends. */
  | ({ readonly kind: 'paused'; readonly isMasterDown: boolean } & PauseNotice)
  | ({ readonly kind: 'restoring' } & Restore)
  /** Somebody has restored a backup on this server, which waits for an operator. */
  | { readonly kind: 'restoredByHand'; readonly server: ServerId }
  | { readonly kind: 'votersChange'; readonly voters: readonly MonitorId[] }
  /** `firstStart`: what a first start needs besides a quorum; null if the group has a group state, or needs no more. */
  | { readonly kind: 'noQuorum'; readonly counts: readonly VoterCount[]; readonly firstStart: FirstStart | null }
  /** `successor`: the replica that will replace the master; null if there is none. */
  | {
      readonly kind: 'writesRefused';
      readonly master: ServerId;
      readonly stop: WriteStop;
      readonly successor: ServerId | null;
    }
  /** The master acknowledges writes although it is missing replicas for synchronous replication. */
  | { readonly kind: 'syncLost'; readonly master: ServerId; readonly linked: number; readonly needed: number }
  /** Unmanaged replicas follow the master. */
  | { readonly kind: 'unmanagedReplicas'; readonly master: ServerId; readonly replicas: readonly ServerId[] }
  /** The shell adds `refusal` if the monitor is running, but its link is refused. */
  | { readonly kind: 'monitorAbsent'; readonly monitor: MonitorId; readonly refusal?: string }
  /** The monitor claims an impossible epoch, so its messages are ignored. */
  | { readonly kind: 'monitorIgnored'; readonly monitor: MonitorId; readonly epoch: Epoch }
  | { readonly kind: 'monitorMuted'; readonly monitor: MonitorId; readonly cause: MuteCause }
  /** The monitor gets too little CPU time. */
  | { readonly kind: 'monitorLate'; readonly monitor: MonitorId; readonly lateMs: number }
  /** The monitor has more work than it can do, and postpones routine steps. */
  | { readonly kind: 'monitorOverloaded'; readonly monitor: MonitorId }
  /** The monitor asks for a longer lease than this one promises. */
  | { readonly kind: 'leaseTooLong'; readonly monitor: MonitorId; readonly requestedMs: number; readonly maxMs: number }
  /** Two monitors hold different group states of the same version. */
  | { readonly kind: 'groupStatesDiffer'; readonly monitors: readonly [MonitorId, MonitorId] }
  /** There is no group state yet, because several servers claim to be master. `servers`: all of the group, in order. */
  | { readonly kind: 'severalMasters'; readonly masters: readonly ServerId[]; readonly servers: readonly ServerId[] }
  /** There is no group state yet, because these servers do not respond. */
  | { readonly kind: 'serversAwaited'; readonly servers: readonly ServerId[] }
  /** There is no group state yet, because no server claims to be master. */
  | { readonly kind: 'noMaster'; readonly servers: readonly ServerId[] }
  /** The servers elect their master themselves. None of them claims to be master, or several do. */
  | { readonly kind: 'mastersElected'; readonly masters: readonly ServerId[] }
  /** With power fencing: nobody has confirmed the fence of `master`, so `target` waits until its host is off. */
  | { readonly kind: 'powerFenceAwaited'; readonly target: ServerId; readonly master: ServerId }
  | { readonly kind: 'promotionUnderway'; readonly target: ServerId | null; readonly master: ServerId }
  /** The master is down, and is replaced if it stays down for `delayMs`. */
  | { readonly kind: 'lossUnconfirmed'; readonly master: ServerId; readonly delayMs: number }
  /** The fixed master is down, and an operator could replace it. */
  | { readonly kind: 'fixedMasterDown'; readonly master: ServerId }
  /** The master has restarted without some of its data, and stays fenced while `awaited` may have more. */
  | {
      readonly kind: 'masterStale';
      readonly master: ServerId;
      readonly awaited: readonly ServerId[];
      /** The best server for a forced promotion; null if only the pause prevents a failover. */
      readonly forceCandidate: ServerId | null;
    }
  /** Recent failovers were ineffective, so the next one is delayed. */
  | ({ readonly kind: 'backoff' } & Backoff)
  /** The preferred master was replaced, and waits for an operator. */
  | ({ readonly kind: 'serverFailed'; readonly master: ServerId } & Failure)
  /** The monitor's host is drained. */
  | { readonly kind: 'hostDrained'; readonly monitor: MonitorId }
  /** The engine has found a problem. */
  | { readonly kind: 'concern'; readonly problem: string }
  /** The engine has found something that affects neither clients nor failover. */
  | { readonly kind: 'notice'; readonly problem: string }
  /**
   * The master runs but does not respond, and is not being replaced. `why`: no replica is eligible, its predecessor was
   * busy too, or only killing it would stop it.
   */
  | {
      readonly kind: 'masterBusy';
      readonly master: ServerId;
      readonly activity: Activity;
      readonly why: 'no-successor' | 'busy-again' | 'needs-kill';
    }
  /** Its local monitor has suspended the server's process, because nothing else could stop its writes. */
  | { readonly kind: 'serverSuspended'; readonly server: ServerId; readonly isReplaced: boolean }
  /** The only server of the group is down. */
  | { readonly kind: 'onlyServerDown'; readonly server: ServerId }
  /** The master is down. `isPromotableWithLoss`: a replica could be promoted if a loss of writes were accepted. */
  | {
      readonly kind: 'noSuccessor';
      readonly master: ServerId;
      readonly replicas: readonly ReplicaEligibility[];
      readonly isPromotableWithLoss: boolean;
      /** The master responds, but as a replica or without its data. */
      readonly isMasterRunning: boolean;
      /** The best server for a forced promotion; null if no server responds. */
      readonly forceCandidate: ServerId | null;
    }
  /** The server cannot be supervised. */
  | { readonly kind: 'serverFaulty'; readonly server: ServerId; readonly detail: string; readonly seenBy: MonitorId }
  /** The monitor failed to save the server's diverged writes. */
  | {
      readonly kind: 'divergedWritesNotSaved';
      readonly server: ServerId;
      readonly monitor: MonitorId;
      readonly reason: string;
    }
  /** The monitor cannot send notifications on this channel. Only the shell notices that, and adds this note. */
  | { readonly kind: 'channelFailing'; readonly channel: string; readonly monitor: MonitorId; readonly reason: string }
  /** Processes of these names run as the same monitor. Only the shell notices that, and adds this note. */
  | { readonly kind: 'duplicateIdentity'; readonly monitor: MonitorId; readonly names: readonly string[] };

/** What a monitor without persistent state needs before it votes. */
export interface FirstStart {
  readonly monitor: MonitorId;
  /** How many other monitors it must have heard. */
  readonly othersNeeded: number;
  /** Whether it hears no other monitor: it may be a new host that nobody has added yet. */
  readonly isAlone: boolean;
}

/** Empty when the group is healthy. */
export function notesOf(state: State): readonly Note[] {
  if (!isMember(state, state.config.self)) return memberNotes(state);
  const restore = currentRestore(state);
  // The advice about servers and writes does not apply.
  if (restore !== null)
    return [
      { kind: 'restoring', ...restore },
      ...quorumNotes(state),
      ...monitorNotes(state),
      ...serverNotes(state, faultNote),
    ];
  return [
    ...memberNotes(state),
    ...serversOf(state).flatMap((server): Note[] =>
      isRestoredByHand(state, server) ? [{ kind: 'restoredByHand', server }] : [],
    ),
    ...pauseNotes(state),
    ...waitingNotes(state),
    ...quorumNotes(state),
    ...writeNotes(state),
    ...syncNotes(state),
    ...unmanagedReplicaNotes(state),
    ...monitorNotes(state),
    ...disputeNotes(state),
    ...startNotes(state),
    ...(unstoppableNotes(state) ?? busyNotes(state) ?? failoverNotes(state)),
    ...suspensionNotes(state),
    ...serverNotes(state, faultNote),
    ...concernNotes(serversOf(state).flatMap((server) => viewsOf(state, server).map(({ view }) => view))),
    ...serverNotes(state, divergenceNote),
    ...allAddressNotes(state),
  ];
}

/** Notes for a host that does not belong to the group, and for the time while the members change. */
function memberNotes(state: State): readonly Note[] {
  const { self, group } = state.config;
  const removal = ownRemoval(state);
  if (removal !== null) return [{ kind: 'removed', ...removalOf(state, removal) }];
  if (!isMember(state, self)) return [{ kind: 'notMember', group, monitor: self }];
  const next = state.record.groupState?.next ?? null;
  return next === null ? [] : [{ kind: 'votersChange', voters: next.voters }];
}

function pauseNotes(state: State): readonly Note[] {
  const pause = pauseNotice(state);
  const master = state.record.groupState?.master;
  if (pause === null || master === undefined) return [];
  return [{ kind: 'paused', ...pause, isMasterDown: state.isOdown && !isAtWork(activityOf(state, master)) }];
}

/** Notes about drained hosts, manual rejoin, a fixed master, backoff and the confirmation delay. */
function waitingNotes(state: State): readonly Note[] {
  const drained = votersOf(state).filter((voter) => isDrained(state, voter));
  const notes = drained.toSorted().map((monitor): Note => ({ kind: 'hostDrained', monitor }));
  const [master, failure] = [state.record.groupState?.master, currentFailure(state)];
  if (master === undefined) return notes;
  if (failure !== null) notes.push({ kind: 'serverFailed', ...failure, master });
  notes.push(...staleMasterNotes(state, master));
  if (awaitsOperator(state))
    return state.isOdown && successors(state).length > 0 ? [...notes, { kind: 'fixedMasterDown', master }] : notes;
  const backoff = currentBackoff(state);
  if (backoff !== null) notes.push({ kind: 'backoff', ...backoff });
  const delayMs = state.config.confirmDelayMs ?? 0;
  return !isLossUnconfirmed(state) ? notes : [...notes, { kind: 'lossUnconfirmed', master, delayMs }];
}

/** Empty while a failover is about to replace the master. */
function staleMasterNotes(state: State, master: ServerId): readonly Note[] {
  const health = healthOf(state, master);
  if (!state.isOdown || !isAnswering(state, master) || !hasLostData(state, health)) return [];
  const isReplaceable = successors(state).length > 0 && !isMasterStillBest(state);
  const awaited = awaitedServers(state, health);
  if (awaited.length === 0 || (isReplaceable && currentPause(state) === null)) return [];
  return [{ kind: 'masterStale', master, awaited, forceCandidate: isReplaceable ? null : bestForcible(state) }];
}

function quorumNotes(state: State): readonly Note[] {
  return hasQuorum(state) ? [] : [{ kind: 'noQuorum', counts: voterCounts(state), firstStart: firstStartOf(state) }];
}

/** Before the first group state no monitor has persistent state, so more of them must be present than later. */
function firstStartOf(state: State): FirstStart | null {
  if (state.record.groupState !== null) return null;
  return {
    monitor: state.config.self,
    othersNeeded: peersNeededToRecover(votersOf(state).length),
    isAlone: liveVoters(state).length <= 1,
  };
}

/** Why nobody can write to a master that responds; empty if only the quorum is missing. */
function writeNotes(state: State): readonly Note[] {
  const stop = writeStop(state);
  const master = state.record.groupState?.master;
  if (stop === null || master === undefined || (stop.cause === 'no-lease' && !hasQuorum(state))) return [];
  return [{ kind: 'writesRefused', master, stop, successor: healthierSuccessor(state) }];
}

function syncNotes(state: State): readonly Note[] {
  const master = state.record.groupState?.master;
  const lost = master === undefined ? null : lostSync(state, master);
  return master === undefined || lost === null
    ? []
    : [{ kind: 'syncLost', master, linked: lost.linked, needed: lost.needed }];
}

function unmanagedReplicaNotes(state: State): readonly Note[] {
  const [master, replicas] = [state.record.groupState?.master, unmanagedReplicasOf(state)];
  const isKnown = master !== undefined && isReachable(state, master);
  return isKnown && replicas.length > 0 ? [{ kind: 'unmanagedReplicas', master, replicas }] : [];
}

function monitorNotes(state: State): readonly Note[] {
  const present = liveVoters(state);
  const absent = votersOf(state).filter((voter) => !present.includes(voter));
  const notes: Note[] = hasQuorum(state) ? absent.map((monitor) => absenceOf(state, monitor)) : [];
  for (const monitor of present) {
    const cause = mutedReason(state, monitor);
    if (cause !== null) notes.push({ kind: 'monitorMuted', monitor, cause });
    const heartbeat = state.peers.get(monitor)?.heartbeat;
    const load = loadOf(state, monitor);
    if (isTooLate(state, load.lateMs)) notes.push({ kind: 'monitorLate', monitor, lateMs: load.lateMs });
    if (isOverloaded(load)) notes.push({ kind: 'monitorOverloaded', monitor });
    const requestedMs = heartbeat?.lease?.lengthMs ?? 0;
    const maxMs = maxLengthMs(state.config);
    if (requestedMs > maxMs) notes.push({ kind: 'leaseTooLong', monitor, requestedMs, maxMs });
  }
  return notes;
}

function absenceOf(state: State, monitor: MonitorId): Note {
  const epoch = state.peers.get(monitor)?.claimed ?? null;
  return epoch !== null && isImpossible(state, epoch)
    ? { kind: 'monitorIgnored', monitor, epoch }
    : { kind: 'monitorAbsent', monitor };
}

const DISPUTE_MS = 10_000;

/**
 * Two monitors hold different group states of one version: a state file was replaced by an older one, or by the file of
 * another group.
 */
function disputeNotes({ disputed, now, config }: State): readonly Note[] {
  if (disputed === null || now - disputed.atMs > DISPUTE_MS) return [];
  return [{ kind: 'groupStatesDiffer', monitors: [config.self, disputed.by] }];
}

/** Why there is no first group state yet. Empty without a quorum: then the missing quorum is the reason. */
function startNotes(state: State): readonly Note[] {
  if (state.record.groupState !== null || !hasQuorum(state)) return [];
  const servers = state.config.picksFirstMaster === true ? firstCandidates(state) : serversOf(state);
  const masters = servers.filter(
    (server) => isReachable(state, server) && healthOf(state, server).report?.role === 'master',
  );
  if (masters.length > 1) return [{ kind: 'severalMasters', masters, servers }];
  if (soleMaster(state) !== null) return [];
  const silent = servers.filter((server) => !isReachable(state, server));
  if (silent.length > 0) return [{ kind: 'serversAwaited', servers: silent }];
  return masters.length === 1 ? [] : [{ kind: 'noMaster', servers }];
}

/** Null unless a failover would have to be forced. */
function unstoppableNotes(state: State): readonly Note[] | null {
  const { groupState } = state.record;
  if (groupState?.master === undefined || forcedTarget(groupState) !== null || !isUnstoppable(state)) return null;
  const { master, phase, order } = groupState;
  if (order.length === 1 || !hasQuorum(state)) return null;
  if (state.isOdown || phase === 'promoting') return [masterNotStopped(state, master)];
  return [{ kind: 'masterUnstoppable', master, hasLocalMonitor: localMonitorOf(state, master) !== null }];
}

/** Null unless the master is waited for. The advice for a dead master, to restart it, would then destroy data. */
function busyNotes(state: State): readonly Note[] | null {
  const master = stableMaster(state);
  if (master === null || !state.isOdown) return null;
  const activity = activityOf(state, master);
  if (activity === null || activity === 'suspended' || activity === 'killed') return null;
  const note = { kind: 'masterBusy', master, activity } as const;
  if (successors(state).length === 0 || awaitsSoleCopy(state))
    return isAtWork(activity) ? [{ ...note, why: 'no-successor' }] : null;
  if (isBusyAgain(state)) return [{ ...note, why: 'busy-again' }];
  const isLeased = state.promises.given?.isRenewed === true;
  return isLeased && isFailoverAllowed(state) ? [{ ...note, why: 'needs-kill' }] : null;
}

function suspensionNotes(state: State): readonly Note[] {
  return serversOf(state)
    .filter((server) => activityOf(state, server) === 'suspended')
    .map((server) => ({ kind: 'serverSuspended', server, isReplaced: server !== state.record.groupState?.master }));
}

function failoverNotes(state: State): readonly Note[] {
  const { groupState } = state.record;
  if (groupState?.master === undefined) return [];
  const { target, master, order } = groupState;
  if (groupState.phase === 'promoting') {
    const isUnfenced =
      state.config.hasPowerFence === true && forcedTarget(groupState) === null && masterFence(state) === null;
    if (isUnfenced && target !== null) return [{ kind: 'powerFenceAwaited', target, master }];
    const isEmptied = target !== null && hasLostWrites(state, target, positionOf(state, target));
    if (!isEmptied || successors(state).length > 0) return [{ kind: 'promotionUnderway', target, master }];
  }
  if (!hasQuorum(state) || !hasNoSuccessor(state)) return [];
  if (order.length === 1) return [{ kind: 'onlyServerDown', server: master }];
  const judged = order.map((server) => ({ server, unfit: whyUnfit(state, server) }));
  const replicas = judged.filter(({ server }) => server !== master);
  const isPromotableWithLoss = judged.some(({ unfit }) => unfit === 'too-far-behind' || unfit === 'unconfirmed');
  const isMasterRunning = isAnswering(state, master);
  const forceCandidate = bestForcible(state);
  return [{ kind: 'noSuccessor', master, replicas, isPromotableWithLoss, isMasterRunning, forceCandidate }];
}

/** One note for each server, from the first monitor by name whose view gives one. */
function serverNotes(state: State, noteOf: (seen: SeenView) => Note | null): readonly Note[] {
  return serversOf(state).flatMap((server) =>
    sortedViews(state, server)
      .flatMap((seen) => noteOf(seen) ?? [])
      .slice(0, 1),
  );
}

export function faultNote({ monitor, view: { server, faultDetail } }: SeenView): Note | null {
  return faultDetail === null ? null : { kind: 'serverFaulty', server, detail: faultDetail, seenBy: monitor };
}

/** Why a server that came back is not a replica yet. */
function divergenceNote({ monitor, view: { server, divergence } }: SeenView): Note | null {
  return divergence?.kind === 'failed'
    ? { kind: 'divergedWritesNotSaved', server, monitor, reason: divergence.reason }
    : null;
}

/** The virtual address notes of every present monitor, in voter order. */
function allAddressNotes(state: State): readonly Note[] {
  const { self } = state.config;
  return liveVoters(state).flatMap((voter) =>
    voter === self ? virtualAddressNotes(state) : (state.peers.get(voter)?.heartbeat?.virtualAddressNotes ?? []),
  );
}

/** The concerns of a server, if the monitor still gets reports from it. Those of a loading server are its last process's. */
export function concernsIn({ concerns = [], isDown, evidence, fault }: View): readonly Concern[] {
  const isOnlyFenced = evidence === 'fenced' || evidence === 'unfence-failed';
  return (isDown && !isOnlyFenced) || evidence === 'loading' || fault !== null ? [] : concerns;
}

/** One note for each problem, however many servers and monitors report it. */
export function concernNotes(views: readonly View[]): readonly Note[] {
  const concerns = views.flatMap(concernsIn);
  return (['concern', 'notice'] as const).flatMap((kind) => {
    const texts = concerns.flatMap(({ text, isNotice = false }) =>
      isNotice === (kind === 'notice') ? (text ?? []) : [],
    );
    return [...new Set(texts)].toSorted().map((problem) => ({ kind, problem }));
  });
}
