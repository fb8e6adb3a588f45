// Changes the number of synchronous replicas, or removes one, while the group runs. A failover must never rely on more
// copies than the lost master waited for, so the others first catch up. README.md has the safety argument.

import { isRuleOn } from '../model/config.js';
import { isAtRest, type Acknowledgements, type Amendment } from '../model/group-state.js';
import type { ServerId } from '../model/ids.js';
import { lagBehind, type Position } from '../model/position.js';
import type { ServerReport } from '../model/report.js';
import type { Outcome } from '../model/request.js';
import { localMaster, serversOf } from '../kernel/index.js';
import type { Amendments, Underway, Update } from '../state/leadership.js';
import { healthOf, hurry, masterHealth, positionOf, type PendingRequest, type State } from '../state/state.js';
import { startTimer } from '../state/timers.js';
import { afterChange } from '../members/membership.js';
import { isReachable } from '../detection/verdict.js';

/**
 * The numbers in force: those of the group state or, before there is one, the configured number. A running master must
 * take `required`, and the replicas that count, only from a monitor that holds the lease. Any other may have an old
 * group state, or none.
 */
export function acknowledgementsOf({ config, record }: State): Acknowledgements {
  const { acknowledgements: configured = 0 } = config;
  const own = { required: configured, guaranteed: configured };
  return isRuleOn(config, 'agreed-acknowledgements') ? (record.groupState?.acknowledgements ?? own) : own;
}

/** The next step towards the configured number, or null. Only the master's local monitor takes these steps. */
export function acknowledgementsStep(state: State): Amendments | null {
  const { groupState } = state.record;
  const wanted = state.config.acknowledgements;
  if (groupState?.acknowledgements === undefined || wanted === undefined) return null;
  const { required, guaranteed } = groupState.acknowledgements;
  if (wanted === required && wanted === guaranteed) return null;
  const master = localMaster(state);
  if (master === null || !isAtRest(groupState) || healthOf(state, master).isDown) return null;
  startTimer(state, 'amendment');
  if (wanted > required) return { proposed: numbers(wanted, guaranteed) };
  // Also while a raise is incomplete: some monitor may have a version that completes it, which must be superseded first.
  const lower = Math.min(wanted, guaranteed);
  if (wanted < required) return { proposed: numbers(required, lower), decided: numbers(wanted, lower) };
  if (!isReplicated(state, master, wanted)) return null;
  return { proposed: numbers(required, guaranteed), decided: numbers(wanted, wanted) };
}

/** The numbers of the first group state. Its master may have waited for fewer replicas than this leader is set to. */
export function firstAcknowledgements(state: State, master: ServerId): Amendment {
  const count = state.config.acknowledgements;
  if (count === undefined) return {};
  const waitsFor = healthOf(state, master).report?.waitsFor ?? 0;
  return numbers(count, waitsFor > 0 ? Math.min(count, waitsFor) : count);
}

function numbers(required: number, guaranteed: number): Amendment {
  return { acknowledgements: { required, guaranteed } };
}

/**
 * Records the master's position once it waits for the required number. Earlier writes may be on fewer replicas. The
 * grace period covers server processes that apply the setting later than the one that reports it.
 */
export function noteEnforcement(state: State, server: ServerId, { waitsFor = 0, position }: ServerReport): void {
  const { required = 0, guaranteed = 0 } = state.record.groupState?.acknowledgements ?? {};
  if (required === guaranteed || localMaster(state) !== server) return;
  if (waitsFor < required) {
    state.enforcement = null;
    return;
  }
  const { sinceMs, mark } = state.enforcement ?? { sinceMs: state.now, mark: null };
  state.enforcement = { sinceMs, mark: mark ?? (state.now - sinceMs >= state.periods.graceMs ? position : null) };
}

/** Whether this many replicas have every write from before the master waited for that many. */
function isReplicated(state: State, master: ServerId, count: number): boolean {
  const mark = state.enforcement?.mark ?? null;
  if (!isRuleOn(state.config, 'replicate-before-guarantee')) return true;
  return mark !== null && serversOf(state).filter((each) => each !== master && has(state, each, mark)).length >= count;
}

function has(state: State, server: ServerId, mark: Position | null): boolean {
  const position = isReachable(state, server) ? positionOf(state, server) : null;
  return mark !== null && position !== null && lagBehind(mark, position) === 0;
}

/** Minimum timeout for a recorded removal. Meanwhile, commits wait for the remaining replicas. */
export const REMOVAL_TIMEOUT_MS = 5000;

/** The probe interval while a removal waits. */
const PROBE_MS = 50;

/**
 * The server that this order removes from a synchronous group, or null. It may hold the only second copy of a write, so
 * it must stop acknowledging and the others must catch up before it leaves (see README.md).
 */
export function leavingServer(state: State, order = state.record.groupState?.next?.order): ServerId | null {
  const { config } = state;
  if (order === undefined || acknowledgementsOf(state).required === 0 || !isRuleOn(config, 'data-quorum')) return null;
  return serversOf(state).find((server) => !order.includes(server)) ?? null;
}

/** The refusal if too few replicas would be left to acknowledge a write; null otherwise. */
export function fewAcknowledgers(state: State, order: readonly ServerId[]): Outcome | null {
  const acknowledgements = acknowledgementsOf(state).required;
  const left = order.length - 1;
  if (leavingServer(state, order) === null || left >= acknowledgements) return null;
  return { kind: 'tooFewAcknowledgers', acknowledgements, left };
}

/**
 * The obstacle to a removal that would make commits wait, because the other replicas are behind; null otherwise. Records
 * the position that they must reach.
 */
export function whyNotCaughtUp(state: State, request: PendingRequest): Outcome | null {
  const { change, sinceMs } = request;
  const server = change.kind === 'remove' ? leavingServer(state, afterChange(state, change).order) : null;
  if (server === null) return null;
  request.mark ??= masterReportSince(state, sinceMs)?.position ?? null;
  hurry(state, serversOf(state), PROBE_MS);
  return shortfall(state, server, request.mark);
}

/** Records the master's position, from its first report in which the leaving server acknowledges no more writes. */
export function maybeMarkRemoval(state: State, leadership: Underway<Update>): Underway<Update> {
  const { task, sinceMs } = leadership;
  const server = leavingServer(state);
  if (server === null) return leadership;
  hurry(state, serversOf(state), PROBE_MS);
  const report = masterReportSince(state, sinceMs);
  if (task.mark !== undefined || report?.acknowledgers?.includes(server) !== false || report.position === null)
    return leadership;
  return { ...leadership, task: { ...task, mark: report.position } };
}

/** Why a planned removal cannot complete yet, or null. */
export function whyNotRemovable(state: State, { task }: Underway<Update>): Outcome | null {
  const [server, master] = [leavingServer(state), state.record.groupState?.master];
  if (server === null || master === undefined) return null;
  if (task.mark === undefined) return { kind: 'stillAcknowledging', server, master };
  return shortfall(state, server, task.mark);
}

function shortfall(state: State, server: ServerId, mark: Position | null): Outcome | null {
  const acknowledgements = acknowledgementsOf(state).required;
  const staying = serversOf(state).filter((each) => each !== server && each !== state.record.groupState?.master);
  const behind = staying.filter((each) => !has(state, each, mark));
  if (staying.length - behind.length >= acknowledgements) return null;
  return { kind: 'noDataQuorum', server, acknowledgements, behind };
}

function masterReportSince(state: State, sinceMs: number): ServerReport | null {
  const { report = null, reportedAtMs = null } = masterHealth(state) ?? {};
  return report?.role === 'master' && reportedAtMs !== null && reportedAtMs > sinceMs ? report : null;
}
