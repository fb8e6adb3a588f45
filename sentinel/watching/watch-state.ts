// A monitor's state for a watched group.

import type { CoreConfig, Periods } from '../model/config.js';
import type { Effect } from '../model/effect.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import type { ElectedMaster, Observation } from '../model/message.js';
import type { ServerHealth } from '../state/detector.js';
import { viewOf } from '../state/server-health.js';

/** Times are monotonic ms. */
export interface Watch {
  readonly config: WatchConfig;
  readonly periods: Periods;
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
  /** The problems of the group that have been reported. */
  problems: readonly string[];
  /** The last observation sent to the peers. */
  reported: Observation | null;
  reportedAtMs: number;
  effects: WatchEffect[];
}

/** The effects that are possible in such a group. None of them changes a server. */
export type WatchEffect = Extract<Effect, { kind: 'probe' | 'send' | 'link' | 'event' | 'answer' }>;

/** Only the members and the times count. A watched group has no leases. */
export type WatchConfig = CoreConfig & { readonly lease: null };

/** Another monitor that watches the group. */
export interface WatchingPeer {
  isLinked: boolean;
  heardAtMs: number | null;
  observation: Observation | null;
}

/** Interval at which an unchanged observation is resent. */
export const BROADCAST_PERIOD_MS = 1000;
const FRESH_MS = 3 * BROADCAST_PERIOD_MS;

/** What one monitor sees, and the id of that monitor. */
export interface HeardObservation extends Observation {
  readonly monitor: MonitorId;
}

/** What this monitor sees, and what the others see that were heard recently; in the order of their ids. */
export function freshObservations(watch: Watch): readonly HeardObservation[] {
  const heard = [...watch.peers].flatMap(([monitor, peer]) =>
    peer.observation !== null && isFresh(watch, peer) ? [{ monitor, ...peer.observation }] : [],
  );
  const own = { monitor: watch.config.self, ...ownObservation(watch) };
  return [own, ...heard].toSorted((a, b) => (a.monitor < b.monitor ? -1 : 1));
}

export function ownObservation({ master, now, serverHealth, isDrained }: Watch): Observation {
  const views = [...serverHealth.values()].map((health) => viewOf({ now, divergences: new Map() }, health));
  return { kind: 'observation', views, master, ...(isDrained ? { isDrained } : {}) };
}

function isFresh({ now }: Watch, { heardAtMs, isLinked }: WatchingPeer): boolean {
  return isLinked && heardAtMs !== null && now - heardAtMs <= FRESH_MS;
}
