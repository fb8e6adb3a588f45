import { canActOn, serversOf } from '../members/members.js';
import { isNeverPromoted } from '../model/config.js';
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

/**
 * The server that probably loses least in a forced promotion; null if none of them can be promoted. One that is barred
 * comes only before an empty one.
 */
export function bestForcible(state: State, servers: readonly ServerId[] = serversOf(state)): ServerId | null {
  const isEmpty = (server: ServerId): number => Number(healthOf(state, server).report?.hasData === false);
  // The last master took the latest writes, so it has them unless its position shows that it has lost some.
  const lack = (server: ServerId): number =>
    knownLag(state, server) ?? (server === state.record.groupState?.master ? 0 : Number.MAX_SAFE_INTEGER);
  const offset = (server: ServerId): number => healthOf(state, server).report?.position?.offset ?? 0;
  const isBarred = (server: ServerId): number => Number(isNeverPromoted(state.config, server));
  const compare = (a: ServerId, b: ServerId): number =>
    isEmpty(a) - isEmpty(b) || isBarred(a) - isBarred(b) || lack(a) - lack(b) || offset(b) - offset(a);
  return servers.filter((server) => whyNotForcible(state, server) === null).toSorted(compare)[0] ?? null;
}

/**
 * How many bytes of the master's writes the server lacks; null if this monitor cannot tell. Another replica may have
 * writes that came after the last probe of the master.
 */
export function knownLag(state: State, server: ServerId): number | null {
  const { highWaterMark } = state.record;
  const position = healthOf(state, server).report?.position ?? null;
  if (highWaterMark === null || position === null) return null;
  const lack = lagBehind(highWaterMark, position);
  if (lack === null) return null;
  const others = serversOf(state).flatMap((each) => healthOf(state, each).report?.position ?? []);
  const ahead = others.filter((other) => other.lineage === highWaterMark.lineage);
  return Math.max(lack, ...ahead.map((other) => lagBehind(other, position) ?? 0));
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
