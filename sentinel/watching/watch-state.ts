// A monitor's state for a watched group.

import { viewOf } from '../state/servers.js';
import { Guard } from '../state/master.js';
import type { Clock } from '../state/timers.js';
import type { CoreConfig, Periods } from '../model/config.js';
import type { Effect } from '../model/effect.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import type { ElectedMaster, Observation } from '../model/message.js';
import type { Liveness } from '../state/liveness.js';
import type { ServerHealth } from '../state/health.js';

/** Times are monotonic ms. */
export interface Watch extends Clock {
  readonly config: CoreConfig;
  readonly periods: Periods;
  /** Shared with the other groups, and only read. */
  readonly liveness: Liveness;
  now: number;
  unixOffsetMs: number;
  /** In the order of the configuration. */
  readonly serverHealth: ReadonlyMap<ServerId, ServerHealth>;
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
  const heard = [...watch.peers].flatMap(([monitor, peer]) =>
    peer.observation !== null && isFresh(watch, monitor, peer) ? [{ monitor, ...peer.observation }] : [],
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

function isFresh(watch: Watch, monitor: MonitorId, { isLinked }: WatchingPeer): boolean {
  return isLinked && watch.now - (heardAtMs(watch, monitor) ?? Number.NEGATIVE_INFINITY) <= FRESH_MS;
}
