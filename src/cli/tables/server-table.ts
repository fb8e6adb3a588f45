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

/** Scripts compare this table: its columns never change. */
const HEADS = ['Server', 'Role', 'Master', 'Replicas', 'Status', 'Last Changed'] as const;

/** All columns that the table of servers can have. */
export const WIDE_HEADS: readonly ServerHead[] = [...HEADS, 'Lag'];
export type ServerHead = (typeof HEADS)[number] | 'Lag';

export interface ServerTableOptions extends Style {
  /** With a last column that shows how far each replica is behind its master. */
  readonly isWide?: boolean;
}

/** The table of `ts show server`: one group, or several with their names above; pure. */
export function renderServerTables(groups: readonly GroupDocument[], options?: ServerTableOptions): string {
  if (groups.length === 1) return groups.map((group) => renderServerTable(group, options)).join('');
  return groups.map((group) => `Group: ${printable(group.group)}\n${renderServerTable(group, options)}`).join('\n');
}

/** The master/replica table of one group, rows by address, and below it what the operator should know. */
export function renderServerTable(
  { servers, notes, summary }: GroupDocument,
  options: ServerTableOptions = {},
): string {
  const heads = options.isWide === true ? WIDE_HEADS : HEADS;
  const rows = serversByAddress(servers).map((server) => serverRow(server, heads));
  const table = renderTextTable(heads, rows, options);
  const lines = [summary ?? [], notes.map(({ text }) => text)].flat();
  return lines.length === 0 ? table : `${table}\n${lines.map((line) => `${printable(line)}\n`).join('')}`;
}

/** The servers in the order of the rows. */
export function serversByAddress(servers: readonly ServerDocument[]): readonly ServerDocument[] {
  return servers.toSorted((a, b) => compareAddresses(idOf(a), idOf(b)));
}

function idOf({ host, port }: ServerDocument): string {
  return joinAddress(host, port);
}

/** The cells of a server below these heads. */
export function serverRow(server: ServerDocument, heads: readonly ServerHead[]): readonly Cell[] {
  const cells: Readonly<Record<ServerHead, Cell>> = {
    Server: server.server,
    Role: server.role_label ?? server.role ?? '-',
    Master: server.master ?? '-',
    Replicas: server.replicas.length === 0 ? '-' : server.replicas.join(', '),
    Status: { text: server.status.text, color: statusColor(server) },
    'Last Changed': formatAge(server.last_changed_seconds),
    Lag: server.lag_bytes === null ? '-' : sizeText(server.lag_bytes),
  };
  return heads.map((head) => cells[head]);
}

/** What `ts show server ADDRESS` prints: all that is known of one server, and what each monitor sees of it; pure. */
export function renderServerDetail(group: GroupDocument, server: ServerDocument, style?: Style): string {
  const text = renderFields(detailLines(group, server));
  const heads = ['Monitor', 'Sees', 'Down', 'Role', 'Last answer'];
  return `${text}\n${renderTextTable(heads, server.evidence.map(renderEvidence), style)}`;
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
    ['Last contact', formatAge(server.answered_seconds)],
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

function renderEvidence({ monitor, sees, detail, is_down, role, answered_seconds }: EvidenceDocument): readonly Cell[] {
  return [
    monitor,
    detail === null ? sees : `${sees} (${detail})`,
    is_down ? { text: 'yes', color: 'red' } : 'no',
    role ?? '-',
    formatAge(answered_seconds),
  ];
}
