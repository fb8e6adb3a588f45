// A fixed master for a group with two voters. Its local monitor is the sole voter, so it needs nothing from the other
// host. README.md has the safety argument.

import { currentVoters, localMonitorOf, soleVoterOf } from '../kernel/index.js';
import { isAtRest } from '../model/group-state.js';
import type { MonitorId } from '../model/ids.js';
import type { Amendments } from '../state/leadership.js';
import type { State } from '../state/state.js';
import { usableVoters } from './members.js';

/** By the group state or by the settings, which differ for a moment after either has changed. */
export function isMasterFixed(state: State): boolean {
  return soleVoterOf(state) !== undefined || wantedSoleVoter(state) !== undefined;
}

/** The sole voter that the settings call for under the current master, if any. */
export function wantedSoleVoter(state: State): MonitorId | undefined {
  const { config, record } = state;
  if (config.hasFixedMaster !== true || record.groupState === null || !hasTwoVoters(state)) return undefined;
  return localMonitorOf(state, record.groupState.master) ?? undefined;
}

/**
 * The amendment that brings the sole voter in line with the settings, or null. Only the master's local monitor makes it,
 * and only while the other can vote: the group needs both until it is complete.
 */
export function soleVoterStep(state: State): Amendments | null {
  const [{ groupState }, soleVoter] = [state.record, wantedSoleVoter(state)];
  if (groupState === null || groupState.soleVoter === soleVoter || !isAtRest(groupState)) return null;
  if (localMonitorOf(state, groupState.master) !== state.config.self || usableVoters(state).length < 2) return null;
  return { proposed: { soleVoter: undefined }, decided: soleVoter === undefined ? null : { soleVoter } };
}

function hasTwoVoters(state: State): boolean {
  return currentVoters(state).length === 2 && state.record.groupState?.next === null;
}
