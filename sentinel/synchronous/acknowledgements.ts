// Changes the number of synchronous replicas while the group runs. A failover must never rely on more acknowledgements
// than the lost master waited for, so the group state holds both numbers. README.md has the safety argument.

import { isRuleOn } from '../model/config.js';
import { isAtRest, type Acknowledgements, type Amendment } from '../model/group-state.js';
import type { ServerId } from '../model/ids.js';
import { lagBehind } from '../model/position.js';
import type { Position, ServerReport } from '../model/report.js';
import { localMaster, serversOf } from '../kernel/index.js';
import type { Amendments } from '../state/leadership.js';
import { healthOf, type State } from '../state/state.js';
import { startTimer } from '../state/timers.js';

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

function has(state: State, server: ServerId, mark: Position): boolean {
  const { report, isDown } = healthOf(state, server);
  const position = isDown ? null : (report?.position ?? null);
  return position !== null && lagBehind(mark, position) === 0;
}
