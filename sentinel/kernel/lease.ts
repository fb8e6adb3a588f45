// The holder's side of a lease: the master's local monitor asks for promises, and counts them on its own clock.

import { isRuleOn, type LeaseLength } from '../model/config.js';
import type { MonitorId } from '../model/ids.js';
import type { LeaseRequest, Message } from '../model/message.js';
import { currentVoters, electorates, isMember, localMaster, neededOf, soleVoterOf } from './electorate.js';
import { standingOf } from './links.js';
import { canPromise, extendPromise, noteLength, promise, stopRenewing } from './promises.js';
import { send, type Kernel, type KernelView, type LeaseTerms } from './state.js';

/** Whether the promises of a majority are running. The margin for clock drift is still to come when that ends. */
export function hasLease(kernel: KernelView): boolean {
  return localMaster(kernel) !== null && kernel.now < kernel.lease.heldUntilMs;
}

/** The request for heartbeat `seq`, whose number must be new; null if this monitor may not ask. */
export function requestLease(kernel: Kernel, seq: number, length: LeaseLength): LeaseRequest | null {
  const { lease, now, config } = kernel;
  const { groupState } = kernel.record;
  extendPromise(kernel);
  if (groupState === null || seq <= lease.seq) return null;
  if (localMaster(kernel) === null || !canPromise(kernel, config.self)) return null;
  const terms = termsOf(kernel, length);
  const { lengthMs } = terms;
  const promiseMs = lengthMs + (length.stopMs ?? 0);
  noteLength(kernel, promiseMs);
  lease.seq = seq;
  lease.request = { groupState, ...terms };
  lease.asked.set(seq, { atMs: now, ...terms });
  for (const [older, asked] of lease.asked) {
    if (now < asked.atMs + asked.lengthMs) break;
    lease.asked.delete(older);
  }
  promise(kernel, { localMonitor: config.self, lengthMs, groupState, isRenewed: true });
  countLease(kernel);
  const grantedBy = [...lease.grants].flatMap(([voter, grant]) => (grant.lengthMs === lengthMs ? voter : []));
  return grantedBy.length === 0 ? { lengthMs: promiseMs } : { lengthMs: promiseMs, grantedBy };
}

export function onLeased(kernel: Kernel, from: MonitorId, { seq, withdrawals }: Leased): void {
  const { lease } = kernel;
  const asked = lease.asked.get(seq);
  if (asked === undefined || !isMember(kernel, from) || localMaster(kernel) === null) return;
  const { atMs, lengthMs, usableMs } = asked;
  notePromise(kernel, from, atMs + usableMs);
  const standing = withdrawals === undefined || lease.request === null ? null : standingOf(kernel, from, withdrawals);
  if (standing !== null) lease.grants.set(from, { standing, lengthMs, usableMs });
  countLease(kernel);
}

type Leased = Extract<Message, { kind: 'leased' }>;

/**
 * Extends the promises given and received by the heartbeats on the links. A voter counts from when it acknowledged the
 * latest one, and the local monitor from when it sent it. Returns whether a voter has withdrawn.
 */
export function applyRenewals(kernel: Kernel): boolean {
  const { lease, liveness } = kernel;
  const count = lease.grants.size;
  extendPromise(kernel);
  for (const [voter, { standing, usableMs }] of lease.grants) {
    const ackedAtMs = (standing.end ?? liveness.links.get(voter))?.ackedAtMs ?? Number.NEGATIVE_INFINITY;
    notePromise(kernel, voter, ackedAtMs + usableMs);
    if (standing.end !== null) lease.grants.delete(voter);
  }
  if (lease.request !== null && lease.renewals !== liveness.renewals) {
    lease.renewals = liveness.renewals;
    countLease(kernel);
  }
  return lease.grants.size < count;
}

/** Lets the lease run out. The next heartbeat tells the voters to stop renewing it. */
export function stopRequesting(kernel: Kernel): void {
  const { lease, promises, config } = kernel;
  kernel.isHeartbeatDue ||= lease.request !== null;
  lease.request = null;
  lease.grants.clear();
  if (promises.given?.localMonitor === config.self) stopRenewing(kernel);
}

/** Frees these voters at once, if the local server is fenced. Returns whether any was bound. */
export function releaseLease(kernel: Kernel, voters: readonly MonitorId[]): boolean {
  const { lease, promises, config } = kernel;
  if (kernel.fence.state !== 'fenced') return false;
  const isOwn = promises.given?.localMonitor === config.self;
  const hadAsked = isOwn || lease.promisedUntilMs.size > 0;
  dropLease(kernel);
  if (isOwn) promises.given = null;
  if (hadAsked) for (const voter of voters) send(kernel, voter, { kind: 'release', seq: lease.seq });
  return hadAsked;
}

/** Discards all promises made to this monitor, including replies still in flight. */
export function dropLease(kernel: Kernel): void {
  const { lease } = kernel;
  stopRequesting(kernel);
  lease.asked.clear();
  lease.promisedUntilMs.clear();
  lease.heldUntilMs = Number.NEGATIVE_INFINITY;
}

/** The margin is at least a tenth of the lease, whatever the policy proposes. */
function termsOf({ config }: Kernel, { lengthMs, marginMs }: LeaseLength): LeaseTerms {
  return { lengthMs, usableMs: lengthMs - (isRuleOn(config, 'margin') ? Math.max(marginMs, lengthMs / 10) : 0) };
}

function notePromise({ lease: { promisedUntilMs } }: Kernel, voter: MonitorId, untilMs: number): void {
  promisedUntilMs.set(voter, Math.max(untilMs, promisedUntilMs.get(voter) ?? untilMs));
}

/**
 * The lease expires with the earliest promise of its majority, or of both majorities while the voters change. A sole
 * vote counts only once it is on disk, because a crash would bring the other voter back.
 */
function countLease(kernel: Kernel): void {
  const { lease, config, durable } = kernel;
  const isUnstored = soleVoterOf(kernel) === config.self && durable.groupState?.soleVoter !== config.self;
  const ownMs = ownUntilMs(kernel);
  const untilOf = (voter: MonitorId): number =>
    voter === config.self ? ownMs : (lease.promisedUntilMs.get(voter) ?? Number.NEGATIVE_INFINITY);
  const ends = [...electorates(kernel), ...(isUnstored ? [currentVoters(kernel)] : [])].map((voters) => {
    const sorted = voters.map(untilOf).toSorted((a, b) => b - a);
    return sorted[neededOf(kernel, voters) - 1] ?? Number.NEGATIVE_INFINITY;
  });
  lease.heldUntilMs = Math.max(lease.heldUntilMs, Math.min(...ends));
}

/**
 * This monitor counts itself for as long as it would abstain after a crash, and while its own promise runs. It does not
 * after a vote in a later epoch, which may have elected another leader.
 */
function ownUntilMs(kernel: Kernel): number {
  const { config, record, durable, liveness } = kernel;
  const { given } = kernel.promises;
  const hasVoted = record.promised > (record.groupState?.epoch ?? 0);
  if (hasVoted || given?.localMonitor !== config.self) return Number.NEGATIVE_INFINITY;
  const lengthMs = Math.min(given.lengthMs, durable.longestLeaseMs - (config.lease.stopMs ?? 0));
  const sinceMs = Math.min(Math.max(kernel.now, liveness.sentAtMs), given.untilMs - given.lengthMs);
  return sinceMs + termsOf(kernel, { lengthMs, marginMs: Math.min(config.lease.marginMs, MIN_MARGIN_MS) }).usableMs;
}

const MIN_MARGIN_MS = 100;
