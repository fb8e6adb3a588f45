import type { EvidenceDocument, ServerDocument } from '../../api/server.js';
import type { GroupDocument } from '../../api/group.js';
import type { Style } from '../terminal/style.js';
import { formatAge } from './age.js';
import { renderFields } from './field-list.js';
import { renderTextTable, type Cell } from './text-table.js';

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
