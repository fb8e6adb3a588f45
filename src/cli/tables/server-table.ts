// Renders `ts show server`: the table, whose format is stable, and the details of one server.

import { joinAddress } from '../../platform/endpoint/host-port.js';
import { compareAddresses } from '../../platform/endpoint/address-order.js';
import type { GroupDocument } from '../../api/group.js';
import type { ServerDocument, EvidenceDocument } from '../../api/server.js';
import { sizeText } from '../../platform/values/measure-text.js';
import { formatAge } from './age.js';
import { printable } from '../../platform/values/printable.js';
import type { Style } from '../terminal/style.js';
import { statusColor } from './state-color.js';
import { renderTextTable, renderFields, type Cell } from './text-table.js';

/** Scripts depend on these columns; never change them. */
const HEADERS = ['Server', 'Role', 'Master', 'Replicas', 'Status', 'Last Changed'] as const;

export const WIDE_HEADERS: readonly ServerHeader[] = [...HEADERS, 'Lag'];
export type ServerHeader = (typeof HEADERS)[number] | 'Lag';

export interface ServerTableOptions extends Style {
  /** Adds the replication lag column. */
  readonly isWide?: boolean;
}

/** Tables are headed by the group name only if there are several. */
export function renderServerTables(groups: readonly GroupDocument[], options?: ServerTableOptions): string {
  if (groups.length === 1) return groups.map((group) => renderServerTable(group, options)).join('');
  return groups.map((group) => `Group: ${printable(group.group)}\n${renderServerTable(group, options)}`).join('\n');
}

/** Rows are sorted by address and followed by the notes. */
export function renderServerTable(
  { servers, notes, summary }: GroupDocument,
  options: ServerTableOptions = {},
): string {
  const headers = options.isWide === true ? WIDE_HEADERS : HEADERS;
  const rows = serversByAddress(servers).map((server) => serverRow(server, headers));
  const table = renderTextTable(headers, rows, options);
  const lines = [summary ?? [], notes.map(({ text }) => text)].flat();
  return lines.length === 0 ? table : `${table}\n${lines.map((line) => `${printable(line)}\n`).join('')}`;
}

export function serversByAddress(servers: readonly ServerDocument[]): readonly ServerDocument[] {
  return servers.toSorted((a, b) => compareAddresses(idOf(a), idOf(b)));
}

function idOf({ host, port }: ServerDocument): string {
  return joinAddress(host, port);
}

export function serverRow(server: ServerDocument, headers: readonly ServerHeader[]): readonly Cell[] {
  const cells: Readonly<Record<ServerHeader, Cell>> = {
    Server: server.server,
    Role: server.role_label ?? server.role ?? '-',
    Master: server.master ?? '-',
    Replicas: server.replicas.length === 0 ? '-' : server.replicas.join(', '),
    Status: { text: server.status.text, color: statusColor(server) },
    'Last Changed': formatAge(server.last_changed_seconds),
    Lag: server.lag_bytes === null ? '-' : sizeText(server.lag_bytes),
  };
  return headers.map((head) => cells[head]);
}

/** The server's details, followed by each monitor's view of it. */
export function renderServerDetail(group: GroupDocument, server: ServerDocument, style?: Style): string {
  const text = renderFields(detailLines(group, server));
  const headers = ['Monitor', 'Sees', 'Down', 'Role', 'Last answer'];
  return `${text}\n${renderTextTable(headers, server.evidence.map(renderEvidence), style)}`;
}

function detailLines(group: GroupDocument, server: ServerDocument): readonly (readonly [string, string])[] {
  return [
    ['Server', server.server],
    ['Group', group.group],
    ['Role', server.role_label ?? server.role ?? '-'],
    ['Status', server.status.text],
    ['Master', server.master ?? '-'],
    ['Local monitor', server.local_monitor ?? '-'],
    ['Priority', priorityText(server.priority)],
    ['Position', server.position === null ? '-' : `${server.position.lineage}:${server.position.offset}`],
    ['Lag', server.lag_bytes === null ? '-' : `${server.lag_bytes} bytes`],
    ['Link', server.link ?? '-'],
    ...Object.entries(server.details ?? {}).map(([name, value]) => [labelOf(name), String(value)] as const),
    ['Epoch', String(server.epoch)],
    ['Last contact', formatAge(server.last_reply_seconds)],
    ['Last changed', formatAge(server.last_changed_seconds)],
    ['Instance', server.instance ?? '-'],
  ];
}

function labelOf(name: string): string {
  return name
    .replaceAll('_', ' ')
    .replace('wal', 'WAL')
    .replace(/^./, (first) => first.toUpperCase());
}

function priorityText(priority: number | null): string {
  if (priority === null) return '-';
  return priority === 0 ? '0 (never promoted)' : String(priority);
}

function renderEvidence({
  monitor,
  status,
  detail,
  is_down,
  role,
  last_reply_seconds,
}: EvidenceDocument): readonly Cell[] {
  return [
    monitor,
    detail === null ? status : `${status} (${detail})`,
    is_down ? { text: 'yes', color: 'red' } : 'no',
    role ?? '-',
    formatAge(last_reply_seconds),
  ];
}
