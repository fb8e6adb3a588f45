// Checks `writes-under-lease`: a server accepts writes only while a majority of the voters has promised not to replace
// it. The promises are reconstructed from the messages.

import { leaseInUse, type Effect, type MonitorId, type ServerId } from '../../../sentinel/index.js';
import type { Excuse } from '../model/excuses.js';
import { isAwake, worldTime, type Host } from '../model/host.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { Violation } from '../model/violation.js';
import { configsOf, leaseMsOf } from '../model/timeouts.js';
import { electoratesOf, holdsForMajority, localMonitorOf } from '../model/voters.js';
import { LeaseRequests } from './lease-requests.js';
import { LocalMonitors, isUnaware, trackWatchdog } from './unfenceable.js';

/**
 * How long an unreachable local monitor may take to notice that a leader has unfenced its server, on top of one lease.
 */
const NOTICE_UNFENCE_MS = 500;

export function watchLeases(cluster: Cluster): Observer {
  const localMonitors = new LocalMonitors(cluster);
  const armed = trackWatchdog(cluster);
  const requests = new LeaseRequests();
  const promises = new Map<MonitorId, LeasePromise>();
  const electorates = new Map<MonitorId, Electorates>();
  const longest = new Map<MonitorId, number>();
  const unfences = new RemoteUnfences(cluster);
  return {
    onAction: (server, action, by) => {
      armed.onAction(server, action, by);
      if (action.kind === 'unfence' && by.n !== server.n) unfences.note(server.id);
    },
    onStart: (host) => void promises.delete(host.monitor),
    onStateLost: (host) => {
      armed.onStateLost(host);
      longest.set(host.monitor, longestOf(cluster));
    },
    onStored: (host, record) => noteElectorates(electorates, host, electoratesOf(cluster, record)),
    onDelivered: (to, from, message) => {
      requests.note(to.monitor, from, message, cluster.scheduler.now);
      if (message.kind === 'release' && promises.get(to.monitor)?.localMonitor === from) promises.delete(to.monitor);
    },
    onEffect: (host, effect) => {
      if (effect.kind === 'claimVirtualAddress')
        checkCoverage(cluster, {
          localMonitor: host,
          atMs: fencedAtMs(cluster, host, effect.untilMs),
          promises,
          electorates,
          longest,
        });
      if (effect.kind !== 'send') return;
      const votedFor = voteIn(host, effect);
      if (votedFor !== null && promises.get(host.monitor)?.localMonitor !== votedFor)
        promises.set(host.monitor, { localMonitor: votedFor, untilMs: Number.NEGATIVE_INFINITY });
      const before = promises.get(host.monitor);
      if (effect.message.kind === 'linkAck' && before?.localMonitor === effect.to && before.renewsMs !== undefined)
        before.untilMs = Math.max(before.untilMs, cluster.scheduler.now + before.renewsMs);
      if (effect.message.kind === 'withdrawal' && before?.localMonitor === effect.to) delete before.renewsMs;
      if (effect.message.kind !== 'leased') return;
      const request = requests.find(host.monitor, effect.to, effect.message.seq);
      if (request === undefined) return;
      const leftMs = before?.localMonitor === effect.to ? before.untilMs : Number.NEGATIVE_INFINITY;
      const lengthMs = request.lengthMs / host.clock.rate;
      const renewal = effect.message.withdrawals === undefined ? {} : { renewsMs: lengthMs };
      const untilMs = Math.max(leftMs, request.atMs + lengthMs);
      promises.set(host.monitor, { localMonitor: effect.to, untilMs, ...renewal });
    },
    afterEvent: () => {
      localMonitors.update();
      for (const server of cluster.servers.values()) {
        const localMonitor = server.isWritable ? localMonitorOf(cluster, server) : null;
        if (localMonitor === null) continue;
        const isJustUnfenced = unfences.mayBeUnnoticed(server.id, localMonitor);
        const excuse = armed.isArmed(server)
          ? null
          : excuseOf(localMonitor, localMonitors.isGuarded(server), isJustUnfenced);
        checkCoverage(cluster, { localMonitor, atMs: cluster.scheduler.now, promises, electorates, longest }, excuse);
      }
    },
  };
}

/** Tracks by when a local monitor must have noticed that a leader has unfenced its server. */
class RemoteUnfences {
  readonly #cluster: Cluster;
  readonly #noticedByMs = new Map<ServerId, number>();
  /** The start of each host's latest backlog that was added to that time. */
  readonly #countedWaits = new Map<Host, number>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  note(server: ServerId): void {
    this.#noticedByMs.set(server, this.#cluster.scheduler.now + leaseMsOf(this.#cluster) + NOTICE_UNFENCE_MS);
  }

  mayBeUnnoticed(server: ServerId, localMonitor: Host): boolean {
    const [byMs, { sinceMs, untilMs }] = [this.#noticedByMs.get(server) ?? 0, localMonitor.wait];
    if (this.#cluster.scheduler.now >= byMs) return false;
    if (localMonitor.backlog !== null && this.#countedWaits.get(localMonitor) !== sinceMs)
      this.#noticedByMs.set(server, byMs + untilMs - sinceMs);
    this.#countedWaits.set(localMonitor, sinceMs);
    return true;
  }
}

/** Why this monitor's server may accept writes without a lease; null if it may not. */
function excuseOf(localMonitor: Host, isGuarded: boolean, isJustUnfenced: boolean): Excuse | null {
  if (!isAwake(localMonitor)) return 'writes-under-lease/local-monitor-absent';
  if (isUnaware(localMonitor)) return 'writes-under-lease/local-monitor-without-group-state';
  if (!isGuarded) return 'writes-under-lease/local-monitor-just-started';
  return isJustUnfenced ? 'writes-under-lease/unfenced-by-leader' : null;
}

/**
 * A local monitor claims the virtual addresses until the moment it would start fencing, and fencing may take a fifth of
 * the lease. The promises must cover all of that time, because the monitor can be cut off at any moment. The
 * core may say which of its configured leases it uses, but not that it uses a shorter one than all of them.
 */
function fencedAtMs(cluster: Cluster, localMonitor: Host, claimedUntilMs: number): number {
  const lease = localMonitor.state === null ? null : leaseInUse(localMonitor.state);
  const shortestMs = Math.min(...configsOf(cluster, localMonitor).map((config) => config.lease?.lengthMs ?? 0));
  return worldTime(localMonitor, claimedUntilMs + Math.max(lease?.lengthMs ?? 0, shortestMs) / 5);
}

/** The longest lease that any monitor has promised. */
function longestOf(cluster: Cluster): number {
  return Math.max(0, ...[...cluster.hosts.values()].map(({ disk }) => disk?.longestLeaseMs ?? 0));
}

/**
 * The candidate that a message votes for, or null. A vote request implies a vote for the sender. A late vote elects
 * nobody if the voter already has a group state from that epoch.
 */
function voteIn({ monitor, state }: Host, { to, message }: Extract<Effect, { kind: 'send' }>): MonitorId | null {
  if (message.kind === 'voteRequest') return monitor;
  const isVote = message.kind === 'vote' && message.isGranted && message.epoch > (state?.record.groupState?.epoch ?? 0);
  return isVote ? to : null;
}

/**
 * A voter's promise to a local monitor. A vote is recorded as an expired promise, since it ends all promises to others.
 */
interface LeasePromise {
  readonly localMonitor: MonitorId;
  untilMs: number;
  /** By how much each acknowledgement on the link extends it; absent once it is withdrawn. */
  renewsMs?: number;
}

interface Coverage {
  readonly localMonitor: Host;
  /** The time to check: now, or the time until which the local monitor plans to leave its server unfenced. */
  readonly atMs: number;
  readonly promises: ReadonlyMap<MonitorId, LeasePromise>;
  readonly electorates: ReadonlyMap<MonitorId, Electorates>;
  /** The longest lease that each monitor may have promised before it lost its state. */
  readonly longest: ReadonlyMap<MonitorId, number>;
}

/** The voters according to a monitor's disk, and their predecessors, whose promises remain valid until they expire. */
interface Electorates {
  readonly now: readonly (readonly MonitorId[])[];
  readonly before: readonly (readonly MonitorId[])[];
}

function noteElectorates(all: Map<MonitorId, Electorates>, { monitor }: Host, now: Electorates['now']): void {
  const known = all.get(monitor);
  if (known !== undefined && JSON.stringify(known.now) === JSON.stringify(now)) return;
  // While a change is only planned, elections still need the current voters, so their predecessors still count.
  const isPlan = now.length > 1 && known?.now.length === 1 && JSON.stringify(known.now[0]) === JSON.stringify(now[0]);
  all.set(monitor, { now, before: [...(known?.now ?? []), ...(isPlan ? known.before : [])] });
}

/** A restarted voter is bound by any promise that it may have made earlier. A voter that is down cannot vote. */
function checkCoverage(
  cluster: Cluster,
  { localMonitor, atMs, promises, electorates, longest }: Coverage,
  excuse: Excuse | null = null,
): void {
  const isHeld = (voter: MonitorId): boolean => {
    const host = cluster.hosts.get(voter);
    if (host === undefined) return false;
    if (host === localMonitor) return true;
    const promise = promises.get(host.monitor);
    if (promise?.localMonitor === localMonitor.monitor && (atMs <= promise.untilMs || host.state === null)) return true;
    const isFree = promise !== undefined && promise.localMonitor !== localMonitor.monitor;
    const owedMs = Math.max(longest.get(host.monitor) ?? 0, host.disk?.longestLeaseMs ?? 0) / host.clock.rate;
    return !isFree && (host.state === null || atMs <= host.startedAtMs + owedMs);
  };
  const isCovered = (voters: readonly MonitorId[]): boolean => holdsForMajority(voters, isHeld);
  const known = electorates.get(localMonitor.monitor) ?? { now: electoratesOf(cluster, localMonitor.disk), before: [] };
  if (known.now.some(isCovered) || known.before.some(isCovered)) return;
  // A local monitor with a slow or full disk acts on the latest group state that it has received.
  if (electoratesOf(cluster, localMonitor.state?.record ?? localMonitor.disk).some(isCovered)) return;
  if (excuse !== null) return cluster.excuse(excuse);
  const held = [...cluster.hosts.keys()].filter(isHeld);
  const text = `the server of ${localMonitor.monitor} accepts writes at ${Math.round(atMs)} ms, but only ${held.length} of ${cluster.hosts.size} voters have promised it a lease`;
  throw new Violation('writes-under-lease', text);
}
