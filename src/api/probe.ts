// Health checks of this monitor and its local server, for load balancers.

import * as z from 'zod/mini';
import { hostOf, type GroupSnapshot, type Fault, type ServerSnapshot, type View } from '../../sentinel/index.js';
import { NOT_READY } from '../engines/member/member-state.js';
import { statusText } from '../texts/status-text.js';
import { muteText } from '../texts/voting-text.js';
import { groupStatus, GROUP_STATUSES, isDrained } from './group-status.js';
import { documentSchema, numberOrNull, orNull, string, stringOrNull, type Infer } from './schema.js';

/** The body of a response to a load balancer's health check. */
export const probeDocumentSchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** The [overall health](#group-health) of the group. */
  state: z.enum(GROUP_STATUSES),
  /** The local server; null unless the host has exactly one server of the group. */
  server: stringOrNull,
  /** Its role according to the group state. */
  role: orNull(z.enum(['master', 'replica'])),
  /** How far it is behind the master; null if unknown, and for the master. */
  lag_bytes: numberOrNull,
  /** Its [status](status.md), as shown in the table. */
  text: string,
}));
export type ProbeDocument = Infer<typeof probeDocumentSchema>;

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

export const healthDocumentSchema = documentSchema(() => ({
  /** `ok` with status 200, or `failing` with status 503. */
  status: z.enum(['ok', 'failing']),
  /** One sentence for each group in which this monitor cannot vote, prefixed with the group's name. */
  reasons: z.array(string),
}));
export type HealthDocument = Infer<typeof healthDocumentSchema>;

/**
 * Checks only that the monitor can vote. HTTP shares its thread, so any response proves that the event loop is running.
 */
export function healthDocument(snapshots: readonly GroupSnapshot[]): HealthDocument {
  const reasons = snapshots.flatMap(({ group, monitors }) => {
    const muted = monitors.find(({ isSelf }) => isSelf)?.muted ?? null;
    return muted === null ? [] : [`${group}: ${muteText(muted)}`];
  });
  return { status: reasons.length === 0 ? 'ok' : 'failing', reasons };
}

/** The server on the responding monitor's host. */
export interface LocalServer {
  readonly snapshot: GroupSnapshot;
  readonly server: ServerSnapshot;
  /** This monitor's view of the server. */
  readonly view: View;
}

/** Null unless the host has exactly one server of the group. */
export function findLocalServer(snapshot: GroupSnapshot): LocalServer | null {
  const [server, ...more] = snapshot.servers.filter((each) => hostOf(each.server) === hostOf(snapshot.self));
  const view = server?.views.find(({ monitor }) => monitor === snapshot.self)?.view;
  return server === undefined || view === undefined || more.length > 0 ? null : { snapshot, server, view };
}

/** Faults with which a server responds to probes but serves no clients. */
const OUT_OF_SERVICE: ReadonlySet<Fault> = new Set<Fault>(['unhealthy', 'paused', 'maintenance', 'no-route']);

/** A briefly silent server still counts as running, until this monitor considers it down. */
export function isRunning({ view }: LocalServer): boolean {
  if (view.fault !== null && OUT_OF_SERVICE.has(view.fault)) return false;
  if (view.concerns?.some(({ word }) => word === NOT_READY.word) === true) return false;
  if (view.answeredAgoMs === null || view.evidence === 'loading') return false;
  return !(view.isDown && (view.evidence === 'refused' || view.evidence === 'silent'));
}

/**
 * With leases, this is true on at most one monitor at a time: it requires the lease, which expires before another
 * monitor can acquire it.
 */
export function acceptsWrites(local: LocalServer): boolean {
  const { lease, self, writeStop } = local.snapshot;
  const isAllowed = !lease.isOn || (lease.localMonitor === self && lease.heldMs !== null);
  // In an active-active group, this lets a load balancer remove a drained host before it restarts.
  if (local.snapshot.workers?.isActiveActive === true) return isMaster(local) && !isDrained(local.snapshot, self);
  return isMaster(local) && writeStop === null && isAllowed;
}

/** Also true for a master that refuses writes: it still has the latest data. */
export function isMaster(local: LocalServer): boolean {
  const { snapshot, server, view } = local;
  const hasMaster = !['no-quorum', 'no-master'].includes(groupStatus(snapshot));
  return hasMaster && server.role === 'master' && view.role === 'master' && isRunning(local);
}

/** Whether the server is streaming from the master and at most `maxLagBytes` behind; null means any lag. */
export function isLinkedReplica(local: LocalServer, maxLagBytes: number | null): boolean {
  const { snapshot, server, view } = local;
  const isReplica = server.role === 'replica' && view.role === 'replica' && isRunning(local);
  const isLinked = view.isLinked && !view.isSyncing && server.status.kind !== 'followsAnother';
  const isNear = maxLagBytes === null || (server.lagBytes !== null && server.lagBytes <= maxLagBytes);
  return snapshot.hasQuorum && isReplica && isLinked && isNear;
}
