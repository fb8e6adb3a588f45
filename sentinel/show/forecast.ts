// Predicts who would be promoted, what losing each host would do, and how long a failover could take.

import type { PauseNotice } from '../model/group-state.js';
import { hostOf, type MonitorId, type ServerId } from '../model/ids.js';
import type { VoterCount } from '../model/quorum.js';
import { freeAtMs, isMember, localMonitorOf, serversOf, votersOf } from '../kernel/index.js';
import type { ServerHealth } from '../state/health.js';
import { healthOf, masterHealth, stableMaster, type State } from '../state/state.js';
import { isDrained, pauseNotice } from '../maintenance/restrictions.js';
import { hasQuorum, minReplicas, usableVoters, voterCounts } from '../members/members.js';
import { actionTimeoutMs, electionMs, majorityTripMs, positionWaitMs, usualMs, writeMs } from '../links/pace.js';
import { isDisarmed, isUnstoppable } from '../lease/disarm.js';
import { requestedLengthMs } from '../lease/lease.js';
import { pastFailureOf, type PastFailure } from '../detection/failures.js';
import { isReachable, localView } from '../detection/verdict.js';
import type { Exclusion } from '../successor/selection.js';
import { successors, whyExcluded } from '../successor/successor.js';
import { currentBackoff, type Backoff } from '../master/confirmation.js';
import { ANNOUNCE_TIMEOUT_MS } from '../master/writable.js';
import { linkedReplicas, type WriteStop } from '../fencing/write-stop.js';

/** Computed from this monitor's view by the same functions that make the real decisions. */
export interface Forecast {
  /** In the order of the group state; empty before the first group state. */
  readonly servers: readonly ServerOutlook[];
  /** Every host with a server or a monitor. Empty while the master is down or is being changed. */
  readonly hosts: readonly ({ readonly host: string } & HostLoss)[];
  /** Null if no server would replace the master. */
  readonly budget: FailoverBudget | null;
}

/** Whether a server would be promoted if the master were lost. */
export type ServerOutlook = { readonly server: ServerId } & (
  | { readonly kind: 'isMaster' }
  /** `rank`: 1 for the server that is chosen first. `pastFailure`: why it comes after those that have none. */
  | { readonly kind: 'successor'; readonly rank: number; readonly pastFailure?: PastFailure }
  | ({ readonly kind: 'excluded' } & Exclusion)
);

/** Has no side effects. */
export function forecast(observed: State): Forecast {
  const state = withAlignedPositions(observed);
  const { groupState } = state.record;
  if (groupState?.master === undefined || !isMember(state, state.config.self))
    return { servers: [], hosts: [], budget: null };
  const { master } = groupState;
  const ranked = successors(state);
  const servers = serversOf(state).map((server) => outlookOf(state, server, ranked));
  if (groupState.phase !== 'stable' || state.isOdown) return { servers, hosts: [], budget: null };
  const names = new Set([...serversOf(state), ...votersOf(state)].map(hostOf));
  const hosts = [...names].map((host) => ({ host, ...lossOf(state, master, host) }));
  const isReplaceable = hosts.some(({ kind }) => kind === 'masterReplaced');
  return { servers, hosts, budget: isReplaceable ? failoverBudget(state, master) : null };
}

/**
 * Reports differ in age, and between monitors. A replica that keeps up is therefore assumed to be at the master's
 * position, as if all servers were probed simultaneously.
 */
function withAlignedPositions(state: State): State {
  const master = stableMaster(state) && masterHealth(state);
  const position = master?.evidence === null ? (master.report?.position ?? null) : null;
  if (position === null) return state;
  const levelled = (health: ServerHealth): ServerHealth =>
    health.isKeepingUp && health.report !== null ? changed(health, { report: { ...health.report, position } }) : health;
  return { ...state, serverHealth: mapHealth(state, levelled) };
}

function mapHealth({ serverHealth }: State, change: (health: ServerHealth) => ServerHealth): State['serverHealth'] {
  return new Map([...serverHealth].map(([server, health]) => [server, change(health)]));
}

function outlookOf(state: State, server: ServerId, ranked: readonly ServerId[]): ServerOutlook {
  if (server === state.record.groupState?.master) return { server, kind: 'isMaster' };
  const exclusion = whyExcluded(state, server);
  const pastFailure = pastFailureOf(state, server);
  return exclusion === null
    ? { server, kind: 'successor', rank: ranked.indexOf(server) + 1, ...(pastFailure === null ? {} : { pastFailure }) }
    : { server, kind: 'excluded', ...exclusion };
}

/** The maximum duration of each part of a failover if the master's host were lost now, in ms, assuming no retries. */
export interface FailoverBudget {
  /** Until the quorum considers the master down, and the positions of the replicas are known. */
  readonly noticeMs: number;
  /** Until the lease of the old master has ended, and a monitor campaigns. Concurrent with `noticeMs`. */
  readonly fenceMs: number;
  /** Until a leader is elected, and its plan is on the disks of a majority. */
  readonly voteMs: number;
  /** Until the new master accepts writes. */
  readonly promoteMs: number;
  /** Until the virtual addresses are on its host; null if there are none. */
  readonly addressMs: number | null;
}

/** The budget of a failover from this master; null if nobody could replace it. */
function failoverBudget(state: State, master: ServerId): FailoverBudget | null {
  const after = withoutHost(state, hostOf(master));
  const successor = after === null ? undefined : successors(after)[0];
  if (after === null || successor === undefined) return null;
  const { config, periods, now } = after;
  const noticeMs = periods.probeMs + config.downAfterMs + usualMs(state, master) + majorityTripMs(after);
  const boundMs = Math.max(requestedLengthMs(after, config.lease) + (config.lease.stopMs ?? 0), freeAtMs(after) - now);
  return {
    noticeMs: Math.round(noticeMs + (config.confirmDelayMs ?? 0) + positionWaitMs(after)),
    fenceMs: Math.round(boundMs + positionWaitMs(after)),
    voteMs: Math.round(electionMs(after) + writeMs(after)),
    promoteMs: Math.round(actionTimeoutMs(after, successor) + writeMs(after) + ANNOUNCE_TIMEOUT_MS),
    addressMs: config.hasVirtualAddress ? config.actionTimeoutMs : null,
  };
}

/** The consequence of losing a host. `stop`: why the master would then refuse writes, or null. */
export type HostLoss =
  | { readonly kind: 'masterStays' | 'masterReplaced'; readonly master: ServerId; readonly stop: WriteStop | null }
  /** The master is lost, and nobody can replace it. */
  | { readonly kind: 'noSuccessor'; readonly replicas: readonly ExcludedReplica[] }
  /** The master is lost, and `successor` could replace it, but an operator has paused automatic failovers. */
  | ({ readonly kind: 'paused'; readonly successor: ServerId } & PauseNotice)
  /** The master is lost, and only an operator can replace it, because its watchdog is disarmed. */
  | { readonly kind: 'masterNotStopped'; readonly successor: ServerId }
  /** The master is lost, and its successor has to wait. */
  | ({ readonly kind: 'backoff' } & Backoff)
  /** `master`: it continues without a quorum, because nothing can fence it; null if clients cannot write any more. */
  | { readonly kind: 'quorumLost'; readonly counts: readonly VoterCount[]; readonly master: ServerId | null };

/** A replica that cannot be promoted. */
export type ExcludedReplica = { readonly server: ServerId } & Exclusion;

/** The consequence of losing the host now. The group must be stable, with this master. */
function lossOf(state: State, master: ServerId, host: string): HostLoss {
  const after = withoutHost(state, host);
  const isMasterLost = hostOf(master) === host;
  if (after === null || !hasQuorum(after)) {
    const counts = after === null ? voterCounts(state).map((count) => ({ ...count, usable: 0 })) : voterCounts(after);
    return { kind: 'quorumLost', counts, master: isMasterLost || !isUnstoppable(state) ? null : master };
  }
  if (!isMasterLost) return { kind: 'masterStays', master, stop: stopOf(after, master) };
  const [successor] = successors(after);
  if (successor === undefined) return { kind: 'noSuccessor', replicas: excludedReplicas(after, master) };
  if (isDisarmed(state) && state.config.hasPowerFence !== true) return { kind: 'masterNotStopped', successor };
  const pause = pauseNotice(after);
  if (pause !== null) return { kind: 'paused', successor, ...pause };
  const backoff = currentBackoff(after);
  if (backoff !== null) return { kind: 'backoff', ...backoff };
  return { kind: 'masterReplaced', master: successor, stop: stopOf(after, successor) };
}

function excludedReplicas(state: State, master: ServerId): readonly ExcludedReplica[] {
  return serversOf(state).flatMap((server) => {
    const exclusion = server === master ? null : whyExcluded(state, server);
    return exclusion === null ? [] : [{ server, ...exclusion }];
  });
}

/** Why `master` would refuse writes. The other replicas of the current master count as its replicas. */
function stopOf(state: State, master: ServerId): WriteStop | null {
  const { report } = healthOf(state, master);
  const refusal = report?.refusal ?? null;
  if (refusal !== null && refusal !== 'few-replicas') return { cause: refusal };
  // The engine of application processes has no such limit.
  if (report?.hasData === null) return null;
  const followers = linkedReplicas(state, state.record.groupState?.master ?? master);
  const linked = followers.filter((server) => server !== master).length;
  const needed = minReplicas(state);
  return linked < needed ? { cause: 'few-replicas', linked, needed } : null;
}

/**
 * The state that a surviving monitor would have if `host` were lost now; null if no other monitor could vote.
 * Read-only, because it shares data with `state`.
 */
function withoutHost(state: State, host: string): State | null {
  const { config, now } = state;
  const isLost = (id: MonitorId | ServerId): boolean => hostOf(id) === host;
  const self = isLost(config.self) ? usableVoters(state).find((voter) => !isLost(voter)) : config.self;
  if (self === undefined) return null;
  const silenced = { isDown: true, evidence: 'silent', downSinceMs: now, unansweredSinceMs: now } as const;
  const ability = self === config.self ? {} : { muted: null, isRecovering: false, writing: null };
  return {
    ...state,
    ...ability,
    config: { ...config, self },
    ...(self === config.self ? {} : failuresOf(state, self)),
    isDrained: isDrained(state, self),
    peers: new Map([...state.peers].filter(([monitor]) => monitor !== self && !isLost(monitor))),
    serverHealth: mapHealth(state, (each) =>
      isLost(each.server) ? changed(each, silenced) : asSeenBy(state, each, self),
    ),
    localMonitors: { source: null, byServer: new Map(), own: null },
    effects: [],
    timers: new Map(),
  };
}

/** The unfence failures of `viewer`, as reported in its heartbeat. */
function failuresOf({ peers, now, tenure }: State, viewer: MonitorId): Pick<State, 'lastingUnfenceFailure' | 'tenure'> {
  const reason = peers.get(viewer)?.heartbeat?.unfenceFailure;
  return {
    lastingUnfenceFailure: reason === undefined ? null : { reason, atMs: now },
    tenure: changed(tenure, { unfenceFailures: null }),
  };
}

/**
 * What `viewer` knows of a server. It probes at other intervals than this monitor, so the age of a response is
 * evaluated here. And it may have found a fault that only its own host can see.
 */
function asSeenBy(state: State, health: ServerHealth, viewer: MonitorId): ServerHealth {
  const view = localMonitorOf(state, health.server) === viewer ? localView(state, health.server) : null;
  const kind = view?.fault ?? null;
  const fault = kind === null ? health.fault : { kind, detail: view?.faultDetail ?? '' };
  return changed(health, { fault, answeredAtMs: isReachable(state, health.server) ? state.now : null });
}

const changed = <T>(original: T, change: Partial<T>): T => ({ ...original, ...change });
