// Derives each server's status from all monitors' views.

import type { ServerId } from '../model/ids.js';
import type { Evidence, View } from '../model/message.js';
import type { Activity, CopyProgress, Fault } from '../model/report.js';
import { serversOf, votersOf } from '../kernel/index.js';
import { healthOf, viewOf, type State } from '../state/state.js';
import { failedServer } from '../maintenance/restrictions.js';
import { hasQuorum, isAttended, needed, usableVoters } from '../members/members.js';
import { isDisarmed } from '../lease/disarm.js';
import { activityOf } from '../detection/activity.js';
import { isAnswering, isLost, isSuspected, localView, sortedViews, type SeenView } from '../detection/verdict.js';
import { knownLag } from '../successor/force.js';
import { hasLostData, isRestoredByHand } from '../data/high-water-mark.js';
import { lostSync, writeStop, type WriteStop } from '../fencing/write-stop.js';
import { concernsIn } from './notes.js';

/**
 * The status of one server, as data. Monitors that have heard the same show the same status. `src/texts/status-text.ts`
 * renders it, and docs/reference/status.md explains it.
 */
export type Status =
  /** `down`: the quorum finds it down. `suspect`: only some monitors see a problem, or only for a short time. */
  | {
      readonly kind: 'down' | 'suspect';
      /** `stale-data`: the master is running, but has restarted with data that are not accepted. */
      readonly evidence: Evidence | 'stale-data';
      readonly activity?: Exclude<Activity, 'unknown'>;
    }
  /** It responds, but cannot be supervised. */
  | { readonly kind: 'faulty'; readonly fault: Fault }
  /** Clients cannot write to the master. */
  | { readonly kind: 'writesRefused'; readonly stop: WriteStop }
  /** Its diverged writes are being saved; `percent` is null while the size is unknown. */
  | { readonly kind: 'savingDivergedWrites'; readonly percent: number | null }
  /** It gets the data of the master, and serves no client until then. */
  | ({ readonly kind: 'copying' } & CopyProgress)
  /** Its engine has found a problem; `word` is the label. */
  | { readonly kind: 'concern'; readonly word: string; readonly stopsWrites?: true }
  /** `notice`: the engine's label for something harmless. */
  | { readonly kind: PlainStatus; readonly notice?: string };

/** The kinds that have no further fields. */
export type PlainStatus =
  | 'ok'
  | 'unknown'
  | 'noQuorum'
  | 'waiting'
  | 'claimsMaster'
  | 'restoredByHand'
  | 'beingPromoted'
  | 'notMaster'
  /** The master's local monitor is absent, or has yet to arm the watchdog. */
  | 'unfenceable'
  /** The master serves, but the group may not survive one more failure. */
  | 'degraded'
  /** The master acknowledges writes with fewer synchronous replicas than configured. */
  | 'syncLost'
  /** The preferred master has failed and awaits a manual rejoin, while another server has taken over. */
  | 'failed'
  | 'takeover'
  | 'followsAnother'
  | 'syncing'
  /** It has data, but has had no link since its start, and the master is down. */
  | 'unknownAge'
  | 'linkDown'
  | 'divergedWritesNotSaved';

export function statusOf(state: State, server: ServerId): Status {
  if (server === failedServer(state)) return { kind: 'failed' };
  if (isRestoredByHand(state, server)) return { kind: 'restoredByHand' };
  const views = sortedViews(state, server);
  const doubtful = views.filter(isSuspected);
  const down = doubtful.filter(({ view }) => view.isDown);
  // A suspension is a fact, and needs no quorum.
  const isSuspended = down.length > 0 && activityOf(state, server) === 'suspended';
  if (isSuspended || isLost(state, views)) return { kind: 'down', ...causeOf(state, server, down) };
  const divergence = views.find(({ view }) => view.divergence !== null)?.view.divergence ?? null;
  if (divergence?.kind === 'failed') return { kind: 'divergedWritesNotSaved' };
  if (divergence !== null) return { kind: 'savingDivergedWrites', percent: divergence.percent };
  const stop = server === state.record.groupState?.master ? writeStop(state) : null;
  if (stop !== null) return { kind: 'writesRefused', stop };
  if (doubtful.length > 0) return { kind: 'suspect', ...causeOf(state, server, doubtful) };
  const view = bestView(state, server, views);
  if (view.fault !== null) return { kind: 'faulty', fault: view.fault };
  if (view.role === null) return { kind: 'unknown' };
  const kind = hasQuorum(state) ? statusInGroupState(state, server, view) : 'noQuorum';
  const concern = kind === 'ok' || kind === 'degraded' ? concernStatus(view) : null;
  if (concern !== null) return concern;
  const notice = kind === 'ok' ? concernsIn(view).find(({ word }) => word !== null)?.word : null;
  if (typeof notice === 'string') return { kind, notice };
  const copy = kind === 'syncing' ? healthOf(state, server).report?.upstream?.copy : undefined;
  return copy === undefined ? { kind } : { kind: 'copying', ...copy };
}

function causeOf(state: State, server: ServerId, views: readonly { readonly view: View }[]) {
  const [evidence, activity] = [mostFrequent(views.map(({ view }) => view.evidence)), activityOf(state, server)];
  if (evidence === 'refused' && isAnswering(state, server) && hasLostData(state, healthOf(state, server)))
    return { evidence: 'stale-data' } as const;
  const isCause = evidence === 'silent' || activity === 'killed' || activity === 'shutting-down';
  return isCause && activity !== null && activity !== 'unknown' ? { evidence, activity } : { evidence };
}

/** The engine's label for the worst problem that it found, or null. */
export function concernStatus(view: View): Status | null {
  const named = concernsIn(view).filter(({ word, isNotice }) => word !== null && isNotice !== true);
  const { word = null, stopsWrites } = named.find((each) => each.stopsWrites === true) ?? named[0] ?? {};
  return word === null ? null : { kind: 'concern', word, ...(stopsWrites && { stopsWrites }) };
}

/** The status of a server that responds, compared with the group state. */
function statusInGroupState(state: State, server: ServerId, view: View): PlainStatus {
  const { groupState } = state.record;
  if (groupState === null) return view.role === 'master' ? 'claimsMaster' : 'waiting';
  if (groupState.phase !== 'stable') return server === groupState.target ? 'beingPromoted' : 'waiting';
  if (server === groupState.master) return view.role === 'master' ? masterStatus(state, server) : 'notMaster';
  if (view.role === 'master') return 'claimsMaster';
  if (view.follows !== groupState.master) return 'followsAnother';
  if (view.isSyncing) return unlinkedStatus(state, server);
  return view.isLinked ? 'ok' : 'linkDown';
}

/** A replica that has had no link yet is about to copy the data, unless the master is down. */
function unlinkedStatus(state: State, server: ServerId): PlainStatus {
  const { report } = healthOf(state, server);
  if (!state.isOdown || report?.upstream?.isSyncing !== false) return 'syncing';
  if (report.hasData === false || knownLag(state, server) !== null) return 'linkDown';
  return 'unknownAge';
}

/** The status of a master that serves: whether it can survive one more failure. */
function masterStatus(state: State, master: ServerId): PlainStatus {
  const awaitsWatchdog = isDisarmed(state) && state.config.isWatchdogOff !== true;
  if (awaitsWatchdog || !isAttended(state, master)) return 'unfenceable';
  if (failedServer(state) !== null) return 'takeover';
  if (lostSync(state, master) !== null) return 'syncLost';
  return isDegraded(state, master) ? 'degraded' : 'ok';
}

/** Whether at most one of several replicas is healthy, or only just enough monitors are present. */
function isDegraded(state: State, master: ServerId): boolean {
  const replicas = serversOf(state).filter((server) => server !== master);
  const healthy = replicas.filter((server) => isHealthy(state, server));
  const voters = votersOf(state).length;
  const isFewVoters = usableVoters(state).length === needed(state) && voters > needed(state);
  return (replicas.length > 1 && healthy.length <= 1) || isFewVoters;
}

/** The server's local monitor knows first that it follows a new master, because it probes the server most often. */
function isHealthy(state: State, server: ServerId): boolean {
  const views = sortedViews(state, server);
  const view = bestView(state, server, views);
  return !views.some((each) => each.view.isDown) && (view.isLinked || isReconnecting(state, view));
}

/** Shortly after a change, replicas are still connecting to the new master. */
function isReconnecting(state: State, { follows, isSyncing }: View): boolean {
  const { groupState } = state.record;
  if (groupState?.master === undefined || isSyncing) return false;
  const changedAtMs = Math.max(state.tenureSinceMs, state.groupStateSinceMs);
  const isNew = changedAtMs > state.startedAtMs && state.now - changedAtMs < RECONNECT_GRACE_MS;
  return isNew && (follows === groupState.master || !groupState.order.includes(follows ?? groupState.master));
}

const RECONNECT_GRACE_MS = 5000;

/** The view of the server's local monitor; otherwise that of the first monitor that knows the server. */
function bestView(state: State, server: ServerId, sorted: readonly SeenView[]): View {
  const views = [localView(state, server), ...sorted.map(({ view }) => view)];
  return views.find((view) => view && (view.role ?? view.fault) !== null) ?? viewOf(state, healthOf(state, server));
}

/** The evidence that most monitors have. */
export function mostFrequent(all: readonly (Evidence | null)[]): Evidence {
  const count = (evidence: Evidence): number => all.filter((each) => each === evidence).length;
  return all.filter((each) => each !== null).toSorted((a, b) => count(b) - count(a) || (a < b ? -1 : 1))[0] ?? 'silent';
}
