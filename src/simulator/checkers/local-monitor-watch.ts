import type { Excuse } from '../model/excuses.js';
import { isAwake, type Host } from '../model/host.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Site } from '../model/site.js';
import { isNewer, isSeenByMajority, localMonitorOf, leaseMsOf, newestGroupState } from '../model/voters.js';

/** Knows at each moment which servers have a local monitor that can fence them. */
export interface LocalMonitorWatch {
  /** Must be called at every moment. */
  update(): void;
  /** Whether the server's local monitor runs, and has run for long enough to fence or open the server. */
  isGuarded(server: ModelServer): boolean;
}

/** Knows which masters nobody could stop. */
export interface Excuses {
  /** Must be called at every moment. */
  update(): void;
  /**
   * Why nobody could fence the server, because its local monitor was dead or paused, and the others could not prevent that
   * either. Their excuses: the host was removed; or it was cut off from the majority before they noticed the dead
   * local monitor; or it came back, or woke up, while it was already being replaced; or it kept so many replicas without the
   * majority that its own limit could not stop it; or only that limit could stop it, and asks for no replica. Null when
   * it has no excuse.
   */
  excuseOf(server: ModelServer): Excuse | null;
}

/** A restarted local monitor leaves its server unfenced for this long while it reacquires the lease. */
const REGAIN_MS = 500;

/** How long the others need to notice that a local monitor has died and its server has not, on top of one lease. */
const NOTICE_MS = 1500;

/**
 * When a server returns while it is being replaced, the monitors get this long to probe and correct it, or this
 * fraction of `downAfterMs` if that is longer. They rarely probe a server that is down.
 */
const RETURN_MS = 2000;
const RETURN_PART = 0.8;

/** Watches the local monitors of all servers. */
export function createLocalMonitorWatch(site: Site): LocalMonitorWatch {
  const unawareAtMs = new Map<number, number>();
  const guards = new Map([...site.servers.values()].map((server) => [server, guardOf(site, server)] as const));
  const isGuarded = (server: ModelServer): boolean => {
    const guard = guards.get(server);
    if (guard === undefined || guard.localMonitor === null || !isAwake(guard.localMonitor)) return false;
    if (isUnaware(guard.localMonitor)) return site.agenda.now - guard.localMonitor.awakeSinceMs > guard.unawareMs;
    // A local monitor that has only just learned of the present group state must still fence its server.
    const sinceMs = Math.max(guard.localMonitor.awakeSinceMs, unawareAtMs.get(server.n) ?? 0);
    return site.agenda.now - sinceMs > guard.graceMs;
  };
  return {
    isGuarded,
    update: () => {
      for (const server of site.servers.values()) {
        if (server.role !== 'master') continue;
        const localMonitor = guards.get(server)?.localMonitor ?? null;
        if (localMonitor !== null && isUnaware(localMonitor)) unawareAtMs.set(server.n, site.agenda.now);
      }
    },
  };
}

/**
 * Tracks which servers the watchdog must stop: those unfenced by their local monitor, unless it has since lost its
 * state.
 */
export function watchArming(
  site: Site,
): Required<Pick<Observer, 'onAction' | 'onForgotten'>> & { isOwed(server: ModelServer): boolean } {
  const opened = new Set<number>();
  return {
    isOwed: ({ n }) => site.hasWatchdog && opened.has(n),
    onForgotten: ({ n }) => void opened.delete(n),
    onAction: ({ n }, { kind }, by) => {
      if (kind === 'unfence' && by.n === n) opened.add(n);
      else if (kind === 'unfence') opened.delete(n);
    },
  };
}

/** Watches when each master was last guarded, and when a majority last reached it. */
export function createExcuses(site: Site): Excuses {
  const localMonitors = createLocalMonitorWatch(site);
  const guardedAtMs = new Map<number, number>();
  const seenAtMs = new Map<number, number>();
  const returnedAtMs = new Map<number, number>();
  /** The masters that no majority reaches, and whether each has had enough replicas meanwhile. */
  const unseen = new Map<number, boolean>();
  const returnMs = Math.max(RETURN_MS, RETURN_PART * downAfterMsOf(site));
  return {
    update: () => {
      localMonitors.update();
      for (const server of site.servers.values()) {
        if (server.role !== 'master') continue;
        if (localMonitors.isGuarded(server)) guardedAtMs.set(server.n, site.agenda.now);
        if (isSeenByMajority(site, server) && !server.isHung) {
          seenAtMs.set(server.n, site.agenda.now);
          if (unseen.delete(server.n)) returnedAtMs.set(server.n, site.agenda.now);
        } else unseen.set(server.n, unseen.get(server.n) === true || hasEnoughReplicas(site, server));
      }
    },
    excuseOf: (server) => {
      if (localMonitors.isGuarded(server)) return null;
      // The members do not care for a removed server. Its own monitor fences it, if that monitor runs.
      if (newestGroupState(site)?.order.includes(server.id) === false) return 'one-writer/host-removed';
      const unfenceableSinceMs = guardedAtMs.get(server.n) ?? 0;
      const isCutInTime = (seenAtMs.get(server.n) ?? 0) <= unfenceableSinceMs + leaseMsOf(site) + NOTICE_MS;
      const backMs = site.agenda.now - (returnedAtMs.get(server.n) ?? Number.NEGATIVE_INFINITY);
      const isJustBack = backMs < returnMs + uncorrectedMs(site, server);
      if (isCutInTime) return 'one-writer/cut-off-without-local-monitor';
      if (isJustBack) return 'one-writer/just-returned';
      const needsNone = isOutOfReach(site) && (server.replicaRule?.least ?? 0) === 0;
      return needsNone || unseen.get(server.n) === true ? 'one-writer/kept-its-replicas' : null;
    },
  };
}

/** Whether only the local monitor can act on a server. The others can then stop it only by taking its replicas away. */
function isOutOfReach(site: Site): boolean {
  return [...site.hosts.keys()].some((monitor) => site.configOf(monitor).actsFrom === 'own-host');
}

function uncorrectedMs(site: Site, { replicaRule }: ModelServer): number {
  return isOutOfReach(site) ? (replicaRule?.withinMs ?? 0) : 0;
}

function hasEnoughReplicas(site: Site, { id, replicaRule }: ModelServer): boolean {
  let linked = 0;
  for (const each of site.servers.values())
    if (each.master === id && each.isUp && !each.isHung && each.isLinked) linked += 1;
  return linked >= (replicaRule?.least ?? 0);
}

/**
 * Whether the monitor has lost its state and has not caught up with another monitor since. It could be the first
 * monitor of a new group and must not stop the only master, so it leaves its server unfenced while it sees most servers
 * and no other master. The others have seen it exit and treat its master as unfenceable. `one-writer` checks that this
 * is enough.
 */
export function isUnaware({ disk, forgotten }: Host): boolean {
  const groupState = disk?.groupState ?? null;
  return groupState === null || (forgotten !== null && isNewer(forgotten, groupState));
}

/** A server's local monitor, and how long it needs after starting to fence or unfence the server. */
interface Guard {
  readonly localMonitor: Host | null;
  readonly graceMs: number;
  /**
   * The grace period without a group state. Such a monitor may be the first of its group, and waits for a slow server.
   */
  readonly unawareMs: number;
}

function guardOf(site: Site, server: ModelServer): Guard {
  const leaseMs = leaseMsOf(site);
  const acquireLeaseMs = Math.min(leaseMs, REGAIN_MS) + 50;
  const unawareMs = acquireLeaseMs + 2 * downAfterMsOf(site);
  return { localMonitor: localMonitorOf(site, server), graceMs: acquireLeaseMs + leaseMs / 5, unawareMs };
}

function downAfterMsOf(site: Site): number {
  return Math.max(...[...site.hosts.keys()].map((monitor) => site.configOf(monitor).downAfterMs));
}
