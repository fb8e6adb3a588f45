// Derives the notes below the table from the current state, as data. src/texts/ renders them.

import type { Removal } from '../model/event.js';
import { forcedTarget, type Failure, type PauseNotice, type Restore } from '../model/group-state.js';
import type { Epoch, MonitorId, ServerId } from '../model/ids.js';
import type { View, VirtualAddressNote } from '../model/message.js';
import { peersNeededToRecover, type VoterCount } from '../model/quorum.js';
import type { Activity, Concern } from '../model/report.js';
import type { MasterNotStopped, MuteCause, ReplicaEligibility } from '../model/request.js';
import { isMember, localMonitorOf, masterFence, ownRemoval, serversOf, votersOf } from '../kernel/index.js';
import { healthOf, positionOf, stableMaster, type State } from '../state/state.js';
import { currentFailure, currentPause, currentRestore, isDrained, pauseNotice } from '../maintenance/restrictions.js';
import { hasQuorum, mutedReason, voterCounts } from '../members/members.js';
import { heartbeatOf, isPresent, liveVoters } from '../members/presence.js';
import { isOverloaded, isTooLate, loadOf } from '../links/pace.js';
import { isUnstoppable } from '../lease/disarm.js';
import { maxLengthMs } from '../lease/lease.js';
import { activityOf, isAtWork } from '../detection/activity.js';
import { isAnswering, isReachable, sortedViews, viewsOf, type SeenView } from '../detection/verdict.js';
import { bestForcible, masterNotStopped } from '../successor/force.js';
import {
  firstCandidates,
  hasLostWrites,
  hasNoSuccessor,
  healthierSuccessor,
  soleMaster,
  successors,
  whyUnfit,
} from '../successor/successor.js';
import { awaitedServers, hasLostData, isMasterStillBest, isRestoredByHand } from '../data/high-water-mark.js';
import {
  awaitsOperator,
  awaitsSoleCopy,
  currentBackoff,
  isBusyAgain,
  isFailoverAllowed,
  isLossUnconfirmed,
} from '../master/confirmation.js';
import type { Backoff } from '../master/confirmation.js';
import { unmanagedReplicasOf } from '../fencing/replica-minimum.js';
import { virtualAddressNotes } from '../fencing/virtual-address.js';
import { lostSync, writeStop, type WriteStop } from '../fencing/write-stop.js';
import { isImpossible } from '../consensus/epoch-check.js';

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
  /** Two monitors hold different group states of one version, because a state file was replaced. */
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

type Notes = Iterable<Note, void, void>;

/** How long a dispute about the group state is shown. */
const DISPUTE_MS = 10_000;

/** Yields nothing when the group is healthy. */
export function* notesOf(state: State): Notes {
  const { config, record, disputed, now } = state;
  const [{ self, group }, removal, restore] = [config, ownRemoval(state), currentRestore(state)];
  if (removal !== null) return yield { kind: 'removed', group, ...removal };
  if (!isMember(state, self)) return yield { kind: 'notMember', group, monitor: self };
  // The advice about servers and writes does not apply.
  if (restore !== null)
    return yield* [
      { kind: 'restoring', ...restore },
      ...quorumNotes(state),
      ...monitorNotes(state),
      ...serverNotes(state, faultNote),
    ];
  const [{ master, next }, servers] = [record.groupState ?? { master: undefined, next: null }, serversOf(state)];
  if (next !== null) yield { kind: 'votersChange', voters: next.voters };
  for (const server of servers) if (isRestoredByHand(state, server)) yield { kind: 'restoredByHand', server };
  const pause = pauseNotice(state);
  if (pause !== null && master !== undefined)
    yield { kind: 'paused', ...pause, isMasterDown: state.isOdown && !isAtWork(activityOf(state, master)) };
  for (const monitor of votersOf(state).toSorted())
    if (isDrained(state, monitor)) yield { kind: 'hostDrained', monitor };
  if (master !== undefined) yield* waitingNotes(state, master);
  yield* quorumNotes(state);
  if (master !== undefined) yield* writeNotes(state, master);
  yield* monitorNotes(state);
  if (disputed !== null && now - disputed.atMs <= DISPUTE_MS)
    yield { kind: 'groupStatesDiffer', monitors: [self, disputed.by] };
  if (record.groupState === null && hasQuorum(state)) yield* startNotes(state);
  yield* unstoppableNotes(state) ?? busyNotes(state) ?? failoverNotes(state);
  for (const server of servers)
    if (activityOf(state, server) === 'suspended')
      yield { kind: 'serverSuspended', server, isReplaced: server !== master };
  yield* serverNotes(state, faultNote);
  yield* concernNotes(servers.flatMap((server) => viewsOf(state, server).map(({ view }) => view)));
  yield* serverNotes(state, divergenceNote);
  for (const voter of liveVoters(state))
    yield* voter === self ? virtualAddressNotes(state) : (heartbeatOf(state, voter)?.virtualAddressNotes ?? []);
}

/** Notes about manual rejoin, a stale or fixed master, backoff and the confirmation delay. */
function* waitingNotes(state: State, master: ServerId): Notes {
  const [failure, health] = [currentFailure(state), healthOf(state, master)];
  if (failure !== null) yield { kind: 'serverFailed', ...failure, master };
  if (state.isOdown && isAnswering(state, master) && hasLostData(state, health)) {
    const isReplaceable = successors(state).length > 0 && !isMasterStillBest(state);
    const awaited = awaitedServers(state, health);
    if (awaited.length > 0 && (!isReplaceable || currentPause(state) !== null))
      yield { kind: 'masterStale', master, awaited, forceCandidate: isReplaceable ? null : bestForcible(state) };
  }
  if (awaitsOperator(state))
    return yield* state.isOdown && !hasNoSuccessor(state) ? [{ kind: 'fixedMasterDown', master }] : [];
  const backoff = currentBackoff(state);
  if (backoff !== null) yield { kind: 'backoff', ...backoff };
  if (isLossUnconfirmed(state)) yield { kind: 'lossUnconfirmed', master, delayMs: state.config.confirmDelayMs ?? 0 };
}

/** Before the first group state no monitor has persistent state, so more of them must be present than later. */
function* quorumNotes(state: State): Notes {
  if (hasQuorum(state)) return;
  const [othersNeeded, isAlone] = [peersNeededToRecover(votersOf(state).length), liveVoters(state).length <= 1];
  const firstStart = state.record.groupState === null ? { monitor: state.config.self, othersNeeded, isAlone } : null;
  yield { kind: 'noQuorum', counts: voterCounts(state), firstStart };
}

/** Notes about a master that responds. A missing quorum has a note of its own. */
function* writeNotes(state: State, master: ServerId): Notes {
  const [stop, lost, replicas] = [writeStop(state), lostSync(state, master), unmanagedReplicasOf(state)];
  if (stop !== null && (stop.cause !== 'no-lease' || hasQuorum(state)))
    yield { kind: 'writesRefused', master, stop, successor: healthierSuccessor(state) };
  if (lost !== null) yield { kind: 'syncLost', master, linked: lost.linked, needed: lost.needed };
  if (replicas.length > 0 && isReachable(state, master)) yield { kind: 'unmanagedReplicas', master, replicas };
}

function* monitorNotes(state: State): Notes {
  for (const monitor of hasQuorum(state) ? votersOf(state) : []) {
    const epoch = state.peers.get(monitor)?.claimed ?? null;
    if (isPresent(state, monitor)) continue;
    yield epoch !== null && isImpossible(state, epoch)
      ? { kind: 'monitorIgnored', monitor, epoch }
      : { kind: 'monitorAbsent', monitor };
  }
  for (const monitor of liveVoters(state)) {
    const [cause, load] = [mutedReason(state, monitor), loadOf(state, monitor)];
    if (cause !== null) yield { kind: 'monitorMuted', monitor, cause };
    if (isTooLate(state, load.lateMs)) yield { kind: 'monitorLate', monitor, lateMs: load.lateMs };
    if (isOverloaded(load)) yield { kind: 'monitorOverloaded', monitor };
    const [requestedMs, maxMs] = [heartbeatOf(state, monitor)?.lease?.lengthMs ?? 0, maxLengthMs(state.config)];
    if (requestedMs > maxMs) yield { kind: 'leaseTooLong', monitor, requestedMs, maxMs };
  }
}

/** Why a quorum has not written a first group state yet. */
function startNotes(state: State): Notes {
  const servers = state.config.picksFirstMaster === true ? firstCandidates(state) : serversOf(state);
  const silent = servers.filter((server) => !isReachable(state, server));
  const masters = servers.filter((each) => !silent.includes(each) && healthOf(state, each).report?.role === 'master');
  if (masters.length > 1) return [{ kind: 'severalMasters', masters, servers }];
  if (soleMaster(state) !== null) return [];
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
function serverNotes(state: State, noteOf: (seen: SeenView) => Note | null): Notes {
  return serversOf(state).flatMap((server) => sortedViews(state, server).map(noteOf).find(Boolean) ?? []);
}

export function faultNote({ monitor, view: { server, faultDetail } }: SeenView): Note | null {
  return faultDetail === null ? null : { kind: 'serverFaulty', server, detail: faultDetail, seenBy: monitor };
}

/** Why a server that came back is not a replica yet. */
function divergenceNote({ monitor, view: { server, divergence } }: SeenView): Note | null {
  if (divergence?.kind !== 'failed') return null;
  return { kind: 'divergedWritesNotSaved', server, monitor, reason: divergence.reason };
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
    const texts = concerns.flatMap(({ text, isNotice }) =>
      (isNotice ? 'notice' : 'concern') === kind ? (text ?? []) : [],
    );
    return [...new Set(texts)].toSorted().map((problem) => ({ kind, problem }));
  });
}
