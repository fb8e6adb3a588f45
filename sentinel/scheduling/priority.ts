// Orders the steps of a monitor's groups when it cannot take them all at once. Renewals need no step, and come first.

import type { Input } from '../model/input.js';
import type { Heartbeat } from '../model/message.js';
import { localMaster } from '../kernel/index.js';
import { masterHealth, type State } from '../state/state.js';
import { acquireByMs, leaseEndMs } from '../lease/lease.js';
import { followLinks } from '../consensus/heartbeat.js';
import { isUndisturbed } from './sleep.js';

/**
 * Most urgent first. `fence`: the lease of a writable master has ended. `change`: an election, a change of master or a
 * request for a lease is in progress. `news`: one may be needed. `routine`: probes and heartbeats of working groups.
 */
export const PRIORITIES = ['fence', 'change', 'news', 'routine'] as const;
export type Priority = (typeof PRIORITIES)[number];

/** The priority of the step for this input, or of a tick if it is null. */
export function priorityOf(state: State, input: Input | null, now: number): Priority {
  if (now >= fenceDeadline(state)) return 'fence';
  if (isChanging(state) || (input !== null && advancesChange(state, input))) return 'change';
  if (input !== null && (input.kind !== 'received' || input.message.kind !== 'heartbeat')) return 'news';
  const isReported = input?.message.kind === 'heartbeat' && isMasterSuspected(input.message);
  const isCalm = state.sleep.phase === 'asleep' ? isUndisturbed({ ...state, now }) : isWorking(state);
  return isCalm && !isReported ? 'routine' : 'news';
}

/**
 * When the local server must be fenced unless its lease is renewed; Infinity if it accepts no writes. A master may
 * accept them before its unfence is confirmed, and from an earlier run of this monitor.
 */
export function fenceDeadline(state: State): number {
  followLinks(state);
  const { fence } = state;
  if (fence.state === 'unfenced' || fence.state === 'unfencing') return leaseEndMs(state);
  if (fence.state !== 'unknown' || localMaster(state) === null) return Number.POSITIVE_INFINITY;
  return Math.max(leaseEndMs(state), acquireByMs(state) + 1);
}

/**
 * Whether the step for this input should wait until the sockets have been read. During a change, messages and responses
 * come in bursts, and one step for a burst also sends only one heartbeat.
 */
export function beginsBurst(state: State, input: Input): boolean {
  return state.sleep.phase !== 'asleep' && (input.kind === 'received' || input.kind === 'probed');
}

function isChanging({ leadership, record: { groupState, promised }, fence, unreportedSwitch }: State): boolean {
  const isElecting = promised > (groupState?.epoch ?? 0) || 'task' in leadership;
  return isElecting || (groupState?.target ?? unreportedSwitch) !== null || fence.state === 'unfencing';
}

function advancesChange({ config }: State, input: Input): boolean {
  if (input.kind !== 'received') return input.kind === 'performed' || input.kind === 'performedFor';
  const { message } = input;
  if (message.kind !== 'heartbeat') return message.kind !== 'release';
  return message.lease !== null && message.lease.grantedBy?.includes(config.self) !== true;
}

function isMasterSuspected({ master, views }: Heartbeat): boolean {
  return views.some(({ server, evidence }) => server === master && evidence !== null);
}

function isWorking(state: State): boolean {
  const { record, lease, isHeartbeatDue } = state;
  if (record.groupState === null || isHeartbeatDue || (lease.request !== null && lease.grants.size === 0)) return false;
  const master = masterHealth(state);
  return master === null || (master.evidence === null && master.report !== null);
}
