import type { GroupSummary } from '../../api/group.js';
import type { Style } from '../terminal/style.js';
import { formatAge } from './age.js';
import { stateColor } from './state-color.js';
import { renderTextTable } from './text-table.js';

const HEADS = ['Group', 'Engine', 'State', 'Master', 'Servers', 'Monitors', 'Epoch', 'Last Changed'];

/** What `ts show group` prints; counts have the form `healthy/all`. */
export function renderGroupTable(groups: readonly GroupSummary[], style?: Style): string {
  const rows = groups.map((group) => [
    group.group,
    group.engine,
    { text: group.state, color: stateColor(group.state) },
    group.master ?? '-',
    `${group.servers_ok}/${group.servers}`,
    `${group.monitors_live}/${group.monitors}`,
    String(group.epoch),
    formatAge(group.last_changed_seconds),
  ]);
  return renderTextTable(HEADS, rows, style);
}
