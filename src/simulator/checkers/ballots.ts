import type { DurableRecord, MonitorId, GroupState } from '../../../sentinel/index.js';
import type { Host } from '../model/host.js';
import type { Observer, Site } from '../model/site.js';
import { Violation } from '../model/violation.js';
import { electoratesOf, isMajorityOf } from '../model/voters.js';

export function watchBallots(site: Site): Observer {
  const book: Book = {
    site,
    forgottenEpochs: new Map(),
    forgottenVotes: new Map(),
    forgottenGroupStates: new Map(),
    promised: new Map(),
    votes: new Map(),
    grants: new Map(),
    leaders: new Map(),
    groupStates: new Map(),
    stood: new Set([0]),
  };
  return {
    onForgotten: ({ monitor }) => {
      forget(book, monitor);
      forgetGroupStates(book, monitor);
    },
    onStored: (host, record) => {
      checkPromise(book, host, record);
      if (record.groupState !== null) checkText(book, host, record.groupState);
    },
    onEffect: (host, effect) => {
      if (effect.kind === 'send' && effect.message.kind === 'vote' && effect.message.isGranted) {
        countVote(book, { voter: host.monitor, epoch: effect.message.epoch, candidate: effect.to });
      }
      if (effect.kind === 'send' && effect.message.kind === 'voteRequest') book.stood.add(effect.message.epoch);
      if (effect.kind === 'event' && effect.event.kind === 'leaderElected') {
        checkLeader(book, host, { epoch: effect.event.epoch, site });
      }
    },
  };
}

/**
 * A monitor that lost its state must still not vote twice in an epoch. Its vote is dropped only if the process that
 * counted it is gone: the monitor itself, or a candidate that crashed before it persisted the epoch.
 */
function forget({ site, promised, votes, stood, forgottenEpochs, forgottenVotes }: Book, monitor: MonitorId): void {
  forgottenEpochs.set(monitor, promised.get(monitor) ?? 0);
  promised.delete(monitor);
  for (const epoch of stood) {
    const candidate = votes.get(`${monitor} ${epoch}`);
    const host = candidate === undefined ? undefined : site.hosts.get(candidate);
    const known = (host?.state?.record ?? host?.disk)?.promised ?? epoch;
    if (candidate === undefined || (candidate !== monitor && known >= epoch)) continue;
    votes.delete(`${monitor} ${epoch}`);
    forgottenVotes.set(`${monitor} ${epoch}`, candidate);
  }
}

/** A group state that only this monitor ever stored is lost with its disk, so that version may be reused. */
function forgetGroupStates({ groupStates, forgottenGroupStates }: Book, monitor: MonitorId): void {
  for (const [key, { groupState, holders }] of groupStates) {
    if (holders.size > 1 || !holders.has(monitor)) continue;
    groupStates.delete(key);
    forgottenGroupStates.set(key, groupState);
  }
}

interface Book {
  readonly site: Site;
  /** The entries dropped from `promised`, `votes` and `groupStates` when a monitor lost its state. */
  readonly forgottenEpochs: Map<MonitorId, number>;
  readonly forgottenVotes: Map<string, MonitorId>;
  readonly forgottenGroupStates: Map<string, GroupState>;
  readonly promised: Map<MonitorId, number>;
  /** The candidate that each voter voted for, by voter and epoch. */
  readonly votes: Map<string, MonitorId>;
  /** The voters of each candidate, by epoch and candidate. */
  readonly grants: Map<string, Set<MonitorId>>;
  readonly leaders: Map<number, MonitorId>;
  /** Each group state with the monitors that have ever stored it, by epoch and version. */
  readonly groupStates: Map<string, { readonly groupState: GroupState; readonly holders: Set<MonitorId> }>;
  /** The epochs that have had a candidate. */
  readonly stood: Set<number>;
}

interface Ballot {
  readonly voter: MonitorId;
  readonly epoch: number;
  readonly candidate: MonitorId;
}

function checkPromise(book: Book, { monitor }: Host, { promised, votedFor }: DurableRecord): void {
  const before = book.promised.get(monitor) ?? 0;
  if (promised < before) throw new Violation('epochs', `${monitor} went back from epoch ${before} to ${promised}`);
  if (promised < (book.forgottenEpochs.get(monitor) ?? 0)) book.site.excuse('epochs/state-lost');
  book.forgottenEpochs.delete(monitor);
  book.promised.set(monitor, promised);
  if (votedFor === monitor) book.stood.add(promised);
  if (!book.stood.has(promised)) throw new Violation('epochs', `${monitor} took epoch ${promised}: nobody ever stood`);
  if (votedFor !== null) countVote(book, { voter: monitor, epoch: promised, candidate: votedFor });
}

function countVote(book: Book, { voter, epoch, candidate }: Ballot): void {
  const key = `${voter} ${epoch}`;
  const before = book.votes.get(key) ?? candidate;
  if (before !== candidate) throw new Violation('votes', `${voter} voted for ${before} and ${candidate} in ${epoch}`);
  if ((book.forgottenVotes.get(key) ?? candidate) !== candidate) book.site.excuse('votes/state-lost');
  book.forgottenVotes.delete(key);
  book.votes.set(key, candidate);
  const race = `${epoch} ${candidate}`;
  book.grants.set(race, (book.grants.get(race) ?? new Set()).add(voter));
}

function checkLeader(book: Book, { monitor, disk }: Host, { epoch, site }: { epoch: number; site: Site }): void {
  const votes = book.grants.get(`${epoch} ${monitor}`) ?? new Set();
  if (disk?.promised !== epoch || disk.votedFor !== monitor)
    throw new Violation('disk-before-word', `${monitor} leads epoch ${epoch}, and its own vote is not on its disk`);
  const lacking = electoratesOf(site, disk).find((voters) => !isMajorityOf(voters, votes));
  if (lacking !== undefined)
    throw new Violation('votes', `${monitor} leads epoch ${epoch} with ${votes.size} votes of ${lacking.join(', ')}`);
  const other = book.leaders.get(epoch) ?? monitor;
  if (other !== monitor) throw new Violation('votes', `${other} and ${monitor} both lead epoch ${epoch}`);
  book.leaders.set(epoch, monitor);
}

function checkText(book: Book, { monitor }: Host, groupState: GroupState): void {
  const key = `${groupState.epoch}/${groupState.version}`;
  const { groupState: before, holders } = book.groupStates.get(key) ?? { groupState, holders: new Set<MonitorId>() };
  if (differs(before, groupState))
    throw new Violation(
      'group-state',
      `two group states are version ${key}: ${JSON.stringify(before)}, ${JSON.stringify(groupState)}`,
    );
  if (differs(book.forgottenGroupStates.get(key) ?? groupState, groupState)) book.site.excuse('group-state/state-lost');
  book.forgottenGroupStates.delete(key);
  book.groupStates.set(key, { groupState: before, holders: holders.add(monitor) });
}

function differs(a: GroupState, b: GroupState): boolean {
  return a !== b && JSON.stringify(a) !== JSON.stringify(b);
}
