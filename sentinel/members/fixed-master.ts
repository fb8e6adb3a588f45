// A fixed master for a group with two voters. Its local monitor is the sole voter, so it needs nothing from the other
// host. README.md has the safety argument.

import { soleVoterOf } from '../kernel/index.js';
import { isAtRest } from '../model/group-state.js';
import type { MonitorId } from '../model/ids.js';
import type { Amendments } from '../state/leadership.js';
import type { State } from '../state/state.js';
import { usableVoters, masterMonitor } from './members.js';

/** By the group state or by the settings, which differ for a moment after either has changed. */
export function isMasterFixed(state: State): boolean {
  return soleVoterOf(state) !== undefined || wantedSoleVoter(state) !== undefined;
}

/** The sole voter that the settings call for under the current master, if any. */
export function wantedSoleVoter(state: State): MonitorId | undefined {
  const { voters, next } = state.record.groupState ?? {};
  const isFixed = state.config.hasFixedMaster === true && voters?.length === 2 && next === null;
  return isFixed ? (masterMonitor(state) ?? undefined) : undefined;
}

/**
 * The amendment that brings the sole voter in line with the settings, or null. Only the master's local monitor makes it,
 * and only while the other can vote: the group needs both until it is complete.
 */
export function soleVoterStep(state: State): Amendments | null {
  const [{ groupState }, soleVoter] = [state.record, wantedSoleVoter(state)];
  if (groupState === null || groupState.soleVoter === soleVoter || !isAtRest(groupState)) return null;
  if (masterMonitor(state) !== state.config.self || usableVoters(state).length < 2) return null;
  return { proposed: { soleVoter: undefined }, ...(soleVoter !== undefined && { decided: { soleVoter } }) };
}
