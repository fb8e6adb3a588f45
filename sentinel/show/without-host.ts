import { isReachable } from '../detection/successor.js';
import { viewsOf } from '../detection/verdict.js';
import { localMonitorOf, usableVoters } from '../members/members.js';
import { hostOf, type MonitorId, type ServerId } from '../model/ids.js';
import type { ServerHealth } from '../state/detector.js';
import { isDrained } from '../state/pause.js';
import type { State } from '../state/state.js';

/**
 * The group as a monitor on another host would find it if this host were lost now, with all that runs there. Null when
 * no other monitor could vote. The result is for questions only: it shares data with `state`, which stays as it is.
 */
export function withoutHost(state: State, host: string): State | null {
  const { config, now } = state;
  const isLost = (id: MonitorId | ServerId): boolean => hostOf(id) === host;
  const self = isLost(config.self) ? usableVoters(state).find((voter) => !isLost(voter)) : config.self;
  if (self === undefined) return null;
  const ability = self === config.self ? {} : { muted: null, isBlank: false, pace: { ...state.pace, writing: null } };
  return {
    ...state,
    ...ability,
    config: { ...config, self },
    ...(self === config.self ? {} : failuresOf(state, self)),
    isDrained: isDrained(state, self),
    peers: new Map([...state.peers].filter(([monitor]) => monitor !== self && !isLost(monitor))),
    serverHealth: new Map(
      [...state.serverHealth].map(([server, health]) => [
        server,
        isLost(server) ? silenced(health, now) : handedOver(state, health, self),
      ]),
    ),
    localMonitors: { groupState: null, byServer: new Map(), own: null },
    effects: [],
  };
}

/** What only `viewer` remembers of the server on its host, as far as its heartbeat tells it. */
function failuresOf({ peers, now, reign }: State, viewer: MonitorId): Pick<State, 'unopened' | 'reign'> {
  const reason = peers.get(viewer)?.heartbeat?.openFailure;
  return { unopened: reason === undefined ? null : { reason, atMs: now }, reign: { ...reign, openings: null } };
}

/**
 * What `viewer` knows of a server. It probes at other intervals than this monitor, so the age of an answer is judged
 * here. And it may have found a fault that only its own host can see.
 */
function handedOver(state: State, health: ServerHealth, viewer: MonitorId): ServerHealth {
  const view = viewsOf(state, health.server).find(({ monitor }) => monitor === viewer)?.view;
  const kind =
    localMonitorOf(state, health.server) === viewer && state.config.actsFrom === 'own-host'
      ? (view?.fault ?? null)
      : null;
  const fault = kind === null ? health.fault : { kind, detail: view?.faultDetail ?? '' };
  return { ...health, fault, answeredAtMs: isReachable(state, health.server) ? state.now : null };
}

function silenced(health: ServerHealth, now: number): ServerHealth {
  return { ...health, isDown: true, evidence: 'silent', downSinceMs: now, unansweredSinceMs: now };
}
