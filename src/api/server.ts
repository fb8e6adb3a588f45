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
  server: string,
  role: orNull(z.enum(['master', 'replica'])),
  /** Present if the group has a custom label for the role. */
  role_label: z.optional(string),
  master: stringOrNull,
  /** On the master: every other server, in the configured order. Empty on the others. */
  replicas: z.array(string),
  status: factDocumentSchema,
  is_ok: boolean,
  /** Time since the master or the order last changed. It differs between servers only in an active-active group. */
  last_changed_seconds: numberOrNull,
  host: string,
  port: number,
  local_monitor: stringOrNull,
  priority: numberOrNull,
  position: orNull(z.object({ lineage: string, offset: number })),
  lag_bytes: numberOrNull,
  /** State of a replica's link to its master; null on a master. */
  link: orNull(z.enum(['up', 'down'])),
  epoch: number,
  is_odown: boolean,
  instance: stringOrNull,
  /** Engine-specific values, if any. */
  details: z.optional(z.record(string, z.union([string, number]))),
  /** Time since the server last replied to the responding monitor. */
  last_reply_seconds: numberOrNull,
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
  const roleLabel = server.role === null ? undefined : (labels[server.role] ?? (isActive ? 'active' : undefined));
  return {
    server: shown(server.server),
    role: server.role,
    ...(roleLabel === undefined ? {} : { role_label: roleLabel }),
    master: snapshot.master === null ? null : shown(snapshot.master),
    replicas: server.role === 'master' && !isActive ? replicasOf(server, snapshot).map(shown) : [],
    status: statusDocument(server, labels),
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

function statusDocument({ status }: ServerSnapshot, labels: Labels): FactDocument {
  const label = labelFor(status);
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
  monitor: string,
  /** The fault, the evidence of a failure, or `ok`. */
  status: string,
  detail: stringOrNull,
  is_down: boolean,
  role: orNull(z.enum(['master', 'replica'])),
  follows: stringOrNull,
  link: orNull(z.enum(['up', 'down'])),
  is_syncing: boolean,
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
