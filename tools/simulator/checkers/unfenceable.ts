// Decides whether anything could have fenced a master, and hence which excuses `one-writer` and `writes-under-lease`
// may use.

import type { Excuse } from '../model/excuses.js';
import { isAwake, type Host } from '../model/host.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { downAfterMsAt, downAfterMsOf, leaseMsAt, leaseMsOf } from '../model/timeouts.js';
import { isListed, isNewer, isSeenByMajority, localMonitorOf, newestGroupState } from '../model/voters.js';

/** A restarted local monitor leaves its server unfenced for this long while it reacquires the lease. */
const ACQUIRE_LEASE_MS = 500;

/** How long the others need to notice that a local monitor has died and its server has not, on top of one lease. */
const NOTICE_MS = 1500;

/**
 * When a server returns while it is being replaced, the monitors get this long to probe and correct it, or this
 * fraction of `downAfterMs` if that is longer. They rarely probe a server that is down.
 */
const RETURN_MS = 2000;
const RETURN_FRACTION = 0.8;

/** Tracks which servers have a local monitor that can fence them. */
export class LocalMonitors {
  readonly #cluster: Cluster;
  readonly #hosts: ReadonlyMap<ModelServer, Host | null>;
  readonly #unawareAtMs = new Map<number, number>();
  /** The start of each monitor's latest grace period that has ended. A longer lease does not reopen it. */
  readonly #endedGraces = new Map<number, number>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#hosts = new Map([...cluster.servers.values()].map((server) => [server, localMonitorOf(cluster, server)]));
  }

  /** Must be called after every event. */
  update(): void {
    for (const [server, localMonitor] of this.#hosts) {
      if (server.role === 'master' && localMonitor !== null && isUnaware(localMonitor))
        this.#unawareAtMs.set(server.n, this.#cluster.scheduler.now);
    }
  }

  /** Whether the server's local monitor has been running for long enough to fence or unfence it. */
  isGuarded(server: ModelServer): boolean {
    const { now } = this.#cluster.scheduler;
    const localMonitor = this.#hosts.get(server) ?? null;
    if (localMonitor === null || !isAwake(localMonitor)) return false;
    if (isUnaware(localMonitor)) return now - localMonitor.awakeSinceMs > graceMsOf(this.#cluster, localMonitor);
    // A local monitor that has only just received the current group state still needs time to fence.
    const sinceMs = Math.max(localMonitor.awakeSinceMs, this.#unawareAtMs.get(server.n) ?? 0);
    if (this.#endedGraces.get(server.n) === sinceMs) return true;
    if (now - sinceMs <= graceMsOf(this.#cluster, localMonitor)) return false;
    this.#endedGraces.set(server.n, sinceMs);
    return true;
  }
}

/**
 * Tracks which servers the watchdog must stop: those unfenced by their local monitor, unless it has since lost its
 * state.
 */
export function trackWatchdog(
  cluster: Cluster,
): Required<Pick<Observer, 'onAction' | 'onStateLost'>> & { isArmed(server: ModelServer): boolean } {
  const armed = new Set<number>();
  return {
    isArmed: ({ n }) => cluster.hasWatchdog && armed.has(n),
    onStateLost: ({ n }) => void armed.delete(n),
    onAction: ({ n }, { kind }, by) => {
      if (kind === 'unfence' && by.n === n) armed.add(n);
      else if (kind === 'unfence') armed.delete(n);
    },
  };
}

/** Tracks which masters nobody could have stopped. */
export class UnfenceableMasters {
  readonly #cluster: Cluster;
  readonly #localMonitors: LocalMonitors;
  readonly #guardedAtMs = new Map<number, number>();
  /** The longest lease between that moment and the last one at which a majority reached the master. */
  readonly #leaseMs = new Map<number, number>();
  readonly #seenAtMs = new Map<number, number>();
  readonly #returnedAtMs = new Map<number, number>();
  /** The masters that no majority reaches, and whether each has had enough replicas since. */
  readonly #unseen = new Map<number, boolean>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#localMonitors = new LocalMonitors(cluster);
  }

  /** Must be called after every event. */
  update(): void {
    const cluster = this.#cluster;
    const { now } = cluster.scheduler;
    this.#localMonitors.update();
    for (const server of cluster.servers.values()) {
      if (server.role !== 'master') continue;
      if (this.#localMonitors.isGuarded(server)) {
        this.#guardedAtMs.set(server.n, now);
        this.#leaseMs.delete(server.n);
      }
      if (isSeenByMajority(cluster, server) && !server.isHung) {
        this.#seenAtMs.set(server.n, now);
        this.#leaseMs.set(server.n, Math.max(this.#leaseMs.get(server.n) ?? 0, leaseMsOf(cluster)));
        if (this.#unseen.delete(server.n)) this.#returnedAtMs.set(server.n, now);
      } else this.#unseen.set(server.n, this.#unseen.get(server.n) === true || hasEnoughReplicas(cluster, server));
    }
  }

  /**
   * Why the other monitors could not stop a master whose local monitor was dead or paused; null if they could. Its host
   * was removed, or was cut off before they noticed; or it returned while it was being replaced; or its replica rule,
   * the only remaining way to stop it, was satisfied.
   */
  excuseOf(server: ModelServer): Excuse | null {
    const cluster = this.#cluster;
    if (this.#localMonitors.isGuarded(server)) return null;
    // The members are not responsible for a removed server. Its local monitor fences it, if that monitor is running.
    if (newestGroupState(cluster)?.order.includes(server.id) === false) return 'one-writer/host-removed';
    const unfenceableSinceMs = this.#guardedAtMs.get(server.n) ?? 0;
    if ((this.#seenAtMs.get(server.n) ?? 0) <= unfenceableSinceMs + (this.#leaseMs.get(server.n) ?? 0) + NOTICE_MS)
      return 'one-writer/cut-off-without-local-monitor';
    const backMs = cluster.scheduler.now - (this.#returnedAtMs.get(server.n) ?? Number.NEGATIVE_INFINITY);
    const returnMs = Math.max(RETURN_MS, RETURN_FRACTION * downAfterMsOf(cluster));
    if (backMs < returnMs + uncorrectedMs(cluster, server)) return 'one-writer/just-returned';
    const needsNone = hasLocalActions(cluster) && (server.replicaRule?.minReplicas ?? 0) === 0;
    return needsNone || this.#unseen.get(server.n) === true ? 'one-writer/has-enough-replicas' : null;
  }
}

/** Whether only the local monitor can act on a server. The others can then stop it only by taking its replicas away. */
function hasLocalActions(cluster: Cluster): boolean {
  return [...cluster.hosts.keys()].some((monitor) => cluster.configOf(monitor).actsFrom === 'own-host');
}

function uncorrectedMs(cluster: Cluster, { replicaRule }: ModelServer): number {
  return hasLocalActions(cluster) ? (replicaRule?.withinMs ?? 0) : 0;
}

function hasEnoughReplicas(cluster: Cluster, { id, replicaRule }: ModelServer): boolean {
  let linked = 0;
  const groupState = newestGroupState(cluster);
  for (const each of cluster.servers.values())
    if (each.master === id && each.isUp && !each.isHung && each.isLinked && isListed(groupState, each)) linked += 1;
  return linked >= (replicaRule?.minReplicas ?? 0);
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

/** How long a monitor needs after starting to fence or unfence its server. */
function graceMsOf(cluster: Cluster, localMonitor: Host): number {
  const leaseMs = leaseMsAt(cluster, localMonitor);
  // Without a group state it may be the first monitor of its group, and waits for a slow server.
  const fenceMs = isUnaware(localMonitor) ? 2 * downAfterMsAt(cluster, localMonitor) : leaseMs / 5;
  return Math.min(leaseMs, ACQUIRE_LEASE_MS) + 50 + fenceMs;
}
