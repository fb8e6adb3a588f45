import { canActOn, serversOf } from '../members/members.js';
import type { ServerId } from '../model/ids.js';
import type { Outcome, Unfit } from '../model/outcome.js';
import { lagBehind } from '../model/position.js';
import { currentPause } from '../state/pause.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';
import { isAnswering, judgedReplicas, successors } from './successor.js';

/** Why not even an operator can promote the server; null when that is possible. Its history is never a reason. */
export function whyNotForcible(state: State, server: ServerId): Unfit | null {
  const { report } = healthOf(state, server);
  if (!isAnswering(state, server)) return 'unreachable';
  if (!canActOn(state, server)) return 'no-monitor';
  return report?.upstream?.isSyncing === true && report.hasData === false ? 'never-synced' : null;
}

/** The server that probably loses least in a forced promotion; null if none of them can be promoted. */
export function bestForcible(state: State, servers: readonly ServerId[] = serversOf(state)): ServerId | null {
  const isEmpty = (server: ServerId): number => Number(healthOf(state, server).report?.hasData === false);
  // The last master took the latest writes, so it has them unless its position shows that it has lost some.
  const lack = (server: ServerId): number =>
    knownLack(state, server) ?? (server === state.record.table?.master ? 0 : Number.MAX_SAFE_INTEGER);
  const offset = (server: ServerId): number => healthOf(state, server).report?.position?.offset ?? 0;
  const possible = servers.filter((server) => whyNotForcible(state, server) === null);
  return possible.toSorted((a, b) => isEmpty(a) - isEmpty(b) || lack(a) - lack(b) || offset(b) - offset(a))[0] ?? null;
}

/** How many bytes of the master's writes the server lacks; null if this monitor cannot tell. */
export function knownLack(state: State, server: ServerId): number | null {
  const { floor } = state.record;
  const position = healthOf(state, server).report?.position ?? null;
  return floor === null || position === null ? null : lagBehind(floor, position);
}

/** The refusal when no server may take the master's place. If the master is lost, it names the way out. */
export function noReplica(state: State): Outcome {
  const forcible = state.isOdown ? bestForcible(state) : null;
  return { kind: 'noReplica', replicas: judgedReplicas(state), ...(forcible === null ? {} : { forcible }) };
}

/** The refusal of a change that needs the master. It tells the operator to wait only for a failover that can come. */
export function masterDown(state: State, master: ServerId): Outcome {
  if (state.isOdown && serversOf(state).length > 1 && successors(state).length === 0) return noReplica(state);
  return { kind: currentPause(state) === null ? 'masterDown' : 'masterDownInPause', master };
}
