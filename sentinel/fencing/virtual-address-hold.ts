import { isVirtualAddressFree } from './virtual-address-free.js';
import { newVirtualAddressHold, type VirtualAddressHold } from '../state/virtual-address-state.js';
import type { Action } from '../model/action.js';
import type { VirtualAddressResult } from '../model/input.js';
import { holdsLease, isRegaining, leaseEndMs } from '../lease/lease.js';
import { isKeptHere } from '../members/members.js';
import type { Position } from '../model/report.js';
import { isRuleOn } from '../model/switchable-rules.js';
import { emit, emitEvent, type State } from '../state/state.js';

/** Time from a failed release to the next attempt, in ms. */
const RELEASE_RETRY_MS = 50;

/**
 * Keeps the virtual addresses on the host where the master takes writes, and nowhere else. The local monitor claims them when
 * its server is open, extends the claim with its lease, and removes them before another host can have them.
 */
export function tendVirtualAddress(state: State): void {
  if (!state.config.hasVirtualAddress) return;
  noteExpected(state);
  const { virtualAddress: address } = state;
  if (mayHold(state)) return maybeClaim(state);
  if (address.state === 'free' || address.state === 'releasing') return;
  if (address.state === 'unknown' && (isLeftAlone(state) || state.now < address.retryAtMs)) return;
  if (!isRuleOn(state.config, 'release-address')) return;
  become(state, { state: 'releasing' });
  emit(state, { kind: 'releaseVirtualAddress', timeoutMs: state.periods.fenceLeadMs });
}

/** Tells the shell once to prepare when a server of this host is to become the master or is being opened. */
function noteExpected(state: State): void {
  const { groupState } = state.record;
  const isTarget = groupState !== null && groupState.target !== null && isKeptHere(state, groupState.target);
  const isExpected = isTarget || state.guard.state === 'opening';
  if (isExpected === state.virtualAddress.isExpected) return;
  state.virtualAddress = { ...state.virtualAddress, isExpected };
  if (isExpected) emit(state, { kind: 'prepareVirtualAddress' });
}

/** How a claim or a release ended. */
export function onAddressed(
  state: State,
  action: 'claimVirtualAddress' | 'releaseVirtualAddress',
  result: VirtualAddressResult,
): void {
  const { virtualAddress: address } = state;
  if (action === 'claimVirtualAddress') return onClaimed(state, result);
  if (address.state !== 'releasing') return;
  if (result.isDone) {
    if (address.untilMs > Number.NEGATIVE_INFINITY) emitEvent(state, { kind: 'addressReleased' });
    const { incident, doubt, isExpected } = address;
    state.virtualAddress = { ...newVirtualAddressHold(false, state.now), incident, doubt, isExpected };
    return;
  }
  become(state, { state: 'unknown', retryAtMs: state.now + RELEASE_RETRY_MS });
  noteProblem(state, result.reason);
}

/**
 * Whether a switchover has to wait: the group state may name the successor only after this host has released the addresses.
 */
export function waitsForVirtualAddress(state: State, action: Action): boolean {
  const { leadership } = state;
  const isMove = leadership.state === 'promoting' && leadership.task.kind === 'switchover';
  return action === 'promote' && isMove && !isVirtualAddressFree(state);
}

/** The successor is promoted, but the group state must not name it as master yet. */
export function awaitVirtualAddress(state: State, position: Position | null): void {
  if (state.leadership.state === 'promoting') state.leadership = { ...state.leadership, promoted: { position } };
}

/**
 * Whether this host may have the addresses. In a switchover that this monitor leads, they stay until the old master
 * is demoted: soon after that the successor takes writes. A leader elsewhere was elected by voters whose promises had
 * ended.
 */
function mayHold(state: State): boolean {
  const { leadership, record } = state;
  if (state.guard.state !== 'open' || !holdsLease(state)) return false;
  return record.groupState?.phase !== 'switchover' || BEFORE_PROMOTION.has(leadership.state);
}

const BEFORE_PROMOTION: ReadonlySet<string> = new Set(['recording', 'nearing', 'holding', 'equalising', 'demoting']);

/** Claims the addresses, and extends the claim whenever the lease has grown by an eighth of its length. */
function maybeClaim(state: State): void {
  const { virtualAddress: address } = state;
  const untilMs = leaseEndMs(state);
  const stepMs = (state.config.lease?.lengthMs ?? 0) / 8;
  if (address.state === 'releasing') return;
  const isBegun = address.state === 'claiming' || address.state === 'held';
  if (isBegun && untilMs < address.untilMs + stepMs) return;
  if (!isBegun) become(state, { state: 'claiming' });
  state.virtualAddress = { ...state.virtualAddress, untilMs };
  emit(state, { kind: 'claimVirtualAddress', untilMs, timeoutMs: state.config.actionTimeoutMs });
}

function onClaimed(state: State, result: VirtualAddressResult): void {
  const { virtualAddress: address } = state;
  if (address.state !== 'claiming' && address.state !== 'held') return;
  if (result.isDone) {
    if (address.state === 'held') return;
    become(state, { state: 'held', problem: null });
    state.isHeartbeatDue = true;
    emitEvent(state, { kind: 'addressAcquired' });
    return;
  }
  // Some of the addresses may be on this host all the same. The next claim tries the missing ones again.
  if (address.state === 'held') become(state, { state: 'claiming' });
  noteProblem(state, result.reason);
}

/** Whether the addresses stay while a restarted local monitor asks for its lease again: it may have a right to them. */
function isLeftAlone(state: State): boolean {
  const isOfFormerRun = state.virtualAddress.untilMs === Number.NEGATIVE_INFINITY;
  return isRegaining(state) && isOfFormerRun && state.guard.state !== 'fenced';
}

function noteProblem(state: State, reason: string): void {
  if (state.virtualAddress.problem === reason) return;
  state.virtualAddress = { ...state.virtualAddress, problem: reason };
  state.isHeartbeatDue = true;
  emitEvent(state, { kind: 'addressError', text: reason });
}

function become(state: State, change: Partial<VirtualAddressHold> & Pick<VirtualAddressHold, 'state'>): void {
  state.virtualAddress = { ...state.virtualAddress, ...change, sinceMs: state.now };
}
