import { successors } from '../detection/successor.js';
import { TELL_TIMEOUT_MS } from '../fencing/master-open.js';
import { askedLengthMs } from '../lease/lease-length.js';
import { freeAtMs } from '../lease/lease.js';
import { actionTimeoutMs, electionMs, majorityTripMs, positionWaitMs, usualMs, writeMs } from '../members/pace.js';
import { hostOf, type ServerId } from '../model/ids.js';
import type { State } from '../state/state.js';
import { withoutHost } from './without-host.js';

/**
 * How long each part of a failover may take at present if the master's host is lost, in ms. All attempts are taken to
 * succeed the first time.
 */
export interface FailoverBudget {
  /** Until the quorum finds the master down, and the positions of the replicas are known. */
  readonly noticeMs: number;
  /** Until the lease of the old master has ended, and a monitor stands for election. Runs beside `noticeMs`. */
  readonly fenceMs: number;
  /** Until a leader is elected, and its plan is on the disks of a majority. */
  readonly voteMs: number;
  /** Until the new master takes writes. */
  readonly promoteMs: number;
  /** Until the virtual addresses are on its host; null where there are none. */
  readonly addressMs: number | null;
}

/** The budget of a failover from this master; null when nobody could take its place. */
export function failoverBudget(state: State, master: ServerId): FailoverBudget | null {
  const after = withoutHost(state, hostOf(master));
  const successor = after === null ? undefined : successors(after)[0];
  if (after === null || successor === undefined) return null;
  const { config, periods, now } = after;
  const noticeMs = periods.probeMs + config.downAfterMs + usualMs(state, master) + majorityTripMs(after);
  const boundMs = config.lease === null ? 0 : Math.max(askedLengthMs(after, config.lease), freeAtMs(after) - now);
  const openMs = config.lease === null ? 0 : TELL_TIMEOUT_MS;
  return {
    noticeMs: Math.round(noticeMs + (config.confirmDelayMs ?? 0) + positionWaitMs(after)),
    fenceMs: Math.round(boundMs + positionWaitMs(after)),
    voteMs: Math.round(electionMs(after) + writeMs(after)),
    promoteMs: Math.round(actionTimeoutMs(after, successor) + writeMs(after) + openMs),
    addressMs: config.hasVirtualAddress ? config.actionTimeoutMs : null,
  };
}
