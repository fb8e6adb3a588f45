// Health checks of this monitor and its local server, for load balancers.

import { hostOf, type GroupSnapshot, type Fault, type ServerSnapshot, type View } from '../../sentinel/index.js';
import { NOT_READY } from '../engines/member/member-state.js';
import { statusText } from '../texts/status-text.js';
import { muteText } from '../texts/voting-text.js';
import { groupStatus, isDrained, type GroupStatus } from './group-status.js';

/** What a monitor tells a load balancer about the server on its own host. */
export interface ProbeDocument {
  readonly group: string;
  /** The state of the group. */
  readonly state: GroupStatus;
  /** Null where the host has no server of the group, or several. */
  readonly server: string | null;
  readonly role: 'master' | 'replica' | null;
  readonly lag_bytes: number | null;
  /** The status of the server, as the table shows it. */
  readonly text: string;
}

export function probeDocument(snapshot: GroupSnapshot, local: LocalServer | null): ProbeDocument {
  return {
    group: snapshot.group,
    state: groupStatus(snapshot),
    server: local?.server.server ?? null,
    role: local?.server.role ?? null,
    lag_bytes: local?.server.lagBytes ?? null,
    text: local === null ? 'this host does not have exactly one server of the group' : statusText(local.server.status),
  };
}

/** The answer of `/healthz`. */
export interface HealthDocument {
  readonly status: 'ok' | 'failing';
  /** One sentence for each group in which this monitor cannot vote; empty when all is well. */
  readonly reasons: readonly string[];
}

/**
 * Whether this monitor does its part. Any answer shows that the event loop runs, because both share one thread. So only
 * the right to vote is checked.
 */
export function healthDocument(snapshots: readonly GroupSnapshot[]): HealthDocument {
  const reasons = snapshots.flatMap(({ group, monitors }) => {
    const muted = monitors.find(({ isSelf }) => isSelf)?.muted ?? null;
    return muted === null ? [] : [`${group}: ${muteText(muted)}`];
  });
  return { status: reasons.length === 0 ? 'ok' : 'failing', reasons };
}

/** The server on the host of the monitor that is asked. Load balancers ask each monitor about its own server. */
export interface LocalServer {
  readonly snapshot: GroupSnapshot;
  readonly server: ServerSnapshot;
  /** What the monitor itself sees of the server. */
  readonly view: View;
}

/** Null where the host has no server of the group, or several: then nobody knows which one is meant. */
export function findLocalServer(snapshot: GroupSnapshot): LocalServer | null {
  const [server, ...more] = snapshot.servers.filter((each) => hostOf(each.server) === hostOf(snapshot.self));
  const view = server?.views.find(({ monitor }) => monitor === snapshot.self)?.view;
  return server === undefined || view === undefined || more.length > 0 ? null : { snapshot, server, view };
}

/** With these faults a server answers the monitor, but serves no client. */
const OUT_OF_SERVICE: ReadonlySet<Fault> = new Set<Fault>(['unhealthy', 'paused', 'maintenance', 'no-route']);

/** Whether the server answers. A server that is silent for a moment still counts, until the monitor finds it down. */
export function isRunning({ view }: LocalServer): boolean {
  if (view.fault !== null && OUT_OF_SERVICE.has(view.fault)) return false;
  if (view.concerns?.some(({ word }) => word === NOT_READY.word) === true) return false;
  if (view.answeredAgoMs === null || view.evidence === 'loading') return false;
  return !(view.isDown && (view.evidence === 'refused' || view.evidence === 'silent'));
}

/**
 * Whether the server is the master and takes writes. Where there are leases, no two monitors say so at the same time:
 * only the local monitor that holds the lease does, and it stops before another one can get it.
 */
export function acceptsWrites(local: LocalServer): boolean {
  const { lease, self, writeStop } = local.snapshot;
  const isAllowed = !lease.isOn || (lease.localMonitor === self && lease.heldMs !== null);
  // Where all members work, a balancer can take a drained host out before it is restarted.
  if (local.snapshot.workers?.isActiveActive === true) return isMaster(local) && !isDrained(local.snapshot, self);
  return isMaster(local) && writeStop === null && isAllowed;
}

/** Whether the server is the master of the group. It may refuse writes, but its data are the latest. */
export function isMaster(local: LocalServer): boolean {
  const { snapshot, server, view } = local;
  const hasMaster = !['no-quorum', 'no-master'].includes(groupStatus(snapshot));
  return hasMaster && server.role === 'master' && view.role === 'master' && isRunning(local);
}

/**
 * Whether the server is a replica that gets all writes of the master.
 * It may lack `maxLagBytes` of them; null means no limit.
 */
export function isLinkedReplica(local: LocalServer, maxLagBytes: number | null): boolean {
  const { snapshot, server, view } = local;
  const isReplica = server.role === 'replica' && view.role === 'replica' && isRunning(local);
  const isLinked = view.isLinked && !view.isSyncing && server.status.kind !== 'followsAnother';
  const isNear = maxLagBytes === null || (server.lagBytes !== null && server.lagBytes <= maxLagBytes);
  return snapshot.hasQuorum && isReplica && isLinked && isNear;
}
