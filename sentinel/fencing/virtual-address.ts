// Keeps the virtual addresses on the writable master's host, and on no other.

import { isRuleOn } from '../model/config.js';
import { hostOf } from '../model/ids.js';
import type { InputOf, VirtualAddressResult } from '../model/input.js';
import type { VirtualAddressNote } from '../model/message.js';
import { isLocalServer, localMaster, localServer } from '../kernel/index.js';
import { emit, emitEvent, type State } from '../state/state.js';
import { isDue, NEVER, startTimer } from '../state/timers.js';
import { holdsLease, isAcquiringLease, leaseEndMs, leaseInUse } from '../lease/lease.js';

const RELEASE_RETRY_MS = 50;

/**
 * The local monitor claims the addresses once its server is unfenced, extends the claim with its lease, and releases
 * them before another host can claim them.
 */
export function reconcileVirtualAddress(state: State): void {
  if (!state.config.hasVirtualAddress) return;
  noteExpected(state);
  const { virtualAddress: address } = state;
  if (address.state !== 'free' && address.state !== 'held') startTimer(state, 'virtualAddress');
  if (mayHold(state)) return maybeClaim(state);
  if (address.state === 'free' || address.state === 'releasing') return;
  if (address.state === 'unknown' && (isLeftAlone(state) || !isDue(state, 'virtualAddress', address.retryAtMs))) return;
  if (!isRuleOn(state.config, 'release-address')) return;
  address.state = 'releasing';
  emit(state, { kind: 'releaseVirtualAddress', timeoutMs: state.periods.fenceLeadMs });
}

/** Extends the claim after a renewal of the lease. It needs no step. */
export function extendClaim(state: State): void {
  const isCurrent = state.liveness.now < leaseEndMs(state);
  if (state.virtualAddress.state === 'held' && isCurrent && mayHold(state)) maybeClaim(state);
}

/** Asks the shell to prepare, once, when the local server is about to become master. */
function noteExpected(state: State): void {
  const { groupState } = state.record;
  const isTarget = groupState !== null && groupState.target !== null && isLocalServer(state, groupState.target);
  const isExpected = isTarget || state.fence.state === 'unfencing';
  if (isExpected === state.virtualAddress.isExpected) return;
  state.virtualAddress.isExpected = isExpected;
  if (isExpected) emit(state, { kind: 'prepareVirtualAddress' });
}

type AddressInput = InputOf<'virtualAddressMoved' | 'virtualAddressWarning' | 'addressConflict' | 'addressRepaired'>;

export function onVirtualAddressInput(state: State, input: AddressInput): void {
  if (input.kind === 'virtualAddressWarning') return onWarning(state, input.text);
  if (input.kind === 'virtualAddressMoved')
    return (input.action === 'claimVirtualAddress' ? onClaimed : onReleased)(state, input.result);
  state.virtualAddress.incident = { text: input.text, atMs: state.now };
  state.isHeartbeatDue = true;
  emitEvent(state, input);
}

function onReleased(state: State, result: VirtualAddressResult): void {
  const { virtualAddress: address } = state;
  if (address.state !== 'releasing') return;
  if (result.isDone) {
    if (address.untilMs > Number.NEGATIVE_INFINITY) emitEvent(state, { kind: 'addressReleased' });
    Object.assign(address, { state: 'free', untilMs: NEVER, problem: null });
    return;
  }
  Object.assign(address, { state: 'unknown', retryAtMs: state.now + RELEASE_RETRY_MS });
  noteProblem(state, result.reason);
}

/**
 * Whether this host may hold the addresses. In a switchover that this monitor leads, they stay until the old master is
 * demoted, shortly before the successor accepts writes. A remote leader can only have been elected after the promises
 * to this monitor expired.
 */
function mayHold(state: State): boolean {
  const { leadership, record } = state;
  if (state.fence.state !== 'unfenced' || !holdsLease(state)) return false;
  return record.groupState?.phase !== 'switchover' || BEFORE_PROMOTION.has(leadership.state);
}

const BEFORE_PROMOTION = new Set(['recording', 'preparing', 'holding', 'synchronizing', 'demoting']);

/** Claims the addresses, and extends the claim whenever the lease has grown by an eighth of its length. */
function maybeClaim(state: State): void {
  const { virtualAddress: address } = state;
  const untilMs = leaseEndMs(state);
  const stepMs = leaseInUse(state).lengthMs / 8;
  if (address.state === 'releasing') return;
  const isBegun = address.state === 'claiming' || address.state === 'held';
  if (isBegun && untilMs < address.untilMs + stepMs) return;
  if (!isBegun) address.state = 'claiming';
  state.virtualAddress.untilMs = untilMs;
  emit(state, { kind: 'claimVirtualAddress', untilMs, timeoutMs: state.config.actionTimeoutMs });
}

function onClaimed(state: State, result: VirtualAddressResult): void {
  const { virtualAddress: address } = state;
  if (address.state !== 'claiming' && address.state !== 'held') return;
  if (result.isDone) {
    if (address.state === 'held') return;
    Object.assign(address, { state: 'held', problem: null });
    state.isHeartbeatDue = true;
    emitEvent(state, { kind: 'addressAcquired' });
    return;
  }
  // Some of the addresses may have been assigned anyway. The next claim retries the missing ones.
  if (address.state === 'held') address.state = 'claiming';
  noteProblem(state, result.reason);
}

/** Whether to leave the addresses in place while a restarted local monitor reacquires its lease, and unfences. */
function isLeftAlone(state: State): boolean {
  const { virtualAddress, fence } = state;
  if (virtualAddress.untilMs !== Number.NEGATIVE_INFINITY || fence.state === 'fenced') return false;
  const mayBeMaster = state.record.groupState === null || localMaster(state) !== null;
  return (isAcquiringLease(state) && mayBeMaster) || (fence.state === 'unfencing' && holdsLease(state));
}

function noteProblem(state: State, reason: string): void {
  if (state.virtualAddress.problem === reason) return;
  state.virtualAddress.problem = reason;
  state.isHeartbeatDue = true;
  emitEvent(state, { kind: 'addressError', text: reason });
}

/**
 * Records a problem that would make the addresses unusable on this host; null clears it. An arbiter does not report it,
 * because it never holds them, and may be on another network.
 */
function onWarning(state: State, text: string | null): void {
  if (state.virtualAddress.doubt === text) return;
  state.virtualAddress.doubt = text;
  state.isHeartbeatDue = true;
  if (localServer(state) === null) return;
  emitEvent(state, text === null ? { kind: 'addressWarningCleared' } : { kind: 'addressWarning', text });
}

/** How long an incident is shown. */
const INCIDENT_MS = 60_000;

/** This host's virtual address problems, which every monitor displays. */
export function virtualAddressNotes(state: State): readonly VirtualAddressNote[] {
  const { incident, doubt, problem } = state.virtualAddress;
  const host = hostOf(state.config.self);
  const notes: VirtualAddressNote[] = [];
  if (problem !== null) notes.push({ kind: 'virtualAddressProblem', host, reason: problem });
  if (doubt !== null && doubt !== problem && localServer(state) !== null)
    notes.push({ kind: 'virtualAddressWarning', host, reason: doubt });
  if (incident !== null && !isDue(state, 'memory', incident.atMs + INCIDENT_MS))
    notes.push({ kind: 'virtualAddressIncident', host, reason: incident.text });
  return notes;
}

/** Whether this host has released all virtual addresses, so that another may claim them. */
export function isVirtualAddressFree(state: State): boolean {
  const { config, virtualAddress } = state;
  return !config.hasVirtualAddress || virtualAddress.state === 'free' || !isRuleOn(config, 'release-address');
}
