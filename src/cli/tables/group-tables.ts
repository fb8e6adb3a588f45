// Renders groups, their monitors, leases, pauses and notification channels.

import type { NotificationsDocument } from '../../api/notifications.js';
import { printable } from '../../platform/values/printable.js';
import type { Style } from '../terminal/style.js';
import { localTime } from '../../platform/values/times.js';
import { renderTextTable, type Cell } from './text-table.js';
import type { GroupSummary, GroupDocument, MonitorDocument } from '../../api/group.js';
import { formatAge } from './age.js';
import { stateColor } from './state-color.js';

const GROUP_HEADERS = ['Group', 'Engine', 'State', 'Master', 'Servers', 'Monitors', 'Epoch', 'Last Changed'];

/** Counts have the form `healthy/total`. */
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
  return renderTextTable(GROUP_HEADERS, rows, style);
}

const MONITOR_HEADERS = ['Monitor', 'Live', 'Votes', 'Promised', 'Voted For', 'Last Heard'];

export function renderMonitorTables(groups: readonly GroupDocument[], style?: Style): string {
  if (groups.length === 1) return groups.map((group) => renderMonitorTable(group, style)).join('');
  return groups.map((group) => `Group: ${printable(group.group)}\n${renderMonitorTable(group, style)}`).join('\n');
}

function renderMonitorTable({ monitors, responder }: GroupDocument, style?: Style): string {
  return renderTextTable(
    MONITOR_HEADERS,
    monitors.map((monitor) => monitorRow(monitor, responder.monitor)),
    style,
  );
}

/** It is unknown whether an unreachable monitor would vote. */
function votesText({ is_live, muted }: MonitorDocument): string {
  if (!is_live) return '-';
  return muted === null ? 'yes' : `no (${muted.text})`;
}

function monitorRow(monitor: MonitorDocument, responder: string): readonly Cell[] {
  return [
    monitor.monitor,
    monitor.is_live ? 'yes' : { text: 'no', color: 'red' },
    monitor.muted === null ? votesText(monitor) : { text: votesText(monitor), color: 'yellow' },
    monitor.promised_epoch === null ? '-' : String(monitor.promised_epoch),
    monitor.voted_for ?? '-',
    monitor.monitor === responder ? 'asked' : formatAge(monitor.last_contact_seconds),
  ];
}

/** Printed below tables that do not show notes. */
export function renderPauses(groups: readonly GroupDocument[]): string {
  const lines = groups.flatMap(({ group, notes }) =>
    notes.filter(({ kind }) => kind === 'paused').map(({ text }) => printable(`${group}: ${text}`)),
  );
  return lines.length === 0 ? '' : `\n${lines.join('\n')}\n`;
}

const LEASE_HEADERS = ['Group', 'Master', 'Local monitor', 'Lease', 'Promised By'];

export function renderLeaseTables(groups: readonly GroupDocument[], style?: Style): string {
  return renderTextTable(LEASE_HEADERS, groups.map(leaseRow), style);
}

function leaseRow({ group, master, lease }: GroupDocument): readonly Cell[] {
  const text = leaseText(lease);
  const held: Cell = lease.is_enabled && lease.remaining_ms === null ? { text, color: 'red' } : text;
  return [group, master ?? '-', lease.local_monitor ?? '-', held, promisesText(lease)];
}

export function leaseText({ is_enabled, remaining_ms }: GroupDocument['lease']): string {
  if (!is_enabled) return 'off';
  return remaining_ms === null ? 'none' : `held, ${remaining_ms}ms left`;
}

function promisesText({ is_enabled, local_monitor: localMonitor, needed, promises }: GroupDocument['lease']): string {
  if (!is_enabled) return '-';
  const given = promises.filter((promise) => promise.local_monitor === localMonitor);
  const names = given.map(({ monitor, remaining_ms }) => `${monitor} (${remaining_ms}ms)`).join(', ');
  return `${names === '' ? 'nobody' : names}; ${needed} needed`;
}

const CHANNEL_HEADERS = ['Channel', 'Waiting', 'Sent By', 'Last Sent', 'Problem'];

export function renderChannelTables(groups: readonly NotificationsDocument[], style?: Style): string {
  const tables = groups.map(({ group, channels }) => {
    const heading = groups.length === 1 ? '' : `Group: ${printable(group)}\n`;
    const rows = channels.map(({ channel, pending, sender, last_sent_at, problem }) => [
      channel,
      String(pending),
      sender ?? 'every monitor',
      last_sent_at === null ? '-' : localTime(new Date(last_sent_at)),
      problem === null ? '-' : ({ text: problem, color: 'red' } as const),
    ]);
    return (
      heading +
      (rows.length === 0
        ? 'No notification receivers are configured.\n'
        : renderTextTable(CHANNEL_HEADERS, rows, style))
    );
  });
  return tables.join('\n');
}
