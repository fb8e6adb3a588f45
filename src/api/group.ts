// The group resource: its state, monitors and lease, and its summary in the list of groups.

import * as z from 'zod/mini';
import type { GroupSnapshot, ServerOutlook, MonitorSnapshot } from '../../sentinel/index.js';
import { compareAddresses } from '../platform/endpoint/address-order.js';
import { shownAddresses } from '../platform/endpoint/host-port.js';
import { isoTime, toSeconds } from '../platform/values/times.js';
import { noteText } from '../texts/notes.js';
import type { Labels } from '../texts/status-text.js';
import { muteText } from '../texts/voting-text.js';
import { factDocument, factDocumentSchema } from './fact.js';
import { groupStatus, isServing, GROUP_STATUSES } from './group-status.js';
import { boolean, documentSchema, number, numberOrNull, orNull, string, stringOrNull, type Infer } from './schema.js';
import { serverDocument, serverDocumentSchema } from './server.js';
import type { Supervisor } from './supervisor.js';

/**
 * Documented in docs/reference/http.md. The fields shown in the table are identical on all monitors that have the same
 * information; `responder` describes the responding monitor.
 */
export const groupDocumentSchema = documentSchema(() => ({
  group: string,
  engine: string,
  state: z.enum(GROUP_STATUSES),
  phase: string,
  epoch: number,
  version: number,
  /** The port is omitted if the host is unambiguous. */
  master: stringOrNull,
  target: stringOrNull,
  order: z.array(string),
  last_changed_at: stringOrNull,
  last_changed_seconds: numberOrNull,
  quorum: number,
  majority: number,
  has_quorum: boolean,
  /** Empty if the group is healthy. */
  notes: z.array(factDocumentSchema),
  /** How many members are serving, as a sentence. Absent if the table is sufficient. */
  summary: z.optional(string),
  /** Sorted by address. */
  servers: z.array(serverDocumentSchema),
  monitors: z.array(monitorDocumentSchema),
  /** The voters after the pending membership change; null if there is none. */
  next_voters: orNull(z.array(string)),
  /** Removed hosts, oldest first. */
  former: z.array(formerDocumentSchema),
  lease: leaseDocumentSchema,
  responder: responderDocumentSchema,
}));
export type GroupDocument = Infer<typeof groupDocumentSchema>;

/** The responding monitor and its leadership state. */
const responderDocumentSchema = documentSchema(() => ({
  monitor: string,
  leadership: string,
  leader: stringOrNull,
}));

export interface GroupDocumentSource {
  readonly snapshot: GroupSnapshot;
  readonly engine: string;
  readonly labels?: Labels | undefined;
  /** Whether the summary counts the members that are ready. */
  readonly countsMembers?: boolean;
  /** Each server's eligibility for promotion. Needed only for the `noSuccessor` note. */
  readonly prospects?: readonly ServerOutlook[];
  readonly nowUnixMs: number;
}

export function groupDocument(source: GroupDocumentSource): GroupDocument {
  const { snapshot, engine, prospects, labels, nowUnixMs } = source;
  const summary = summaryOf(source);
  const shown = shownAddresses(snapshot.servers.map(({ server }) => server));
  const shownOrNull = (server: string | null) => (server === null ? null : shown(server));
  const lastChangedSeconds = secondsSince(snapshot.sinceUnixMs, nowUnixMs);
  return {
    group: snapshot.group,
    engine,
    state: groupStatus(snapshot),
    phase: snapshot.phase,
    epoch: snapshot.epoch,
    version: snapshot.version,
    master: shownOrNull(snapshot.master),
    target: shownOrNull(snapshot.target),
    order: snapshot.order.map(shown),
    last_changed_at: snapshot.sinceUnixMs === null ? null : isoTime(snapshot.sinceUnixMs),
    last_changed_seconds: lastChangedSeconds,
    quorum: snapshot.quorum,
    majority: snapshot.majority,
    has_quorum: snapshot.hasQuorum,
    notes: snapshot.notes.map((note) => factDocument(note, noteText(note, prospects))),
    ...(summary === null ? {} : { summary }),
    servers: snapshot.servers
      .toSorted((a, b) => compareAddresses(a.server, b.server))
      .map((server) => {
        const seconds = secondsSince(server.sinceUnixMs ?? snapshot.sinceUnixMs, nowUnixMs);
        return serverDocument({ server, snapshot, shown, labels, lastChangedSeconds: seconds });
      }),
    next_voters: snapshot.nextVoters,
    former: formerDocuments(snapshot),
    lease: leaseDocument(snapshot),
    monitors: snapshot.monitors.toSorted((a, b) => compareAddresses(a.monitor, b.monitor)).map(monitorDocument),
    responder: { monitor: snapshot.self, leadership: snapshot.leadership, leader: snapshot.leader },
  };
}

function summaryOf({ snapshot, countsMembers }: GroupDocumentSource): string | null {
  const { workers, servers, monitors } = snapshot;
  if (workers !== undefined) {
    const spare = workers.working - workers.needed;
    const margin = spare < 0 ? `${workers.needed} must work` : `${spare === 0 ? 'No' : spare} more may fail`;
    return `Members working: ${workers.working}/${servers.length}. ${margin}.`;
  }
  if (countsMembers !== true) return null;
  const isReady = (monitor: string): boolean =>
    servers.every((each) => each.localMonitor !== monitor || isServing(each));
  return `Members ready: ${monitors.filter(({ monitor, isLive }) => isLive && isReady(monitor)).length}/${monitors.length}.`;
}

/** Clamped at zero to allow for clock skew. */
function secondsSince(unixMs: number | null, nowUnixMs: number): number | null {
  return unixMs === null ? null : Math.max(0, Math.floor((nowUnixMs - unixMs) / 1000));
}

/** A monitor, as seen by the responding monitor. */
const monitorDocumentSchema = documentSchema(() => ({
  monitor: string,
  is_live: boolean,
  /** Null for the responding monitor, and for one that has never connected. */
  last_contact_seconds: numberOrNull,
  promised_epoch: numberOrNull,
  voted_for: stringOrNull,
  /** Why it cannot vote; null when it can. */
  muted: orNull(factDocumentSchema),
}));
export type MonitorDocument = Infer<typeof monitorDocumentSchema>;

function monitorDocument(monitor: MonitorSnapshot): MonitorDocument {
  return {
    monitor: monitor.monitor,
    is_live: monitor.isLive,
    last_contact_seconds: toSeconds(monitor.heardAgoMs),
    promised_epoch: monitor.promised,
    voted_for: monitor.votedFor,
    muted: monitor.muted === null ? null : factDocument(monitor.muted, muteText(monitor.muted)),
  };
}

/** The lease holder and the promises that back its lease. Times are as last reported. */
const leaseDocumentSchema = documentSchema(() => ({
  /** False when the master has no local monitor, or when leases are off. */
  is_enabled: boolean,
  local_monitor: stringOrNull,
  /** The remaining lease time; null if no lease is held. */
  remaining_ms: numberOrNull,
  /** How many promises the lease needs, including the local monitor's own. */
  needed: number,
  promises: z.array(z.object({ monitor: string, local_monitor: string, remaining_ms: number })),
}));
export type LeaseDocument = Infer<typeof leaseDocumentSchema>;

function leaseDocument({ lease, majority }: GroupSnapshot): LeaseDocument {
  return {
    is_enabled: lease.isOn,
    local_monitor: lease.localMonitor,
    remaining_ms: lease.heldMs,
    needed: majority,
    promises: lease.promises.map(({ monitor, localMonitor, leftMs }) => ({
      monitor,
      local_monitor: localMonitor,
      remaining_ms: leftMs,
    })),
  };
}

/** A host that was removed from a group. */
const formerDocumentSchema = documentSchema(() => ({
  monitor: stringOrNull,
  server: stringOrNull,
  removed_at: string,
}));
export type FormerDocument = Infer<typeof formerDocumentSchema>;

function formerDocuments({ former }: GroupSnapshot): readonly FormerDocument[] {
  return former.map(({ monitor, server, atUnixMs }) => ({
    monitor,
    server,
    removed_at: isoTime(atUnixMs),
  }));
}

export const groupsDocumentSchema = documentSchema(() => ({
  groups: z.array(groupSummarySchema),
}));
export type GroupsDocument = Infer<typeof groupsDocumentSchema>;

const groupSummarySchema = documentSchema(() => ({
  group: string,
  engine: string,
  state: z.enum(GROUP_STATUSES),
  master: stringOrNull,
  epoch: number,
  last_changed_seconds: numberOrNull,
  servers_ok: number,
  servers: number,
  monitors_live: number,
  monitors: number,
}));
export type GroupSummary = Infer<typeof groupSummarySchema>;

export function groupSummary(document: GroupDocument): GroupSummary {
  return {
    group: document.group,
    engine: document.engine,
    state: document.state,
    master: document.master,
    epoch: document.epoch,
    last_changed_seconds: document.last_changed_seconds,
    servers_ok: document.servers.filter(({ is_ok }) => is_ok).length,
    servers: document.servers.length,
    monitors_live: document.monitors.filter(({ is_live }) => is_live).length,
    monitors: document.monitors.length,
  };
}

export function createGroupDocuments(options: {
  supervisor: Pick<Supervisor, 'settings' | 'forecast'>;
  nowUnixMs: () => number;
}): (snapshot: GroupSnapshot) => GroupDocument {
  const { supervisor, nowUnixMs } = options;
  return (snapshot) =>
    groupDocument({
      snapshot,
      prospects: snapshot.notes.some(({ kind }) => kind === 'noSuccessor')
        ? (supervisor.forecast(snapshot.group)?.servers ?? [])
        : [],
      engine: supervisor.settings(snapshot.group)?.engine ?? 'unknown',
      labels: supervisor.settings(snapshot.group)?.labels,
      countsMembers: supervisor.settings(snapshot.group)?.rejoin === 'manual',
      nowUnixMs: nowUnixMs(),
    });
}
