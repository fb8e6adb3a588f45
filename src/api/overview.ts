// A group within the status resource. It omits ages and offsets, so it changes only when something happens.

import * as z from 'zod/mini';
import { splitAddress } from '../platform/endpoint/host-port.js';
import { backupSummarySchema } from './backups.js';
import { factDocumentSchema } from './fact.js';
import { GROUP_STATUSES } from './group-status.js';
import type { GroupDocument } from './group.js';
import { guaranteeSchema, type GuaranteeDocument } from './guarantee.js';
import { documentSchema, orNull, string, stringOrNull, type Infer } from './schema.js';
import type { ServerDocument } from './server.js';
import { SEVERITIES, severityOfServer } from './severity.js';

export const groupOverviewSchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** The engine, such as `redis`. */
  engine: string,
  /** The [overall health](#group-health) of the group. */
  state: z.enum(GROUP_STATUSES),
  /** The severity of that state. */
  severity: z.enum(SEVERITIES),
  /** `unsettled` until there is a group state, then `stable`, `promoting` or `switchover`. */
  phase: string,
  /** The master; null until there is a group state. */
  master: stringOrNull,
  /** The server that is to become master, if any. */
  target: stringOrNull,
  /** The notes of the [group](#group). */
  notes: z.array(factDocumentSchema),
  /** The summary of the [group](#group), if it has one. */
  summary: stringOrNull,
  /** The virtual addresses, without prefix length. */
  virtual_addresses: z.array(string),
  /** The host that they are assigned to, according to the lease; null if no host can hold them. */
  virtual_address_host: stringOrNull,
  /** The host that has the reader addresses; absent if none has. */
  reader_address_host: z.optional(string),
  /** Absent if the group has neither backups nor a schedule. */
  backup: z.optional(backupSummarySchema),
  /** The [guarantees](ts.md#ts-status) that apply to the group's engine. */
  guarantees: z.array(guaranteeSchema),
  /** The hosts of the group's monitors. */
  monitor_hosts: z.array(string),
  /** The servers, sorted by address. */
  servers: z.array(serverOverviewSchema),
}));
export type GroupOverview = Infer<typeof groupOverviewSchema>;

const serverOverviewSchema = documentSchema(() => ({
  /** The name of the server: its host, with the port if the host is ambiguous. */
  server: string,
  /** Its host. */
  host: string,
  /** Its role according to the group state; null until there is one. */
  role: orNull(z.enum(['master', 'replica'])),
  /** The status on which the monitors agree. */
  status: factDocumentSchema,
  /** For display: its role, or its problem in a few words. */
  label: string,
  /** The severity of its own problem. A master that merely lacks redundancy is `ok`. */
  severity: z.enum(SEVERITIES),
}));
type ServerOverview = Infer<typeof serverOverviewSchema>;

export function groupOverview(
  document: GroupDocument,
  virtualAddresses: readonly string[],
  guarantees: readonly GuaranteeDocument[] = [],
): GroupOverview {
  const { group, engine, state, phase, master, target, notes, summary = null, servers, monitors } = document;
  return {
    group,
    engine,
    state,
    severity: state === 'ok' ? 'ok' : state === 'degraded' ? 'warning' : 'critical',
    phase,
    master,
    target,
    notes,
    summary,
    virtual_addresses: virtualAddresses,
    virtual_address_host: virtualAddresses.length === 0 ? null : addressHost(document),
    guarantees,
    monitor_hosts: [...new Set(monitors.map(({ monitor }) => splitAddress(monitor).host))],
    servers: servers.map(serverOverview),
  };
}

/** Only the holder can query its kernel, but it reports a failure to all monitors in a note. */
function addressHost({ state, lease, notes }: GroupDocument): string | null {
  const isExpired = lease.is_enabled && lease.remaining_ms === null;
  if (lease.local_monitor === null || isExpired || state === 'no-master') return null;
  const { host } = splitAddress(lease.local_monitor);
  return notes.some((note) => note.kind === 'virtual-address-problem' && note['host'] === host) ? null : host;
}

function serverOverview(document: ServerDocument): ServerOverview {
  const { server, host, role, status } = document;
  const roleText = document.role_label ?? role;
  const isFine = status.kind === 'ok' || status.kind === 'degraded';
  const problem = status.text.replace(/ \(.*\)$/, '');
  const label = isFine ? (roleText ?? status.text) : document.master === server ? `${roleText}: ${problem}` : problem;
  return { server, host, role, status, label, severity: isFine ? 'ok' : severityOfServer(document) };
}
