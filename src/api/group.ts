// The group resource: its state, monitors and lease, and its summary in the list of groups.

import * as z from 'zod/mini';
import type { GroupSnapshot, ServerOutlook, MonitorSnapshot } from '../../sentinel/index.js';
import { compareAddresses } from '../platform/endpoint/address-order.js';
import { shownAddresses } from '../platform/endpoint/host-port.js';
import { AppError } from '../platform/errors.js';
import { isoTime, toSeconds } from '../platform/values/times.js';
import { groupToName, withGroup } from '../texts/advice.js';
import { noteText } from '../texts/notes.js';
import { podNoteText } from '../texts/pod-text.js';
import type { Labels } from '../texts/status-text.js';
import { muteText } from '../texts/voting-text.js';
import { factDocument, factDocumentSchema } from './fact.js';
import { groupStatus, isServing, GROUP_STATUSES } from './group-status.js';
import { boolean, documentSchema, number, numberOrNull, orNull, string, stringOrNull, type Infer } from './schema.js';
import { serverDocument, serverDocumentSchema } from './server.js';
import type { Supervisor } from './supervisor.js';

/** The fields before `servers` are identical on all monitors that have the same information. */
export const groupDocumentSchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** The engine, such as `redis`. */
  engine: string,
  /** The [overall health](#group-health) of the group. */
  state: z.enum(GROUP_STATUSES),
  /** `unsettled` until there is a group state, then `stable`, `promoting` or `switchover`. */
  phase: string,
  /** The epoch of the group state. */
  epoch: number,
  /** The version of the group state. */
  version: number,
  /** The master; null until there is a group state. */
  master: stringOrNull,
  /** The server that is to become master, if any. */
  target: stringOrNull,
  /** The servers in their configured order. */
  order: z.array(string),
  /** When the master or the order last changed. */
  last_changed_at: stringOrNull,
  /** The time since that change. */
  last_changed_seconds: numberOrNull,
  /** How many monitors must agree that the master is down. */
  quorum: number,
  /** How many votes elect a leader. */
  majority: number,
  /** Whether enough monitors are live to replace the master. */
  has_quorum: boolean,
  /** Current problems and how to fix them. Empty if the group is healthy. */
  notes: z.array(factDocumentSchema),
  /**
   * How many members are serving, as a sentence. Present only for active-active groups, for MongoDB, and with `rejoin:
   * manual`.
   */
  summary: z.optional(string),
  /** The servers, sorted by address. */
  servers: z.array(serverDocumentSchema),
  /** The monitors, sorted by address. */
  monitors: z.array(monitorDocumentSchema),
  /** The voters after the pending membership change; null if there is none. */
  next_voters: orNull(z.array(string)),
  /** The hosts that were removed from the group, oldest first. */
  former: z.array(formerDocumentSchema),
  /** The master's lease, as last reported to the responding monitor. */
  lease: leaseDocumentSchema,
  /** The responding monitor. */
  responder: responderDocumentSchema,
}));
export type GroupDocument = Infer<typeof groupDocumentSchema>;

const responderDocumentSchema = documentSchema(() => ({
  /** Its address and RESP port. */
  monitor: string,
  /**
   * Its [failover state](../internals/failover.md), such as `idle`; `watching` in a [watched
   * group](../concepts/watched-groups.md).
   */
  leadership: string,
  /** The current leader, if it knows of one. */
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
  /** The group that the commands in the notes must name, if any. */
  readonly namedGroup?: string | null;
  readonly namespace?: Supervisor['namespace'];
  readonly nowUnixMs: number;
}

export function groupDocument(source: GroupDocumentSource): GroupDocument {
  const { snapshot, engine, prospects, labels, namedGroup = null, namespace, nowUnixMs } = source;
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
    notes: snapshot.notes.map((note) =>
      factDocument(note, withGroup(podNoteText(note, namespace) ?? noteText(note, prospects), namedGroup)),
    ),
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

export function isWatched({ responder }: GroupDocument): boolean {
  return responder.leadership === 'watching';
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
export const monitorDocumentSchema = documentSchema(() => ({
  /** Its address and RESP port. */
  monitor: string,
  /** Whether it is connected and has sent a message recently. Always true for the responding monitor. */
  is_live: boolean,
  /** The time since its last message. Null for the responding monitor, and for one that has never connected. */
  last_contact_seconds: numberOrNull,
  /** The highest epoch that it has promised, if known. */
  promised_epoch: numberOrNull,
  /** The monitor that it voted for, if any. */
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
  /** False if the group is only watched, or if the master has no local monitor. */
  is_enabled: boolean,
  /** The monitor on the master's host. */
  local_monitor: stringOrNull,
  /** The remaining lease time; null if no lease is held. */
  remaining_ms: numberOrNull,
  /** How many promises the lease needs, including the local monitor's own. */
  needed: number,
  /** How much longer the responding monitor refuses to vote, as after a restart; otherwise 0. */
  abstains_ms: number,
  /** The promises that voters have made. */
  promises: z.array(
    z.object({
      /** The voter. */
      monitor: string,
      /** The monitor to which it made the promise. */
      local_monitor: string,
      /** The time until the promise expires. */
      remaining_ms: number,
    }),
  ),
}));
export type LeaseDocument = Infer<typeof leaseDocumentSchema>;

function leaseDocument({ lease, majority }: GroupSnapshot): LeaseDocument {
  return {
    is_enabled: lease.isOn,
    local_monitor: lease.localMonitor,
    remaining_ms: lease.heldMs,
    needed: majority,
    abstains_ms: lease.abstainsMs ?? 0,
    promises: lease.promises.map(({ monitor, localMonitor, leftMs }) => ({
      monitor,
      local_monitor: localMonitor,
      remaining_ms: leftMs,
    })),
  };
}

/** A host that was removed from a group. */
const formerDocumentSchema = documentSchema(() => ({
  /** Its monitor, if it had one. */
  monitor: stringOrNull,
  /** Its server, if it had one. */
  server: stringOrNull,
  /** When it was removed. */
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
  /** A summary of each group, in configuration order. */
  groups: z.array(groupSummarySchema),
}));

const groupSummarySchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** The engine, such as `redis`. */
  engine: string,
  /** The [overall health](#group-health) of the group. */
  state: z.enum(GROUP_STATUSES),
  /** The master; null until there is a group state. */
  master: stringOrNull,
  /** The epoch of the group state. */
  epoch: number,
  /** The time since the master or the order last changed. */
  last_changed_seconds: numberOrNull,
  /** The number of servers whose status is `ok`. */
  servers_ok: number,
  /** The number of servers. */
  servers: number,
  /** The number of live monitors. */
  monitors_live: number,
  /** The number of monitors. */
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
  supervisor: Pick<Supervisor, 'groupNames' | 'settings' | 'forecast' | 'namespace'>;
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
      namedGroup: groupToName(snapshot.group, supervisor.groupNames()),
      namespace: supervisor.namespace,
      nowUnixMs: nowUnixMs(),
    });
}

/** Whether only the monitor of a fixed master counts. */
export function hasSoleVoter(group: GroupDocument): boolean {
  return !isWatched(group) && group.monitors.length === 2 && group.majority === 1;
}

export function requireQuorum({ group, has_quorum }: GroupDocument): void {
  if (!has_quorum) throw new AppError('E_NO_QUORUM', `${group} has no quorum`, { hint: 'See ts check quorum.' });
}
