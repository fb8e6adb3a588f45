import type { Effect, MonitorId, ServerId } from '../../../sentinel/index.js';
import type { Excuse } from '../model/excuses.js';
import { isAwake, worldTime, type Host } from '../model/host.js';
import type { Observer, Site } from '../model/site.js';
import { Violation } from '../model/violation.js';
import { electoratesOf, holdsForMajority, localMonitorOf, leaseMsOf } from '../model/voters.js';
import { createLocalMonitorWatch, isUnaware, watchArming } from './local-monitor-watch.js';

/**
 * How long an unreachable local monitor may take to notice that a leader has unfenced its server, on top of one lease.
 */
const SURPRISE_MS = 500;

export function watchLeases(site: Site): Observer {
  const localMonitors = createLocalMonitorWatch(site);
  const armed = watchArming(site);
  const leaseMs = leaseMsOf(site);
  const asked = new Map<string, { readonly atMs: number; readonly lengthMs: number }>();
  const bound = new Map<MonitorId, Bond>();
  const electorates = new Map<MonitorId, Electorates>();
  const longest = new Map<MonitorId, number>();
  const openedMs = new Map<ServerId, number>();
  return {
    onAction: (server, action, by) => {
      armed.onAction(server, action, by);
      if (action.kind === 'unfence' && by.n !== server.n) openedMs.set(server.id, site.agenda.now);
    },
    onStart: (host) => void bound.delete(host.monitor),
    onForgotten: (host) => {
      armed.onForgotten(host);
      longest.set(host.monitor, longestOf(site));
    },
    onStored: (host, record) => noteElectorates(electorates, host, electoratesOf(site, record)),
    onDelivered: (to, from, message) => {
      if (message.kind === 'heartbeat' && message.lease !== null) {
        const { lengthMs } = message.lease;
        asked.set(`${to.monitor} ${from} ${message.seq}`, { atMs: site.agenda.now, lengthMs });
      } else if (message.kind === 'release' && bound.get(to.monitor)?.localMonitor === from) bound.delete(to.monitor);
    },
    onEffect: (host, effect) => {
      if (effect.kind === 'claimVirtualAddress')
        checkCover(site, {
          localMonitor: host,
          atMs: fencedAtMs(site, host, effect.untilMs),
          bound,
          electorates,
          longest,
        });
      if (effect.kind !== 'send') return;
      const votedFor = voteIn(host, effect);
      if (votedFor !== null && bound.get(host.monitor)?.localMonitor !== votedFor)
        bound.set(host.monitor, { localMonitor: votedFor, untilMs: Number.NEGATIVE_INFINITY });
      if (effect.message.kind !== 'leased') return;
      const request = asked.get(`${host.monitor} ${effect.to} ${effect.message.seq}`);
      if (request === undefined) return;
      const before = bound.get(host.monitor);
      const leftMs = before?.localMonitor === effect.to ? before.untilMs : Number.NEGATIVE_INFINITY;
      const untilMs = Math.max(leftMs, request.atMs + request.lengthMs / host.clock.rate);
      bound.set(host.monitor, { localMonitor: effect.to, untilMs });
    },
    onMoment: () => {
      localMonitors.update();
      for (const server of site.servers.values()) {
        const localMonitor = server.isWritable ? localMonitorOf(site, server) : null;
        if (localMonitor === null) continue;
        const isJustOpened =
          site.agenda.now - (openedMs.get(server.id) ?? Number.NEGATIVE_INFINITY) < leaseMs + SURPRISE_MS;
        const excuse = armed.isOwed(server)
          ? null
          : excuseOf(localMonitor, localMonitors.isGuarded(server), isJustOpened);
        checkCover(site, { localMonitor, atMs: site.agenda.now, bound, electorates, longest }, excuse);
      }
    },
  };
}

/** Why this monitor's server may accept writes without a lease; null if it may not. */
function excuseOf(localMonitor: Host, isGuarded: boolean, isJustOpened: boolean): Excuse | null {
  if (!isAwake(localMonitor)) return 'writes-under-lease/local-monitor-absent';
  if (isUnaware(localMonitor)) return 'writes-under-lease/local-monitor-without-group-state';
  if (!isGuarded) return 'writes-under-lease/local-monitor-just-started';
  return isJustOpened ? 'writes-under-lease/opened-by-leader' : null;
}

/**
 * A local monitor claims the virtual addresses until the moment it would start fencing, and fencing may take a fifth of
 * the lease. The promises must cover all of that time, because the monitor can be cut off at any moment.
 */
function fencedAtMs(site: Site, localMonitor: Host, claimedUntilMs: number): number {
  return worldTime(localMonitor, claimedUntilMs + (site.configOf(localMonitor.monitor).lease?.lengthMs ?? 0) / 5);
}

/** The longest lease that any monitor has promised. */
function longestOf(site: Site): number {
  return Math.max(0, ...[...site.hosts.values()].map(({ disk }) => disk?.longestLeaseMs ?? 0));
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
interface Bond {
  readonly localMonitor: MonitorId;
  readonly untilMs: number;
}

interface Cover {
  readonly localMonitor: Host;
  /** The time to check: now, or the time until which the local monitor plans to leave its server unfenced. */
  readonly atMs: number;
  readonly bound: ReadonlyMap<MonitorId, Bond>;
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
function checkCover(
  site: Site,
  { localMonitor, atMs, bound, electorates, longest }: Cover,
  excuse: Excuse | null = null,
): void {
  const isHeld = (voter: MonitorId): boolean => {
    const host = site.hosts.get(voter);
    if (host === undefined) return false;
    if (host === localMonitor) return true;
    const bond = bound.get(host.monitor);
    if (bond?.localMonitor === localMonitor.monitor && (atMs <= bond.untilMs || host.state === null)) return true;
    const isFree = bond !== undefined && bond.localMonitor !== localMonitor.monitor;
    const owedMs = Math.max(longest.get(host.monitor) ?? 0, host.disk?.longestLeaseMs ?? 0) / host.clock.rate;
    return !isFree && (host.state === null || atMs <= host.startedAtMs + owedMs);
  };
  const isCovered = (voters: readonly MonitorId[]): boolean => holdsForMajority(voters, isHeld);
  const known = electorates.get(localMonitor.monitor) ?? { now: electoratesOf(site, localMonitor.disk), before: [] };
  if (known.now.some(isCovered) || known.before.some(isCovered)) return;
  // A local monitor with a slow or full disk acts on the latest group state that it has received.
  if (electoratesOf(site, localMonitor.state?.record ?? localMonitor.disk).some(isCovered)) return;
  if (excuse !== null) return site.excuse(excuse);
  const held = [...site.hosts.keys()].filter(isHeld);
  const text = `the server of ${localMonitor.monitor} takes writes at ${Math.round(atMs)} ms, and only ${held.length} of ${site.hosts.size} voters are bound to its local monitor`;
  throw new Violation('writes-under-lease', text);
}
