// Checks `writes-under-lease`: a server accepts writes only while a majority of the voters has promised not to replace
// it, or has stored that it may do without a watchdog. The promises are reconstructed from the messages.

import type { Effect, GroupState, MonitorId } from '../../../sentinel/index.js';
import { worldTime, type Host } from '../model/host.js';
import type { Observer, Cluster } from '../model/cluster.js';
import type { ModelServer } from '../model/model-server.js';
import { Violation } from '../model/violation.js';
import { electoratesOf, holdsForMajority, isNewer, localMonitorOf, newestGroupState } from '../model/voters.js';
import { trackAssumptions } from './assumptions.js';
import { LeaseInUse } from './lease-in-use.js';
import { LeaseRequests } from './lease-requests.js';

export function watchLeases(cluster: Cluster): Observer {
  const assumptions = trackAssumptions(cluster);
  const requests = new LeaseRequests();
  const inUse = new LeaseInUse(cluster);
  const promises = new Map<MonitorId, LeasePromise>();
  const electorates = new Map<MonitorId, Electorates>();
  const longest = new Map<MonitorId, number>();
  return {
    onStart: (host) => {
      promises.delete(host.monitor);
      inUse.onStart(host);
    },
    onStateLost: (host) => {
      assumptions.observer.onStateLost?.(host);
      // The lost disk may have been the only one yet with the length of its promise. A vote still ends that promise.
      const leftMs = (promises.get(host.monitor)?.untilMs ?? 0) - cluster.scheduler.now;
      longest.set(host.monitor, Math.max(longestOf(cluster), leftMs * host.clock.rate));
    },
    onStored: (host, record) => {
      assumptions.observer.onStored?.(host, record);
      noteElectorates(electorates, host, electoratesOf(cluster, record));
    },
    onDelivered: (to, from, message) => {
      requests.note(to.monitor, from, message, cluster.scheduler.now);
      if (message.kind === 'release' && promises.get(to.monitor)?.localMonitor === from) promises.delete(to.monitor);
      const granted = message.kind === 'leased' ? requests.find(from, to.monitor, message.seq) : undefined;
      if (granted !== undefined) inUse.onGrant(to, from, granted);
    },
    onEffect: (host, effect) => {
      assumptions.observer.onEffect?.(host, effect);
      if (effect.kind === 'claimVirtualAddress') {
        const atMs = fencedAtMs(host, effect.untilMs, inUse.lengthMs(host));
        if (!isCovered(cluster, { localMonitor: host, atMs, promises, electorates, longest }))
          throw uncovered(host, atMs);
      }
      if (effect.kind !== 'send') return;
      if (effect.message.kind === 'heartbeat') inUse.onHeartbeat(host);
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
      assumptions.observer.afterEvent?.();
      const atMs = cluster.scheduler.now;
      for (const server of cluster.servers.values()) {
        const localMonitor = server.isWritable ? localMonitorOf(cluster, server) : null;
        if (localMonitor === null || isCovered(cluster, { localMonitor, atMs, promises, electorates, longest }))
          continue;
        if (bindsEveryLeader(cluster, server)) continue;
        const assumption = assumptions.brokenFor(server);
        if (assumption === null) throw uncovered(localMonitor, atMs);
        cluster.excuse(`writes-under-lease/${assumption}`);
      }
    },
  };
}

function uncovered({ monitor }: Host, atMs: number): Violation {
  const text = `the server of ${monitor} accepts writes at ${Math.round(atMs)} ms, but no majority has promised it a lease`;
  return new Violation('writes-under-lease', text);
}

/**
 * Whether the newest group state of every majority says that the server has no watchdog, or does not exist yet. A voter
 * that has lost its state learns the newest one before it votes.
 */
function bindsEveryLeader(cluster: Cluster, server: ModelServer): boolean {
  const newest = newestGroupState(cluster);
  const stateOf = (voter: MonitorId): GroupState | null => {
    const { disk = null, forgotten = null } = cluster.hosts.get(voter) ?? {};
    if (disk === null) return newest;
    return forgotten !== null && (disk.groupState === null || isNewer(forgotten, disk.groupState))
      ? forgotten
      : disk.groupState;
  };
  const binds = (each: GroupState | null): boolean =>
    each === null || (each.isDisarmed === true && each.master === server.id);
  const isNoNewer = (a: GroupState | null, b: GroupState | null): boolean =>
    a === null || (b !== null && !isNewer(a, b));
  return [...cluster.hosts.keys()]
    .map(stateOf)
    .every(
      (found) =>
        binds(found) ||
        !electoratesOf(cluster, { groupState: found }).every((voters) =>
          holdsForMajority(voters, (voter) => isNoNewer(stateOf(voter), found)),
        ),
    );
}

/**
 * A local monitor claims the virtual addresses until the moment it would start fencing, and fencing may take a fifth of
 * the lease. The promises must cover all of that time, because the monitor can be cut off at any moment.
 */
function fencedAtMs(localMonitor: Host, claimedUntilMs: number, lengthMs: number): number {
  return worldTime(localMonitor, claimedUntilMs + lengthMs / 5);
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
function isCovered(cluster: Cluster, { localMonitor, atMs, promises, electorates, longest }: Coverage): boolean {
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
  const isEnough = (voters: readonly MonitorId[]): boolean => holdsForMajority(voters, isHeld);
  const known = electorates.get(localMonitor.monitor) ?? { now: electoratesOf(cluster, localMonitor.disk), before: [] };
  if (known.now.some(isEnough) || known.before.some(isEnough)) return true;
  // A local monitor with a slow or full disk acts on the latest group state that it has received.
  return electoratesOf(cluster, localMonitor.state?.record ?? localMonitor.disk).some(isEnough);
}
