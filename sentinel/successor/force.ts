// Chooses a server for a forced promotion, and builds the refusals that suggest one.

import { isNeverPromoted } from '../model/config.js';
import type { ServerId } from '../model/ids.js';
import { lagBehind } from '../model/position.js';
import type { MasterNotStopped, Outcome, Unfit } from '../model/request.js';
import { serversOf } from '../kernel/index.js';
import { healthOf, positionOf, type State } from '../state/state.js';
import { currentPause } from '../maintenance/restrictions.js';
import { canPromote, isMasterFixed } from '../members/members.js';
import { isUnstoppable } from '../lease/disarm.js';
import { isAnswering } from '../detection/verdict.js';
import { hasNoSuccessor, whyUnfit } from './successor.js';

/** Why even an operator cannot promote the server, or null. Its lineage is never a reason. */
export function whyNotForcible(state: State, server: ServerId): Unfit | null {
  const { report } = healthOf(state, server);
  if (!isAnswering(state, server)) return 'unreachable';
  if (!canPromote(state, server)) return 'no-monitor';
  return report?.upstream?.isSyncing === true && report.hasData === false ? 'never-synced' : null;
}

/** The promotable server likely to lose the least data, if any. A barred server ranks above empty ones only. */
export function bestForcible(state: State, servers = serversOf(state)): ServerId | null {
  const isEmpty = (server: ServerId): number => Number(healthOf(state, server).report?.hasData === false);
  // The last master has the latest writes, unless its position shows otherwise.
  const lack = (server: ServerId): number =>
    knownLag(state, server) ?? (server === state.record.groupState?.master ? 0 : Number.MAX_SAFE_INTEGER);
  const offset = (server: ServerId): number => healthOf(state, server).report?.position?.offset ?? 0;
  const isBarred = (server: ServerId): number =>
    Number(isNeverPromoted(state.config, server) || healthOf(state, server).report?.priority === 0);
  const compare = (a: ServerId, b: ServerId): number =>
    isEmpty(a) - isEmpty(b) || isBarred(a) - isBarred(b) || lack(a) - lack(b) || offset(b) - offset(a);
  return servers.filter((server) => whyNotForcible(state, server) === null).toSorted(compare)[0] ?? null;
}

/**
 * Bytes of the master's writes that the server is missing; null if unknown. Includes writes that other replicas
 * received after the master's last probe.
 */
export function knownLag(state: State, server: ServerId): number | null {
  const { highWaterMark } = state.record;
  const position = positionOf(state, server);
  if (highWaterMark === null || position === null) return null;
  const lack = lagBehind(highWaterMark, position);
  if (lack === null) return null;
  const others = serversOf(state).flatMap((each) => healthOf(state, each).report?.position ?? []);
  const ahead = others.filter((other) => other.lineage === highWaterMark.lineage);
  return Math.max(lack, ...ahead.map((other) => lagBehind(other, position) ?? 0));
}

/** The refusal when there is no eligible successor. If the master is down, it suggests a server to force. */
export function noReplica(state: State): Outcome {
  const forceCandidate = state.isOdown ? bestForcible(state) : null;
  const others = serversOf(state).filter((server) => server !== state.record.groupState?.master);
  const replicas = others.map((server) => ({ server, unfit: whyUnfit(state, server) }));
  return { kind: 'noReplica', replicas, ...(forceCandidate && { forceCandidate }) };
}

export function masterNotStopped(state: State, master: ServerId): MasterNotStopped {
  return { kind: 'masterNotStopped', master, forceCandidate: bestForcible(state) };
}

/** The refusal of a change that needs the master. It advises waiting only if a failover is possible. */
export function masterDown(state: State, master: ServerId): Outcome {
  if (state.isOdown && isUnstoppable(state)) return masterNotStopped(state, master);
  if (serversOf(state).length > 1 && hasNoSuccessor(state)) return noReplica(state);
  if (isMasterFixed(state)) return { kind: 'fixedMasterDown', master };
  return { kind: currentPause(state) === null ? 'masterDown' : 'masterDownInPause', master };
}
