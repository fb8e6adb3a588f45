// A server within the group resource, with each monitor's observation of it.

import * as z from 'zod/mini';
import type { MonitorId, View, GroupSnapshot, ServerSnapshot } from '../../sentinel/index.js';
import { compareAddresses } from '../platform/endpoint/address-order.js';
import { splitAddress } from '../platform/endpoint/host-port.js';
import { toSeconds } from '../platform/values/times.js';
import { labelFor, statusText, type Labels } from '../texts/status-text.js';
import { factDocument, factDocumentSchema, type FactDocument } from './fact.js';
import { boolean, documentSchema, number, numberOrNull, orNull, string, stringOrNull, type Infer } from './schema.js';

/** The fields up to `last_changed_seconds` form the server's row in the table. */
export const serverDocumentSchema = documentSchema(() => ({
  /** The name of the server: its host, with the port if the host is ambiguous. */
  server: string,
  /** Its role according to the group state; null until there is one. */
  role: orNull(z.enum(['master', 'replica'])),
  /**
   * Present if the group has a custom label for the role. In an active-active group, every member has the role `master`
   * and the label `active`, except that a Galera arbitrator has no role and the label `arbitrator`.
   */
  role_label: z.optional(string),
  /** The master of the group. */
  master: stringOrNull,
  /** On the master: every other server, in the configured order. Empty on the others. */
  replicas: z.array(string),
  /** The status on which the monitors agree. */
  status: factDocumentSchema,
  /** Whether the status is `ok`. */
  is_ok: boolean,
  /** The time since the master or the order last changed. It differs between servers only in an active-active group. */
  last_changed_seconds: numberOrNull,
  /** The address of the server. */
  host: string,
  /** The port of the server. */
  port: number,
  /** The monitor on the same host, if any. */
  local_monitor: stringOrNull,
  /** Lower values are preferred for promotion, but a server with 0 is never promoted. */
  priority: numberOrNull,
  /** Its position in the replication stream. */
  position: orNull(
    z.object({
      /** An unbroken sequence of writes: a replication ID in Redis, a timeline in PostgreSQL. */
      lineage: string,
      /** The offset within the lineage. */
      offset: number,
    }),
  ),
  /** How far it is behind the master; null if unknown, and for the master. */
  lag_bytes: numberOrNull,
  /** The state of a replica's link to its master; null on a master. */
  link: orNull(z.enum(['up', 'down'])),
  /** The epoch of the group state. */
  epoch: number,
  /** Whether a quorum considers it down. */
  is_odown: boolean,
  /** Identifies the server process; changes on restart. */
  instance: stringOrNull,
  /**
   * PostgreSQL only: `version`, `timeline`, `slots` and `retained_wal_bytes`; on a primary also `flushed`, `synchronous`
   * and `standbys`; on a standby `received`, `replayed` and `lag_seconds`. See [`ts show
   * server`](ts.md#ts-show-server).
   */
  details: z.optional(z.record(string, z.union([string, number]))),
  /** The time since the server last replied to the responding monitor. */
  last_reply_seconds: numberOrNull,
  /** Each live monitor's view of the server. */
  evidence: z.array(evidenceDocumentSchema),
}));
export type ServerDocument = Infer<typeof serverDocumentSchema>;

/** `shown` shortens an address for display. */
export interface ServerDocumentSource {
  readonly server: ServerSnapshot;
  readonly snapshot: GroupSnapshot;
  readonly shown: (server: string) => string;
  readonly lastChangedSeconds: number | null;
  readonly labels?: Labels | undefined;
}

export function serverDocument(source: ServerDocumentSource): ServerDocument {
  const { server, snapshot, shown, lastChangedSeconds, labels = {} } = source;
  const isActive = snapshot.workers?.isActiveActive === true;
  const activeLabel = server.role === null ? 'arbitrator' : 'active';
  const roleLabel = (server.role && labels[server.role]) ?? (isActive ? activeLabel : undefined);
  return {
    server: shown(server.server),
    role: server.role,
    ...(roleLabel === undefined ? {} : { role_label: roleLabel }),
    master: snapshot.master === null ? null : shown(snapshot.master),
    replicas: server.role === 'master' && !isActive ? replicasOf(server, snapshot).map(shown) : [],
    status: statusDocument(server, snapshot, labels),
    is_ok: server.status.kind === 'ok',
    last_changed_seconds: lastChangedSeconds,
    ...splitAddress(server.server),
    local_monitor: server.localMonitor,
    priority: server.priority,
    position: server.position && { lineage: server.position.lineage, offset: server.position.offset },
    lag_bytes: server.lagBytes,
    link: linkOf(server),
    epoch: snapshot.epoch,
    is_odown: server.isOdown,
    instance: server.instance,
    ...(server.details === undefined ? {} : { details: server.details }),
    last_reply_seconds: toSeconds(server.answeredAgoMs),
    evidence: server.views.toSorted((a, b) => compareAddresses(a.monitor, b.monitor)).map(evidenceDocument),
  };
}

function statusDocument({ status, role }: ServerSnapshot, { notes }: GroupSnapshot, labels: Labels): FactDocument {
  const isSuspended = role === 'replica' && status.kind === 'ok' && notes.some(({ kind }) => kind === 'paused');
  const label = isSuspended && labels.inactive !== undefined ? 'inactive' : labelFor(status);
  const word = label === null ? undefined : labels[label];
  return word === undefined ? factDocument(status, statusText(status)) : { ...factDocument(status, word), label };
}

function replicasOf(master: ServerSnapshot, { order }: GroupSnapshot): string[] {
  return order.filter((server) => server !== master.server);
}

function linkOf({ role, isLinked }: ServerSnapshot): 'up' | 'down' | null {
  if (role !== 'replica') return null;
  return isLinked ? 'up' : 'down';
}

/** One monitor's view of one server. */
const evidenceDocumentSchema = documentSchema(() => ({
  /** The observing monitor. */
  monitor: string,
  /** `ok`, or a `fault` or `evidence` value as in a [server status](#server-statuses). */
  status: string,
  /** A description of the fault, if any. */
  detail: stringOrNull,
  /** Whether that monitor considers the server down. */
  is_down: boolean,
  /** The role that the server reports. */
  role: orNull(z.enum(['master', 'replica'])),
  /** The server from which it replicates. */
  follows: stringOrNull,
  /** The state of a replica's link to its master. */
  link: orNull(z.enum(['up', 'down'])),
  /** Whether it is copying the master's data. */
  is_syncing: boolean,
  /** The time since the server last replied to that monitor. */
  last_reply_seconds: numberOrNull,
}));
export type EvidenceDocument = Infer<typeof evidenceDocumentSchema>;

function evidenceDocument({ monitor, view }: { monitor: MonitorId; view: View }): EvidenceDocument {
  return {
    monitor,
    status: view.fault ?? view.evidence ?? 'ok',
    detail: view.faultDetail,
    is_down: view.isDown,
    role: view.role,
    follows: view.follows,
    link: view.role === 'replica' ? linkWord(view.isLinked) : null,
    is_syncing: view.isSyncing,
    last_reply_seconds: toSeconds(view.answeredAgoMs),
  };
}

function linkWord(isLinked: boolean): 'up' | 'down' {
  return isLinked ? 'up' : 'down';
}
