// Delays a removal from a synchronous group until enough remaining replicas have every acknowledged write.

import { isRuleOn } from '../model/config.js';
import type { ServerId } from '../model/ids.js';
import { lagBehind } from '../model/position.js';
import type { Position, ServerReport } from '../model/report.js';
import type { Outcome } from '../model/request.js';
import { serversOf } from '../kernel/index.js';
import type { Underway, Update } from '../state/leadership.js';
import { hurry, masterHealth, positionOf, type PendingRequest, type State } from '../state/state.js';
import { afterChange } from '../members/membership.js';
import { isReachable } from '../detection/verdict.js';
import { acknowledgementsOf } from '../synchronous/acknowledgements.js';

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
  const behind = staying.filter((each) => {
    const position = positionOf(state, each);
    return mark === null || position === null || !isReachable(state, each) || lagBehind(mark, position) !== 0;
  });
  return staying.length - behind.length >= acknowledgements
    ? null
    : { kind: 'noDataQuorum', server, acknowledgements, behind };
}

function masterReportSince(state: State, sinceMs: number): ServerReport | null {
  const { report = null, reportedAtMs = null } = masterHealth(state) ?? {};
  return report?.role === 'master' && reportedAtMs !== null && reportedAtMs > sinceMs ? report : null;
}
