// Elections. An epoch has at most one leader, and no monitor but the holder of a lease is elected while it runs.

import { isRuleOn } from '../model/config.js';
import { compareGroupStates } from '../model/group-state.js';
import type { Epoch, MonitorId } from '../model/ids.js';
import type { Vote } from '../model/message.js';
import type { VoteRefusal } from '../model/request.js';
import { save, whyMuted } from './disk.js';
import { electorates, guardedServer, isEnough, isMember, isSameElectorate } from './electorate.js';
import { endRenewal, extendPromise, freeAtMs, leaseForbids } from './promises.js';
import { send, type Kernel, type KernelView } from './state.js';

/** Votes for this monitor in a new epoch. Returns whether it may; the policy then asks the other voters. */
export function campaign(kernel: Kernel, epoch: Epoch): boolean {
  const { self } = kernel.config;
  extendPromise(kernel);
  if (epoch <= kernel.record.promised || whyMuted(kernel) !== null || !isMember(kernel, self)) return false;
  if (leaseForbids(kernel, self) !== null) return false;
  promiseEpoch(kernel, epoch, self);
  const fresh = { isElected: false, hasLeasedOut: false, hasStoppedMaster: false };
  kernel.term = { epoch, electorates: electorates(kernel), votes: new Set(), ...fresh };
  return true;
}

/** Answers a candidate. The policy can refuse a vote, with `veto`, but cannot grant one. */
export function vote(kernel: Kernel, candidate: MonitorId, epoch: Epoch, veto: VoteRefusal | null): void {
  extendPromise(kernel);
  const refusal = veto ?? whyNoVote(kernel, candidate, epoch);
  if (refusal === null && epoch > kernel.record.promised) promiseEpoch(kernel, epoch, candidate);
  send(kernel, candidate, voteOf(kernel, epoch, refusal));
}

/** The rule that forbids the vote, or null. */
export function whyNoVote(kernel: KernelView, candidate: MonitorId, epoch: Epoch): VoteRefusal | null {
  const { promised, votedFor, groupState } = kernel.record;
  const cause = whyMuted(kernel) ?? (isMember(kernel, kernel.config.self) ? null : { kind: 'notMember' as const });
  if (cause !== null) return { kind: 'muted', cause };
  if (!isMember(kernel, candidate)) return { kind: 'notVoter', candidate };
  const isTaken = epoch < promised || (epoch === promised && votedFor !== candidate);
  if (isTaken && isRuleOn(kernel.config, 'one-vote-an-epoch'))
    return { kind: 'epochPromised', epoch: promised, to: votedFor };
  if (groupState?.master === guardedServer(kernel) && kernel.fence.state !== 'fenced')
    return { kind: 'masterUnfenced', master: groupState.master };
  return leaseForbids(kernel, candidate);
}

/** A vote carries the voter's group state, from which the leader must continue. */
export function voteOf(kernel: KernelView, epoch: Epoch, refusal: VoteRefusal | null): Vote {
  const { promised, groupState, highWaterMark } = kernel.record;
  const freeInMs = Math.max(0, Math.ceil(freeAtMs(kernel) - kernel.now));
  return { kind: 'vote', epoch, isGranted: refusal === null, refusal, freeInMs, promised, groupState, highWaterMark };
}

/** A vote counts only once this monitor has the group state that it carries. */
export function onVote({ term, record }: Kernel, from: MonitorId, { epoch, isGranted, groupState }: Vote): void {
  if (term?.epoch === epoch && isGranted && compareGroupStates(groupState, record.groupState) <= 0)
    term.votes.add(from);
}

/** Whether the campaign is won. The own vote must be on disk: a candidate that forgot it could lead the epoch twice. */
export function hasWon(kernel: KernelView): boolean {
  const { term, durable, record, config } = kernel;
  if (term === null || record.promised !== term.epoch || haveVotersChanged(kernel)) return false;
  if (durable.promised !== term.epoch || durable.votedFor !== config.self) return false;
  return isEnough(kernel, (voter) => voter === config.self || term.votes.has(voter));
}

/** If so, the candidate must start again in a new epoch: the old votes could elect a second leader for this one. */
export function haveVotersChanged(kernel: KernelView): boolean {
  const [asked, deciding] = [kernel.term?.electorates ?? [], electorates(kernel)];
  return deciding.length !== asked.length || deciding.some((voters, n) => !isSameElectorate(voters, asked[n] ?? []));
}

/** Returns whether this monitor leads its epoch now. */
export function takeOffice(kernel: Kernel): boolean {
  if (kernel.term !== null && hasWon(kernel)) kernel.term.isElected = true;
  return isLeading(kernel);
}

/** Whether this monitor may write the group state. */
export function isLeading(kernel: KernelView): boolean {
  const { term, record } = kernel;
  return term?.isElected === true && term.epoch === record.promised && whyMuted(kernel) === null;
}

/** A monitor has acted as the leader of this epoch, so all earlier ones are over. */
export function noteLeader(kernel: Kernel, epoch: Epoch): void {
  if (epoch > kernel.record.promised) promiseEpoch(kernel, epoch, null);
}

function promiseEpoch(kernel: Kernel, epoch: Epoch, votedFor: MonitorId | null): void {
  save(kernel, { promised: epoch, votedFor });
  endRenewal(kernel);
}
