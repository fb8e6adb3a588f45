import type { GroupDocument } from '../../api/group.js';
import type { Style } from '../terminal/style.js';
import { renderTextTable, type Cell } from './text-table.js';

const HEADS = ['Group', 'Master', 'Local monitor', 'Lease', 'Promised By'];

/** What `ts show lease` prints: one row per group, as the monitor that answers last heard it. */
export function renderLeaseTables(groups: readonly GroupDocument[], style?: Style): string {
  return renderTextTable(HEADS, groups.map(renderRow), style);
}

function renderRow({ group, master, lease }: GroupDocument): readonly Cell[] {
  const text = leaseText(lease);
  const held: Cell = lease.is_on && lease.held_ms === null ? { text, color: 'red' } : text;
  return [group, master ?? '-', lease.local_monitor ?? '-', held, promisesText(lease)];
}

/** Whether the master may take writes, and for how much longer. */
export function leaseText({ is_on, held_ms }: GroupDocument['lease']): string {
  if (!is_on) return 'off';
  return held_ms === null ? 'none' : `held, ${held_ms}ms left`;
}

function promisesText({ is_on, local_monitor: localMonitor, needed, promises }: GroupDocument['lease']): string {
  if (!is_on) return '-';
  const given = promises.filter((promise) => promise.local_monitor === localMonitor);
  const names = given.map(({ monitor, left_ms }) => `${monitor} (${left_ms}ms)`).join(', ');
  return `${names === '' ? 'nobody' : names}; ${needed} needed`;
}
