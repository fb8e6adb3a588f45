// Diagnoses why clients cannot write to a responsive master.

import type { MonitorId, ServerId } from '../model/ids.js';
import type { Heartbeat } from '../model/message.js';
import { isLinkedTo, type Shortage, type WriteRefusal } from '../model/report.js';
import { localMonitorOf, serversOf } from '../kernel/index.js';
import { healthOf, stableMaster, type State } from '../state/state.js';
import { hasQuorum, minReplicas } from '../members/members.js';
import { heartbeatOf, isPresent } from '../members/presence.js';
import { awaitsDisarm } from '../lease/disarm.js';
import { heldMs, holdsLease } from '../lease/lease.js';
import { unfenceFailureOf } from '../detection/failures.js';
import { isLost, isReachable, localView, viewsOf } from '../detection/verdict.js';
import { awaitsToken } from './guard.js';
import { unmanagedReplicasOf } from './replica-minimum.js';

export type WriteStop =
  /** Too few voters grant the lease. */
  | { readonly cause: 'no-lease' }
  /** Its local monitor holds the lease, and the unfence has not finished or still lacks its fencing token. */
  | { readonly cause: 'unfencing' }
  /** It cannot be unfenced before it has loaded or replayed its data. */
  | { readonly cause: 'loading' }
  /** The monitor's user does not have permission to unfence it. */
  | { readonly cause: 'no-permission'; readonly reason: string }
  /** Its local monitor has had the lease, and has failed to unfence it. `reason` comes from the engine. */
  | { readonly cause: 'unfence-failed'; readonly reason: string }
  | { readonly cause: Exclude<WriteRefusal, 'few-replicas'> }
  | ({ readonly cause: 'few-replicas' } & Shortage);

/** Null if the monitors know of nothing that blocks writes. */
export function writeStop(state: State): WriteStop | null {
  const master = stableMaster(state);
  if (master === null) return null;
  const views = viewsOf(state, master);
  const view = localView(state, master) ?? views.find((each) => each.view.role !== null)?.view;
  if (view?.role !== 'master' || view.evidence === 'refused' || isLost(state, views)) return null;
  if (view.refusal === 'few-replicas') return { cause: 'few-replicas', ...shortageOf(state, master) };
  if (view.refusal !== null) return { cause: view.refusal };
  const stop = closure(state, master, localMonitorOf(state, master));
  return stop !== null && view.evidence === 'loading' ? { cause: 'loading' } : stop;
}

/** Why the master is fenced, or null. Without its local monitor, the master's own report is used. */
function closure(state: State, master: ServerId, localMonitor: MonitorId | null): WriteStop | null {
  if (localMonitor === null || !isPresent(state, localMonitor)) {
    return healthOf(state, master).report?.isFenced === true ? { cause: 'no-lease' } : null;
  }
  const word = heartbeatOf(state, localMonitor) ?? fenceReport(state);
  if (word.heldMs !== null) return null;
  if (word.obstacle !== null) return { cause: 'no-permission', reason: word.obstacle };
  const reason = hasQuorum(state) ? unfenceFailureOf(state, master) : null;
  return reason === null ? { cause: word.isUnfencing ? 'unfencing' : 'no-lease' } : { cause: 'unfence-failed', reason };
}

/** What this monitor's heartbeats say of the local server's fence. */
export function fenceReport(state: State): Pick<Heartbeat, 'heldMs' | 'obstacle' | 'isUnfencing'> {
  const obstacle = state.guard.obstacle?.isForbidden === true ? state.guard.obstacle.reason : null;
  return { heldMs: heldMs(state), obstacle, isUnfencing: isUnfencing(state) || undefined };
}

/** Whether the local master has its lease, and waits only for a new group state or for the engine's unfence. */
export function isUnfencing(state: State): boolean {
  const { state: fence } = state.fence;
  return (
    holdsLease(state) && (fence === 'unfencing' || awaitsToken(state) || (fence !== 'unfenced' && awaitsDisarm(state)))
  );
}

/** The master's own count of replicas; if that is unknown, the replicas that respond and report a link to it. */
function shortageOf(state: State, master: ServerId): Shortage {
  const reported = healthOf(state, master).report?.shortage ?? null;
  const unmanaged = unmanagedReplicasOf(state).length;
  if (reported !== null)
    return {
      ...reported,
      linked: Math.max(0, reported.linked - unmanaged),
      needed: Math.max(1, reported.needed - unmanaged),
    };
  // The master reported too few replicas, but the replicas' reports may be newer.
  const needed = minReplicas(state);
  return { linked: Math.min(linkedReplicas(state, master).length, Math.max(0, needed - 1)), needed };
}

/** The servers that respond and report a link to the master. */
export function linkedReplicas(state: State, master: ServerId): readonly ServerId[] {
  return serversOf(state).filter(
    (server) => isReachable(state, server) && isLinkedTo(healthOf(state, server).report, master),
  );
}

/** The replicas that a master is missing for synchronous replication, if it accepts writes without them; else null. */
export function lostSync(state: State, master: ServerId): Shortage | null {
  const { report, isDown } = healthOf(state, master);
  return !isDown && report?.shortage?.isSync === true && report.refusal === null ? report.shortage : null;
}
