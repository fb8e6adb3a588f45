// The voter's side of a lease: a promise to one local monitor at a time, not to vote for any other.

import { isRuleOn, promiseMs } from '../model/config.js';
import { compareGroupStates, type GroupState } from '../model/group-state.js';
import type { MonitorId } from '../model/ids.js';
import type { Heartbeat } from '../model/message.js';
import type { VoteRefusal } from '../model/request.js';
import { save } from './disk.js';
import { isMember, isSameElectorate, localMonitorOf } from './electorate.js';
import { withdraw } from './links.js';
import { send, type Given, type Kernel, type KernelView } from './state.js';

/** The part of a heartbeat that asks for a lease. */
export type LeaseBeat = Pick<Heartbeat, 'seq' | 'version' | 'lease'>;

export interface Offer {
  /** Whether the link renews the grant until it is withdrawn. */
  readonly isRenewed: boolean;
  /** A length to have on disk in any case, for voters that lose their state and learn it from this one. */
  readonly recordedMs: number;
}

/**
 * Grants a lease. The promise runs from now, so it ends after the requester's own deadline. Its length must already be
 * durable, because the voter needs it after a restart.
 */
export function grantLease(kernel: Kernel, from: MonitorId, beat: LeaseBeat, offer: Offer): void {
  const { groupState } = kernel.record;
  extendPromise(kernel);
  if (beat.lease === null || groupState === null || !mayGrant(kernel, from, beat)) return;
  const { lengthMs, grantedBy } = beat.lease;
  noteLength(kernel, Math.max(lengthMs, offer.recordedMs));
  if (lengthMs > kernel.durable.longestLeaseMs) return;
  const withdrawals = (): number | undefined => kernel.liveness.links.get(from)?.withdrawals;
  const isRenewed = offer.isRenewed && withdrawals() !== undefined;
  const terms = { localMonitor: from, lengthMs, groupState, isRenewed };
  if (isRenewed && isGiven(kernel, terms) && grantedBy?.includes(kernel.config.self) === true) return;
  promise(kernel, terms);
  kernel.promises.grantedSeq.set(from, Math.max(beat.seq, kernel.promises.grantedSeq.get(from) ?? 0));
  send(kernel, from, { kind: 'leased', seq: beat.seq, ...(isRenewed && { withdrawals: withdrawals() }) });
}

/** Both monitors must have the same group state, and this voter must have promised no higher epoch. */
export function mayGrant(kernel: KernelView, from: MonitorId, { version }: LeaseBeat): boolean {
  const { groupState, promised } = kernel.record;
  if (groupState?.master === undefined || groupState.phase === 'promoting' || !canPromise(kernel, from)) return false;
  if (localMonitorOf(kernel, groupState.master) !== from) return false;
  // After a crash this monitor could still roll the change of master back alone, and with it the successor's writes.
  if (kernel.durable.groupState?.soleVoter === kernel.config.self) return false;
  return compareGroupStates(groupState, version) === 0 && promised <= groupState.epoch;
}

/**
 * Whether this voter knows its earlier promises, and no other local monitor may still rely on one. A failed disk is no
 * obstacle, because a voter that cannot write cannot vote.
 */
export function canPromise(kernel: KernelView, localMonitor: MonitorId): boolean {
  const { self } = kernel.config;
  const holder = holderOf(kernel) ?? self;
  return (holder === localMonitor || holder === self) && !kernel.isRecovering && isMember(kernel, self);
}

/** The local monitor to which a promise is running, or null. */
export function holderOf({ promises: { given }, now }: KernelView): MonitorId | null {
  return given !== null && now < given.untilMs ? given.localMonitor : null;
}

type Terms = Omit<Given, 'sinceMs' | 'untilMs'>;

export function promise(kernel: Kernel, terms: Terms): void {
  const { promises, now } = kernel;
  const { localMonitor, lengthMs, groupState } = terms;
  // The reply may be lost or wait for its turn. The local monitor may go on counting a shorter length, but no other terms.
  const countedMs = Math.min(lengthMs, promises.given?.lengthMs ?? lengthMs);
  if (!isGiven(kernel, { ...terms, lengthMs: countedMs })) stopRenewing(kernel);
  const before = holderOf(kernel) === null ? null : promises.given;
  const isRenewal = before?.localMonitor === localMonitor && before.groupState === groupState;
  const left = before === null || before.groupState === groupState ? promises.earlier : [...promises.earlier, before];
  promises.earlier = left.filter(({ untilMs }) => now < untilMs);
  // A local monitor that asks for a shorter lease than before still relies on the earlier promise, also under a new
  // group state.
  const untilMs = Math.max(now + lengthMs, before?.localMonitor === localMonitor ? before.untilMs : now);
  promises.given = { sinceMs: isRenewal ? before.sinceMs : now, untilMs, ...terms };
}

function isGiven(kernel: KernelView, terms: Terms): boolean {
  const { given } = kernel.promises;
  if (given === null || holderOf(kernel) !== terms.localMonitor) return false;
  return (
    given.isRenewed === terms.isRenewed && given.groupState === terms.groupState && given.lengthMs === terms.lengthMs
  );
}

/** Extends the promise by the latest heartbeat that this voter has acknowledged, or has sent as its own holder. */
export function extendPromise({ promises, liveness, config }: Kernel): void {
  const { given } = promises;
  if (given?.isRenewed !== true) return;
  const isOwn = given.localMonitor === config.self;
  const renewedAtMs = isOwn ? liveness.sentAtMs : liveness.links.get(given.localMonitor)?.heardAtMs;
  const untilMs = (renewedAtMs ?? Number.NEGATIVE_INFINITY) + given.lengthMs;
  if (untilMs > given.untilMs) promises.given = { ...given, untilMs };
}

/** Lets the promise run out. */
export function stopRenewing(kernel: Kernel): void {
  extendPromise(kernel);
  const { given } = kernel.promises;
  if (given?.isRenewed !== true) return;
  kernel.promises.given = { ...given, isRenewed: false };
  if (given.localMonitor !== kernel.config.self) withdraw(kernel, given.localMonitor);
}

/** A renewal needs everything that the first grant needed, so it ends with every new epoch and group state. */
export function endRenewal(kernel: Kernel): void {
  const isOwn = kernel.promises.given?.localMonitor === kernel.config.self;
  if (!isOwn && isRuleOn(kernel.config, 'withdraw-grant')) stopRenewing(kernel);
}

/** A release may have been overtaken by a later request, on a new connection. */
export function onRelease(kernel: Kernel, from: MonitorId, seq: number): void {
  if (seq >= (kernel.promises.grantedSeq.get(from) ?? 0)) endPromise(kernel, from);
}

function endPromise(kernel: Kernel, from: MonitorId): void {
  if (kernel.promises.given?.localMonitor !== from) return;
  stopRenewing(kernel);
  kernel.promises.given = null;
}

/** The peer has this monitor's group state. If its server is no longer the master, it has stopped and has no lease. */
export function onSameGroupState(kernel: Kernel, peer: MonitorId): void {
  const master = kernel.record.groupState?.master;
  if (master === undefined || kernel.promises.given?.localMonitor !== peer) return;
  if ((localMonitorOf(kernel, master) ?? peer) === peer) return;
  endPromise(kernel, peer);
  kernel.isHeartbeatDue = true;
}

/** Why this voter may not vote for `candidate` now because of a promise; null if it may. */
export function leaseForbids(kernel: KernelView, candidate: MonitorId): VoteRefusal | null {
  const { given } = kernel.promises;
  if (given !== null && (holderOf(kernel) ?? candidate) !== candidate && isRuleOn(kernel.config, 'lease-promise'))
    return { kind: 'leasePromised', localMonitor: given.localMonitor, leftMs: Math.ceil(given.untilMs - kernel.now) };
  const waitMs = abstainsUntilMs(kernel) - kernel.now;
  return waitMs > 0 ? { kind: 'leaseForgotten', leftMs: Math.ceil(waitMs) } : null;
}

/** Until when a restarted voter votes for nobody, because it may be bound by a promise that it has forgotten. */
export function abstainsUntilMs({ config, promises }: KernelView): number {
  return isRuleOn(config, 'wait-after-restart') ? promises.owedUntilMs : 0;
}

/** When this voter's promises to others let it vote for any candidate; a time in the past means now. */
export function freeAtMs(kernel: KernelView): number {
  const { given } = kernel.promises;
  const promisedMs = given === null || given.localMonitor === kernel.config.self ? 0 : given.untilMs;
  return Math.max(promisedMs, abstainsUntilMs(kernel));
}

/**
 * Whether a promise still runs that was made under an older set of voters than the one that `groupState` replaces. The
 * voter then rejects that change, so a lease spans at most one.
 */
export function isBoundByFormerVoters({ promises, now }: KernelView, groupState: GroupState): boolean {
  if (groupState.next === null) return false;
  const { given, earlier, owedUntilMs } = promises;
  if (now < owedUntilMs) return true;
  const isSame = (others: readonly MonitorId[]): boolean => isSameElectorate(others, groupState.voters);
  const isFormer = ({ voters, next, soleVoter }: GroupState): boolean =>
    soleVoter === undefined
      ? !isSame(voters) && (next === null || !isSame(next.voters))
      : !isSame([soleVoter]) && !isSameElectorate(groupState.next?.voters ?? [], [soleVoter]);
  return [...earlier, ...(given === null ? [] : [given])].some(
    (each) => now < each.untilMs && isFormer(each.groupState),
  );
}

/**
 * Persists how long a promise may bind this voter after a restart. The value shrinks once half of it has sufficed for
 * its whole duration, by which time every longer promise has expired. A smaller reduction is not worthwhile, because
 * the next longer request would have to wait for the disk.
 */
export function noteLength(kernel: Kernel, lengthMs: number): void {
  if (lengthMs > kernel.record.longestLeaseMs) save(kernel, { longestLeaseMs: lengthMs });
  const { promises, now, config } = kernel;
  const { longestLeaseMs } = kernel.record;
  const maxMs = Math.max(promises.recent.maxMs, lengthMs);
  promises.recent = { ...promises.recent, maxMs };
  const isBusy = kernel.muted !== null || kernel.writing !== null;
  if (isBusy || now - promises.recent.sinceMs <= longestLeaseMs) return;
  promises.recent = { sinceMs: now, maxMs: lengthMs };
  const neededMs = Math.max(maxMs, promiseMs(config));
  if (2 * neededMs > longestLeaseMs) return;
  save(kernel, { longestLeaseMs: neededMs });
  // The shorter length may reach the disk at any time now, so a longer lease must wait until its length is persisted
  // again.
  kernel.durable = { ...kernel.durable, longestLeaseMs: neededMs };
}
