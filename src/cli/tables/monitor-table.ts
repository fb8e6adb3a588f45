import type { GroupDocument, MonitorDocument } from '../../api/group.js';
import { formatAge } from './age.js';
import { printable } from '../../platform/values/printable.js';
import type { Style } from '../terminal/style.js';
import { renderTextTable, type Cell } from './text-table.js';

const HEADS = ['Monitor', 'Live', 'Votes', 'Promised', 'Voted For', 'Last Heard'];

/** What `ts show monitor` prints: the monitors of each group, as the monitor that answers knows them. */
export function renderMonitorTables(groups: readonly GroupDocument[], style?: Style): string {
  if (groups.length === 1) return groups.map((group) => renderMonitorTable(group, style)).join('');
  return groups.map((group) => `Group: ${printable(group.group)}\n${renderMonitorTable(group, style)}`).join('\n');
}

function renderMonitorTable({ monitors, asked }: GroupDocument, style?: Style): string {
  return renderTextTable(
    HEADS,
    monitors.map((monitor) => renderRow(monitor, asked.monitor)),
    style,
  );
}

/** Whether a silent monitor would vote is not known. */
function votesText({ is_live, muted }: MonitorDocument): string {
  if (!is_live) return '-';
  return muted === null ? 'yes' : `no (${muted.text})`;
}

function renderRow(monitor: MonitorDocument, asked: string): readonly Cell[] {
  return [
    monitor.monitor,
    monitor.is_live ? 'yes' : { text: 'no', color: 'red' },
    monitor.muted === null ? votesText(monitor) : { text: votesText(monitor), color: 'yellow' },
    monitor.promised_epoch === null ? '-' : String(monitor.promised_epoch),
    monitor.voted_for ?? '-',
    monitor.monitor === asked ? 'asked' : formatAge(monitor.heard_seconds),
  ];
}
