// Looks up what a monitor knows of its servers, and converts that to the views that are sent to peers.

import type { ServerId } from '../model/ids.js';
import type { SaveProgress, View } from '../model/message.js';
import type { Activity, ServerReport, Position } from '../model/report.js';
import type { State } from './state.js';
import { ServerHealth } from './health.js';

/** Creates the entry on first use. */
export function healthOf(state: State, server: ServerId): ServerHealth {
  const known = state.serverHealth.get(server);
  if (known !== undefined) return known;
  const health = new ServerHealth(server, state.now);
  state.serverHealth.set(server, health);
  return health;
}

/** The health of the recorded master; null if there is none. */
export function masterHealth(state: State): ServerHealth | null {
  const master = state.record.groupState?.master;
  return master === undefined ? null : healthOf(state, master);
}

/** The master, unless it is being changed; otherwise null. */
export function stableMaster({ record: { groupState } }: State): ServerId | null {
  return groupState?.phase === 'stable' ? (groupState.master ?? null) : null;
}

/** The position in the server's last report; null if it is unknown. */
export function positionOf(state: State, server: ServerId): Position | null {
  return healthOf(state, server).report?.position ?? null;
}

export function viewOf(state: Pick<State, 'now' | 'divergences' | 'guard'>, health: ServerHealth): View {
  const { report, provenLineage } = health;
  const activity = localActivity(state, health);
  // The detector keeps the fault until the next report, but it does not describe a server that is lost.
  const fault = health.isDown && health.unansweredSinceMs !== null ? null : health.fault;
  return {
    server: health.server,
    evidence: health.evidence,
    isDown: health.isDown,
    role: report?.role ?? null,
    follows: report?.upstream?.master ?? null,
    isLinked: report?.upstream?.isLinked === true && !health.isDropped,
    isSyncing: isCopying(report),
    refusal: report?.refusal ?? null,
    priority: report?.priority ?? null,
    position: report?.position ?? null,
    fault: fault?.kind ?? null,
    faultDetail: fault?.detail ?? null,
    answeredAgoMs: health.answeredAtMs === null ? null : Math.max(0, Math.round(state.now - health.answeredAtMs)),
    divergence: saveProgressOf(state, health.server),
    ...(report?.concerns === undefined ? {} : { concerns: report.concerns }),
    ...(report?.safeguards && { safeguards: report.safeguards }),
    ...(provenLineage !== null && provenLineage !== report?.position?.lineage && { formerLineage: provenLineage }),
    ...(report?.isClosed && { isClosed: true }),
    ...(report?.isRestored && { isRestored: true }),
    ...(isDiscardable(state, health) && { mayDiscard: true }),
    ...(activity !== null && { activity }),
  };
}

/** Whether the diverged writes of the server's current process have been saved, or discarded by an operator. */
export function isDiscardable(state: Pick<State, 'divergences'>, { server, report }: ServerHealth): boolean {
  const known = state.divergences.get(server);
  return (known?.state === 'saved' || known?.state === 'discarded') && known.instance === report?.instance;
}

/** Null for a remote server, and for one that responds. */
export function localActivity({ guard }: Pick<State, 'guard'>, { process }: ServerHealth): Activity | null {
  return process === null ? null : (guard.process ?? process.activity);
}

/** A replica that never had a link to its master counts as copying, even before the copy starts. */
function isCopying(report: ServerReport | null): boolean {
  const upstream = report?.upstream ?? null;
  return upstream !== null && (upstream.isSyncing || (!upstream.isLinked && upstream.downMs === null));
}

function saveProgressOf(state: Pick<State, 'divergences'>, server: ServerId): SaveProgress | null {
  const known = state.divergences.get(server);
  if (known?.state === 'underway') return { kind: 'underway', percent: known.percent };
  return known?.state === 'failed' ? { kind: 'failed', reason: known.reason } : null;
}
