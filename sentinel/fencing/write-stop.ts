// Diagnoses why clients cannot write to a responsive master.

import { healthOf, stableMaster } from '../state/servers.js';
import { localMonitorOf, serversOf } from '../kernel/index.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import { heldMs, holdsLease } from '../lease/lease.js';
import { hasQuorum, isPresent, minReplicas } from '../members/members.js';
import { unmanagedReplicasOf } from './replica-minimum.js';
import type { View } from '../model/message.js';
import { isLinkedTo, type Shortage, type WriteRefusal } from '../model/report.js';
import type { State } from '../state/state.js';
import { isReachable } from '../successor/successor.js';
import { unfenceFailureOf } from '../detection/failures.js';
import { isLost, viewsOf } from '../detection/verdict.js';
import { awaitsDisarm } from '../lease/disarm.js';
import { awaitsToken } from './guard.js';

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
  const localMonitor = localMonitorOf(state, master);
  const views = viewsOf(state, master);
  const view = (views.find(({ monitor }) => monitor === localMonitor) ?? views.find(hasSeen))?.view;
  if (view?.role !== 'master' || view.evidence === 'refused' || isLost(state, views)) return null;
  if (view.refusal === 'few-replicas') return { cause: 'few-replicas', ...shortageOf(state, master) };
  if (view.refusal !== null) return { cause: view.refusal };
  const stop = closure(state, master, localMonitor);
  return stop !== null && view.evidence === 'loading' ? { cause: 'loading' } : stop;
}

function hasSeen({ view }: { readonly view: View }): boolean {
  return view.role !== null;
}

/**
 * Why the master is fenced, or null. Its local monitor is authoritative; without one, the master's own report is used.
 */
function closure(state: State, master: ServerId, localMonitor: MonitorId | null): WriteStop | null {
  if (localMonitor === null || !isPresent(state, localMonitor)) {
    return healthOf(state, master).report?.isFenced === true ? { cause: 'no-lease' } : null;
  }
  const beat = state.peers.get(localMonitor)?.heartbeat ?? null;
  const isOwn = localMonitor === state.config.self;
  if ((isOwn ? heldMs(state) : (beat?.heldMs ?? null)) !== null) return null;
  const reason = isOwn ? localUnfenceDenial(state) : (beat?.obstacle ?? null);
  if (reason !== null) return { cause: 'no-permission', reason };
  const failure = hasQuorum(state) ? unfenceFailureOf(state, master) : null;
  if (failure !== null) return { cause: 'unfence-failed', reason: failure };
  return { cause: (isOwn ? isUnfencing(state) : beat?.isUnfencing === true) ? 'unfencing' : 'no-lease' };
}

/** Whether the local master has its lease, and waits only for a new group state or for the engine's unfence. */
export function isUnfencing(state: State): boolean {
  if (!holdsLease(state)) return false;
  return (
    state.fence.state === 'unfencing' || awaitsToken(state) || (state.fence.state !== 'unfenced' && awaitsDisarm(state))
  );
}

/** The permission error that prevents unfencing the local server, or null. */
export function localUnfenceDenial({ guard: { obstacle } }: State): string | null {
  return obstacle?.isForbidden === true ? obstacle.reason : null;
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
