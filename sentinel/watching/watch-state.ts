// A monitor's state for a watched group, and how the observations of all monitors determine the master and who is down.

import type { CoreConfig, Periods } from '../model/config.js';
import type { Effect } from '../model/effect.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import type { ElectedMaster, Observation, View } from '../model/message.js';
import { majorityOf } from '../model/quorum.js';
import type { ServerHealth } from '../state/health.js';
import type { Liveness } from '../state/liveness.js';
import { Guard } from '../state/master.js';
import { viewOf } from '../state/state.js';
import { NEVER, type Clock } from '../state/timers.js';

/** Times are monotonic ms. */
export interface Watch extends Clock {
  readonly config: CoreConfig;
  readonly periods: Periods;
  /** Shared with the other groups, and only read. */
  readonly liveness: Liveness;
  now: number;
  unixOffsetMs: number;
  /** In the order of the configuration. */
  readonly serverHealth: Map<ServerId, ServerHealth>;
  readonly peers: ReadonlyMap<MonitorId, WatchingPeer>;
  master: ElectedMaster | null;
  /** Whether a majority considers the master down. */
  isMasterDown: boolean;
  isDrained: boolean;
  /** When each server was last found down, or up again: Unix time in ms. */
  readonly changedUnixMs: Map<ServerId, number>;
  /** What this monitor's engine finds wrong with the cluster as a whole. */
  findings: readonly string[];
  /** The problems of the group that have been reported. */
  problems: readonly string[];
  /** The summary of the last observation sent to the peers. */
  reported: string | null;
  effects: WatchEffect[];
}

/** The effects that are possible in such a group. None of them changes a server. */
export type WatchEffect = Extract<Effect, { kind: 'probe' | 'send' | 'link' | 'event' | 'answer' }>;

/** Another monitor that watches the group. */
export interface WatchingPeer {
  isLinked: boolean;
  /** When its latest observation arrived. */
  heardAtMs: number | null;
  observation: Observation | null;
}

/** Three of the longest intervals between link heartbeats. */
const FRESH_MS = 3000;

/** What one monitor sees, and the id of that monitor. */
export interface HeardObservation extends Observation {
  readonly monitor: MonitorId;
}

/** What this monitor sees, and what the others see that were heard recently; in the order of their ids. */
export function freshObservations(watch: Watch): readonly HeardObservation[] {
  const isFresh = (monitor: MonitorId): boolean => watch.now - (heardAtMs(watch, monitor) ?? NEVER) <= FRESH_MS;
  const heard = [...watch.peers].flatMap(([monitor, { isLinked, observation }]) =>
    observation !== null && isLinked && isFresh(monitor) ? [{ monitor, ...observation }] : [],
  );
  const own = { monitor: watch.config.self, ...ownObservation(watch) };
  return [own, ...heard].toSorted((a, b) => (a.monitor < b.monitor ? -1 : 1));
}

export function ownObservation({ master, now, serverHealth, isDrained }: Watch): Observation {
  const unled = { now, divergences: new Map(), guard: new Guard() };
  const views = [...serverHealth.values()].map((health) => viewOf(unled, health));
  return { kind: 'observation', views, master, ...(isDrained ? { isDrained } : {}) };
}

/** When the peer last sent its observation, or repeated it by a link heartbeat; null if it never has. */
export function heardAtMs({ peers, liveness }: Watch, monitor: MonitorId): number | null {
  const { heardAtMs: sentMs = null, observation = null } = peers.get(monitor) ?? {};
  if (sentMs === null || observation === null) return sentMs;
  return Math.max(sentMs, liveness.links.get(monitor)?.heardAtMs ?? sentMs);
}

/** The servers that at least one monitor sees as master. */
export function claimants(observations: readonly Observation[]): readonly ServerId[] {
  const claims = observations.flatMap(({ views }) => views.filter(isClaim).map(({ server }) => server));
  return [...new Set(claims)].toSorted();
}

/** Whether a majority considers the server down. */
export function isAgreedDown(observations: readonly Observation[], server: ServerId): boolean {
  return isAgreed(observations, server, ({ isDown }) => isDown);
}

/**
 * The server that a majority of the monitors sees as master. If there is none, the last known master stays. If there
 * are several, it is the one that was elected last. `last`: the master that this monitor found before.
 */
export function electedMaster(
  observations: readonly Observation[],
  last: ElectedMaster | null,
  nowUnixMs: number,
): ElectedMaster | null {
  const agreed = claimants(observations).filter((server) => isAgreed(observations, server, isClaim));
  const known = observations.flatMap(({ master }) => master ?? []).toSorted(latestFirst);
  const [latest = null] = known;
  const [server] = agreed;
  if (server === undefined) return latest;
  // A monitor that was partitioned may still report an earlier election of the same server.
  const found = known.find((each) => agreed.includes(each.server) && each.version >= (last?.version ?? 0));
  return found ?? { server, version: (latest?.version ?? 0) + 1, sinceUnixMs: nowUnixMs };
}

function isAgreed(observations: readonly Observation[], server: ServerId, isSo: (view: View) => boolean): boolean {
  const { agreeing, quorum } = agreementOn(observations, server, isSo);
  return agreeing >= quorum;
}

/**
 * How many monitors share a view, and how many must. A monitor that reaches no server is partitioned itself, so it counts
 * only if all others are, too.
 */
export function agreementOn(observations: readonly Observation[], server: ServerId, isSo: (view: View) => boolean) {
  const seeing = observations.filter(({ views }) => views.some(isReached));
  const counted = seeing.length === 0 ? observations : seeing;
  const agreeing = counted.filter(({ views }) => views.some((view) => view.server === server && isSo(view)));
  return { agreeing: agreeing.length, quorum: majorityOf(counted.length) };
}

function isClaim(view: View): boolean {
  return isReached(view) && view.role === 'master';
}

/** Whether the monitor gets responses from the server, and understands them. */
export function isReached({ evidence, fault, role }: View): boolean {
  return evidence === null && fault === null && role !== null;
}

function latestFirst(a: ElectedMaster, b: ElectedMaster): number {
  return b.version - a.version || a.sinceUnixMs - b.sinceUnixMs || (a.server < b.server ? -1 : 1);
}
