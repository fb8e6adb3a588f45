// Checks `epochs`, `votes` and `group-state`. A monitor's epoch never decreases, and every epoch has had a candidate. A
// voter votes once per epoch. An epoch has one leader, which a majority elected. Group states with the same version are
// identical.

import type { DurableRecord, MonitorId, GroupState } from '../../../sentinel/index.js';
import type { Host } from '../model/host.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { Violation } from '../model/violation.js';
import { electoratesOf, isMajorityOf } from '../model/voters.js';

interface Elections {
  readonly cluster: Cluster;
  /** The entries dropped from `promised`, `votes` and `groupStates` when a monitor lost its state. */
  readonly forgottenEpochs: Map<MonitorId, number>;
  readonly forgottenVotes: Map<string, MonitorId>;
  readonly forgottenGroupStates: Map<string, GroupState>;
  /** The votes that their voters have lost, but that a candidate may still count. */
  readonly lostVotes: Map<string, Vote>;
  readonly promised: Map<MonitorId, number>;
  /** The candidate that each voter voted for, by voter and epoch. */
  readonly votes: Map<string, MonitorId>;
  /** The voters of each candidate, by epoch and candidate. */
  readonly grants: Map<string, Set<MonitorId>>;
  readonly leaders: Map<number, MonitorId>;
  /** Each group state with the monitors that have ever stored it, by epoch and version. */
  readonly groupStates: Map<string, { readonly groupState: GroupState; readonly holders: Set<MonitorId> }>;
  /** The epochs that have had a candidate. */
  readonly contestedEpochs: Set<number>;
}

interface Vote {
  readonly voter: MonitorId;
  readonly epoch: number;
  readonly candidate: MonitorId;
}

export function watchElections(cluster: Cluster): Observer {
  const elections: Elections = {
    cluster,
    forgottenEpochs: new Map(),
    forgottenVotes: new Map(),
    forgottenGroupStates: new Map(),
    lostVotes: new Map(),
    promised: new Map(),
    votes: new Map(),
    grants: new Map(),
    leaders: new Map(),
    groupStates: new Map(),
    contestedEpochs: new Set([0]),
  };
  return {
    onStart: () => dropUncountedVotes(elections),
    onStateLost: ({ monitor }) => {
      forget(elections, monitor);
      forgetGroupStates(elections, monitor);
    },
    onStored: (host, record) => {
      checkPromise(elections, host, record);
      if (record.groupState !== null) checkGroupState(elections, host, record.groupState);
    },
    onEffect: (host, effect) => {
      if (effect.kind === 'send' && effect.message.kind === 'vote' && effect.message.isGranted) {
        countVote(elections, { voter: host.monitor, epoch: effect.message.epoch, candidate: effect.to });
      }
      if (effect.kind === 'send' && effect.message.kind === 'voteRequest')
        elections.contestedEpochs.add(effect.message.epoch);
      if (effect.kind === 'send' && effect.message.kind === 'groupState' && isResetting(host))
        elections.contestedEpochs.add(effect.message.groupState.epoch);
      if (effect.kind === 'event' && effect.event.kind === 'leaderElected') {
        checkLeader(elections, host, { epoch: effect.event.epoch, cluster });
      }
    },
  };
}

/** A reset takes an epoch without an election, and a peer may store it first. */
function isResetting({ state }: Host): boolean {
  return [...(state?.requests.values() ?? [])].some(({ change }) => change.kind === 'reset');
}

function forget(elections: Elections, voter: MonitorId): void {
  const { promised, votes, contestedEpochs, forgottenEpochs, lostVotes } = elections;
  forgottenEpochs.set(voter, promised.get(voter) ?? 0);
  promised.delete(voter);
  for (const epoch of contestedEpochs) {
    const candidate = votes.get(`${voter} ${epoch}`);
    if (candidate !== undefined) lostVotes.set(`${voter} ${epoch}`, { voter, epoch, candidate });
  }
  dropUncountedVotes(elections);
}

/**
 * A monitor that lost its state must still not vote twice in an epoch. Its vote is dropped only if the process that
 * counted it is gone: the monitor itself, or a candidate that crashed before it persisted the epoch.
 */
function dropUncountedVotes({ cluster, votes, lostVotes, forgottenVotes }: Elections): void {
  for (const [key, { voter, epoch, candidate }] of lostVotes) {
    const host = cluster.hosts.get(candidate);
    if (candidate !== voter && ((host?.state?.record ?? host?.disk)?.promised ?? epoch) >= epoch) continue;
    lostVotes.delete(key);
    votes.delete(key);
    forgottenVotes.set(key, candidate);
  }
}

/** A group state that only this monitor ever stored is lost with its disk, so that version may be reused. */
function forgetGroupStates({ groupStates, forgottenGroupStates }: Elections, monitor: MonitorId): void {
  for (const [key, { groupState, holders }] of groupStates) {
    if (holders.size > 1 || !holders.has(monitor)) continue;
    groupStates.delete(key);
    forgottenGroupStates.set(key, groupState);
  }
}

function checkPromise(elections: Elections, { monitor }: Host, { promised, votedFor }: DurableRecord): void {
  const before = elections.promised.get(monitor) ?? 0;
  if (promised < before) throw new Violation('epochs', `${monitor} went back from epoch ${before} to ${promised}`);
  if (promised < (elections.forgottenEpochs.get(monitor) ?? 0)) elections.cluster.excuse('epochs/state-lost');
  elections.forgottenEpochs.delete(monitor);
  elections.promised.set(monitor, promised);
  if (votedFor === monitor) elections.contestedEpochs.add(promised);
  if (!elections.contestedEpochs.has(promised))
    throw new Violation('epochs', `${monitor} adopted epoch ${promised}, which never had a candidate`);
  if (votedFor !== null) countVote(elections, { voter: monitor, epoch: promised, candidate: votedFor });
}

function countVote(elections: Elections, { voter, epoch, candidate }: Vote): void {
  const key = `${voter} ${epoch}`;
  const before = elections.votes.get(key) ?? candidate;
  if (before !== candidate) throw new Violation('votes', `${voter} voted for ${before} and ${candidate} in ${epoch}`);
  if ((elections.forgottenVotes.get(key) ?? candidate) !== candidate) elections.cluster.excuse('votes/state-lost');
  elections.forgottenVotes.delete(key);
  elections.lostVotes.delete(key);
  elections.votes.set(key, candidate);
  const candidacy = `${epoch} ${candidate}`;
  elections.grants.set(candidacy, (elections.grants.get(candidacy) ?? new Set()).add(voter));
}

function checkLeader(
  elections: Elections,
  { monitor, disk }: Host,
  { epoch, cluster }: { epoch: number; cluster: Cluster },
): void {
  const votes = elections.grants.get(`${epoch} ${monitor}`) ?? new Set();
  if (disk?.promised !== epoch || disk.votedFor !== monitor)
    throw new Violation('persist-before-send', `${monitor} leads epoch ${epoch} before its own vote is on disk`);
  const withoutMajority = electoratesOf(cluster, disk).find((voters) => !isMajorityOf(voters, votes));
  if (withoutMajority !== undefined)
    throw new Violation(
      'votes',
      `${monitor} leads epoch ${epoch} with ${votes.size} votes of ${withoutMajority.join(', ')}`,
    );
  const other = elections.leaders.get(epoch) ?? monitor;
  if (other !== monitor) throw new Violation('votes', `${other} and ${monitor} both lead epoch ${epoch}`);
  elections.leaders.set(epoch, monitor);
}

function checkGroupState(elections: Elections, { monitor }: Host, groupState: GroupState): void {
  const key = `${groupState.epoch}/${groupState.version}`;
  const { groupState: before, holders } = elections.groupStates.get(key) ?? {
    groupState,
    holders: new Set<MonitorId>(),
  };
  if (differs(before, groupState))
    throw new Violation(
      'group-state',
      `two different group states have version ${key}: ${JSON.stringify(before)}, ${JSON.stringify(groupState)}`,
    );
  if (differs(elections.forgottenGroupStates.get(key) ?? groupState, groupState))
    elections.cluster.excuse('group-state/state-lost');
  elections.forgottenGroupStates.delete(key);
  elections.groupStates.set(key, { groupState: before, holders: holders.add(monitor) });
}

function differs(a: GroupState, b: GroupState): boolean {
  return a !== b && JSON.stringify(a) !== JSON.stringify(b);
}
