import type { ServerHealth } from '../state/detector.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import type { Given } from '../state/lease-book.js';
import { askedLengthMs, mostLengthMs, noteLength } from './lease-length.js';
import { electorates, isEnough, isMember, isPresent, keeperOf, neededOf, votersOf } from '../members/members.js';
import type { Heartbeat, LeaseRequest } from '../model/message.js';
import type { VoteRefusal } from '../model/outcome.js';
import { mostLateMs } from '../members/pace.js';
import { isRuleOn } from '../model/switchable-rules.js';
import { healthOf, viewOf } from '../state/server-health.js';
import { announce, send, sendAll, type State } from '../state/state.js';
import { compareTables, type Table } from '../model/table.js';
import { lacksToken } from './token.js';
import { isBlind, unguardedUntilMs } from './unguarded.js';

/** The server on this host if the table names it as the master: this monitor may hold a lease for it. */
export function keptMaster(state: State): ServerId | null {
  const { table } = state.record;
  if (state.config.lease === null || table === null || table.phase === 'promoting') return null;
  return keeperOf(state, table.master) === state.config.self ? table.master : null;
}

/** Whether a majority has promised, and keeps the promise for longer than it takes to fence. */
export function holdsLease(state: State): boolean {
  return keptMaster(state) !== null && state.now < leaseEndMs(state);
}

/** When the lease counts as lost: early enough to fence before the promises end, even if this monitor acts late. */
export function leaseEndMs(state: State): number {
  return state.lease.heldUntilMs - state.periods.fenceLeadMs - mostLateMs(state);
}

/**
 * Whether this monitor has only just begun to ask for a lease: it was started, or the group got its first table. A
 * server that takes writes is left alone during this time.
 */
export function isRegaining({ now, periods, tableSinceMs }: State): boolean {
  return now - tableSinceMs < periods.regainMs;
}

/**
 * The lease request for the next heartbeat; null when this monitor has nothing to ask. It asks even if its disk is
 * full: a monitor that cannot write cannot vote for another candidate either.
 */
export function requestLease(state: State, seq: number): LeaseRequest | null {
  const master = keptMaster(state);
  const { table } = state.record;
  const length = state.config.lease;
  if (master === null || table === null || length === null) return null;
  if (!canPromise(state, state.config.self) || isBlind(viewOf(state, healthOf(state, master)))) return null;
  if (healthOf(state, master).isDown && !mayGetLease(state, table)) return null;
  // Without its disk the keeper cannot write the table for a token. Another server must take over.
  if (state.muted !== null && healthOf(state, master).isDown && lacksToken(state, master)) return null;
  const lengthMs = askedLengthMs(state, length);
  const { lease } = state;
  noteLength(state, lengthMs);
  lease.asked.set(seq, { atMs: state.now, lengthMs });
  for (const [older, asked] of lease.asked) {
    if (state.now < asked.atMs + asked.lengthMs) break;
    lease.asked.delete(older);
  }
  promise(state, { keeper: state.config.self, lengthMs, table });
  countLease(state);
  return { lengthMs };
}

/**
 * Whether enough voters could promise. If not, requests only bind the few that do, and the majority may need their votes
 * to replace the fenced master.
 */
function mayGetLease(state: State, { epoch }: Table): boolean {
  const promisedBy = (voter: MonitorId): number =>
    voter === state.config.self ? state.record.promised : (state.peers.get(voter)?.heartbeat?.promised ?? 0);
  return isEnough(state, (voter) => isPresent(state, voter) && promisedBy(voter) <= epoch);
}

/** Whether the server is down for another reason than a fence. A fenced master is healthy: it only lacks a lease. */
export function isOutOfUse({ isDown, evidence }: ServerHealth): boolean {
  return isDown && evidence !== 'fenced';
}

/**
 * A keeper asks for a lease. The voter promises it only if both have the same table and the voter has promised no
 * higher epoch. The promise runs from now, which is later than the moment from which the keeper counts. Its length must
 * be on disk first, because the voter needs it after a restart.
 */
export function onLeaseRequest(state: State, from: MonitorId, beat: Heartbeat): void {
  const { table, promised } = state.record;
  const request = beat.lease;
  if (request === null || table === null || !canPromise(state, from)) return;
  if (table.phase === 'promoting' || keeperOf(state, table.master) !== from) return;
  if (compareTables(table, beat.version) !== 0 || promised > table.epoch) return;
  const mostMs = mostLengthMs(state.config);
  if (request.lengthMs > mostMs) return;
  // The keeper also reports the longest lease that any voter promised. A voter that loses its memory asks this one for
  // it.
  noteLength(state, Math.min(mostMs, Math.max(request.lengthMs, beat.longestLeaseMs)));
  if (request.lengthMs > state.durable.longestLeaseMs) return;
  promise(state, { keeper: from, lengthMs: request.lengthMs, table });
  send(state, from, { kind: 'leased', seq: beat.seq });
}

/**
 * Whether this voter knows its earlier promises, and no other keeper may still rely on one. It needs no disk here: a
 * voter that cannot write votes for nobody.
 */
function canPromise(state: State, keeper: MonitorId): boolean {
  const { given } = state.lease;
  const { self } = state.config;
  const isFree = given === null || state.now >= given.untilMs || given.keeper === keeper || given.keeper === self;
  return isFree && !mayOweSuccessor(state) && !state.isBlank && isMember(state, self);
}

/**
 * A restart may have cost this voter the table that ended a planned move, and its promise to the new keeper. That is
 * not so if that keeper has no later table itself.
 */
function mayOweSuccessor(state: State): boolean {
  const { table } = state.record;
  if (table?.phase !== 'handover' || table.target === null || state.now >= forgottenUntilMs(state)) return false;
  const keeper = keeperOf(state, table.target);
  if (keeper === null || keeper === state.config.self) return false;
  return !isPresent(state, keeper) || compareTables(state.peers.get(keeper)?.heartbeat?.version ?? null, table) > 0;
}

function promise(
  state: State,
  { keeper, lengthMs, table }: Pick<Given, 'keeper' | 'table'> & { lengthMs: number },
): void {
  const { lease, now } = state;
  const before = lease.given !== null && now < lease.given.untilMs ? lease.given : null;
  const isRenewal = before?.keeper === keeper && before.table === table;
  const left = before === null || before.table === table ? lease.earlier : [...lease.earlier, before];
  lease.earlier = left.filter(({ untilMs }) => now < untilMs);
  // A keeper that asks for a shorter lease than before still relies on the earlier promise, also under a new table.
  const untilMs = Math.max(now + lengthMs, before?.keeper === keeper ? before.untilMs : now);
  lease.given = { keeper, sinceMs: isRenewal ? before.sinceMs : now, untilMs, table };
}

/** A voter gave its promise. */
export function onLeased(state: State, from: MonitorId, seq: number): void {
  const asked = state.lease.asked.get(seq);
  if (asked === undefined || !votersOf(state).includes(from) || keptMaster(state) === null) return;
  const untilMs = asked.atMs + asked.lengthMs - marginMs(state, asked.lengthMs);
  state.lease.promisedUntilMs.set(from, Math.max(untilMs, state.lease.promisedUntilMs.get(from) ?? untilMs));
  countLease(state);
}

/**
 * Safety margin for clocks that run at different rates: the configured one, or a tenth of the lease if that is more.
 */
function marginMs({ config }: State, lengthMs: number): number {
  return isRuleOn(config, 'margin') ? Math.max(config.lease?.marginMs ?? 0, lengthMs / 10) : 0;
}

/** The keeper gives its lease back because its server cannot serve any more: its voters are free at once. */
export function releaseLease(state: State): void {
  const { lease } = state;
  const hadAsked = lease.given?.keeper === state.config.self || lease.promisedUntilMs.size > 0;
  dropLease(state);
  if (lease.given?.keeper === state.config.self) lease.given = null;
  if (!hadAsked) return;
  announce(state, { kind: 'leaseReleased' });
  sendAll(state, { kind: 'release' });
}

/** The keeper gave its lease back. */
export function onRelease(state: State, from: MonitorId): void {
  if (state.lease.given?.keeper === from) state.lease.given = null;
}

/** The peer has the same table as this monitor. If its server is no longer the master there, it has dropped its lease. */
export function onSameTable(state: State, peer: MonitorId): void {
  const { table } = state.record;
  if (table === null || state.lease.given?.keeper !== peer || keeperOf(state, table.master) === peer) return;
  onRelease(state, peer);
  state.isHeartbeatDue = true;
}

/** Forgets every promise that was made to this monitor; acknowledgements that come later do not count. */
export function dropLease(state: State): void {
  const { lease } = state;
  lease.asked.clear();
  lease.promisedUntilMs.clear();
  lease.heldUntilMs = Number.NEGATIVE_INFINITY;
}

/** Why this voter may not vote for `candidate` now because of a promise; null when it may. */
export function leaseForbids(state: State, candidate: MonitorId): VoteRefusal | null {
  const { given } = state.lease;
  const isBound = given !== null && given.keeper !== candidate && state.now < given.untilMs;
  if (isBound && isRuleOn(state.config, 'lease-promise')) {
    return { kind: 'leasePromised', keeper: given.keeper, leftMs: Math.ceil(given.untilMs - state.now) };
  }
  const waitMs = forgottenUntilMs(state) - state.now;
  if (waitMs > 0) return { kind: 'leaseForgotten', leftMs: Math.ceil(waitMs) };
  const unguardedMs = unguardedUntilMs(state) - state.now;
  return unguardedMs > 0 ? { kind: 'masterUnguarded', leftMs: Math.ceil(unguardedMs) } : null;
}

/** For how much longer this voter keeps its promise, and to whom; null when it keeps none. */
export function promiseLeft(state: State): Heartbeat['promise'] {
  const { given } = state.lease;
  if (given === null || state.now >= given.untilMs) return null;
  return { keeper: given.keeper, leftMs: Math.round(given.untilMs - state.now) };
}

/** For how much longer this keeper lets its server take writes; null when it does not. */
export function heldMs(state: State): number | null {
  const isOpen = state.guard.state === 'open' && holdsLease(state);
  return isOpen ? Math.round(leaseEndMs(state) - state.now) : null;
}

/** When this voter's promises let it vote for any candidate; a time in the past means now. */
export function freeAtMs(state: State): number {
  const { given } = state.lease;
  const promisedMs = given === null || given.keeper === state.config.self ? 0 : given.untilMs;
  return Math.max(promisedMs, abstainsUntilMs(state));
}

/** Until when this voter votes for nobody, not even for the keeper of the master. */
export function abstainsUntilMs(state: State): number {
  return Math.max(forgottenUntilMs(state), unguardedUntilMs(state));
}

/** Until when a restarted voter may be bound by a promise that it has forgotten. */
function forgottenUntilMs({ config, lease }: State): number {
  return isRuleOn(config, 'wait-after-restart') ? lease.owedUntilMs : 0;
}

/**
 * The lease lasts as long as the shortest promise that it needs. It stays valid when the voters change once: they do
 * not agree to a second change until the promises have ended.
 */
function countLease(state: State): void {
  const untilMs = Math.min(...electorates(state).map((voters) => neededUntilMs(state, voters)));
  if (Number.isFinite(untilMs)) state.lease.heldUntilMs = Math.max(state.lease.heldUntilMs, untilMs);
}

/**
 * Until when enough of these voters keep their promise. This monitor keeps its own without being asked. Like every voter
 * it gives none after a vote in a later epoch: that vote may have elected another leader.
 */
function neededUntilMs(state: State, voters: readonly MonitorId[]): number {
  const { lease, config, now, record } = state;
  const lengthMs = config.lease?.lengthMs ?? 0;
  const hasVoted = record.promised > (record.table?.epoch ?? 0);
  const ownMs = hasVoted ? Number.NEGATIVE_INFINITY : now + lengthMs - marginMs(state, lengthMs);
  const untilMs = (voter: MonitorId): number =>
    voter === config.self ? ownMs : (lease.promisedUntilMs.get(voter) ?? Number.NEGATIVE_INFINITY);
  const sorted = voters.map(untilMs).toSorted((a, b) => b - a);
  return sorted[neededOf(state, voters) - 1] ?? Number.NEGATIVE_INFINITY;
}
