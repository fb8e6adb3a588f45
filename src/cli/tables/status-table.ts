// Renders the status of the cluster. A terminal has more rows than columns to spare, so each group is a row and each host
// a column.

import type { Finding } from '../../api/findings.js';
import type { GroupOverview } from '../../api/overview.js';
import { bySeverity, type Severity } from '../../api/severity.js';
import type { StatusDocument } from '../../api/status.js';
import { countText } from '../../platform/values/measure-text.js';
import { printable } from '../../platform/values/printable.js';
import { withLocalTimes } from '../../platform/values/times.js';
import { paint, type Color, type Style } from '../terminal/style.js';
import { wrapText } from '../terminal/wrap.js';
import { formatAge } from './age.js';
import { guaranteeLines } from './guarantee-lines.js';
import { stateColor } from './state-color.js';
import { layOutTable, type Cell, type TableLines } from './text-table.js';

const COLORS: Readonly<Record<Severity, Color>> = { critical: 'red', warning: 'yellow', notice: 'gray', ok: 'green' };

/** With more groups than this, healthy ones are counted instead of listed. */
const MAX_ROWS = 30;
const MAX_FINDINGS = 10;

export function renderStatus(status: StatusDocument, style: Required<Style>, nowUnixMs: number, isAll = false): string {
  const isShortened = !isAll && status.groups.length > MAX_ROWS;
  const unhealthy = status.groups.filter(({ severity }) => severity !== 'ok').toSorted(bySeverity);
  const groups = isShortened ? unhealthy.slice(0, MAX_ROWS) : status.groups;
  const findings = isAll ? status.findings : status.findings.slice(0, MAX_FINDINGS);
  const { head, rows } = layOutGroups({ ...status, groups }, style, nowUnixMs);
  const omitted = [
    [status.findings.length - findings.length, 'more finding'],
    [unhealthy.length - groups.length, 'more unhealthy group'],
    [isShortened ? status.groups.length - unhealthy.length : 0, 'healthy group'],
  ] as const;
  const counts = omitted.flatMap(([count, noun]) => (count > 0 ? countText(count, noun) : []));
  const parts = [
    [
      ...(status.severity === 'ok' ? summaryLines(status, style, nowUnixMs) : []),
      ...findings.flatMap((finding) => findingLines(finding, style, nowUnixMs)),
    ],
    rows.length === 0 ? [] : [...head, ...rows.flat()],
    counts.length > 0 ? wrapText(`Not shown: ${counts.join(', ')}. To list them: ts status --all`, style.width) : [],
    guaranteeLines(status.groups, style, isAll),
    [...hostLines(status, style), ...versionLines(status, style)],
  ];
  return parts.flatMap((lines) => (lines.length === 0 ? [] : `${lines.join('\n')}\n`)).join('\n');
}

export function summaryLines({ severity, summary }: StatusDocument, style: Required<Style>, nowUnixMs: number) {
  return findingLines({ severity, text: summary, advice: null }, style, nowUnixMs);
}

/** The advice is indented below the sentence. */
export function findingLines(
  { severity, text, advice }: Pick<Finding, 'severity' | 'text' | 'advice'>,
  { width, hasColor }: Required<Style>,
  nowUnixMs: number,
): readonly string[] {
  const sentence = printable(withLocalTimes(severity === 'notice' ? `Notice: ${text}` : text, nowUnixMs));
  return [
    ...wrapText(sentence, width).map((line) => (hasColor ? paint(line, COLORS[severity]) : line)),
    ...(advice === null ? [] : wrapText(printable(advice), width - 2).map((line) => `  ${line}`)),
  ];
}

export function layOutGroups({ hosts, groups }: StatusDocument, style: Style, nowUnixMs: number): TableLines {
  const hasBackups = groups.some(({ backup }) => backup !== undefined);
  const hasAddresses = groups.some(({ virtual_addresses }) => virtual_addresses.length > 0);
  const headers = ['Group', 'Engine', 'State', ...hosts.map(({ name }) => printable(name))];
  const rows = groups.map((group): readonly Cell[] => [
    group.group,
    group.engine,
    { text: group.state, color: stateColor(group.state) },
    ...hosts.map(({ host }) => hostCell(group, host)),
    ...(hasAddresses ? [addressCell(group)] : []),
    ...(hasBackups ? [backupCell(group, nowUnixMs)] : []),
  ]);
  return layOutTable(
    [...headers, ...(hasAddresses ? ['Address (*)'] : []), ...(hasBackups ? ['Backup Age'] : [])],
    rows,
    style,
  );
}

function hostCell(group: GroupOverview, host: string): Cell {
  const servers = group.servers.filter((server) => server.host === host);
  if (servers.length === 0) return group.monitor_hosts.includes(host) ? 'monitor' : '-';
  const marks =
    (group.virtual_address_host === host ? '*' : '') + (group.reader_address_host === host ? ' (readers)' : '');
  const text = servers.map(({ label }) => label).join(', ') + marks;
  const problem = servers.find(({ severity }) => severity !== 'ok');
  if (problem !== undefined) return { text, color: COLORS[problem.severity] };
  return servers.some(({ role }) => role === 'master') ? { text, color: 'green' } : text;
}

function backupCell({ backup }: GroupOverview, nowUnixMs: number): Cell {
  if (backup === undefined) return '-';
  const { last_good_at: at, last_verified_at, problem } = backup;
  const text =
    at === null
      ? 'none'
      : formatAge((nowUnixMs - Date.parse(at)) / 1000) + (at === last_verified_at ? ', verified' : '');
  return problem === null ? text : { text, color: 'yellow' };
}

function addressCell({ virtual_addresses, virtual_address_host }: GroupOverview): Cell {
  if (virtual_addresses.length === 0) return '-';
  const text = virtual_addresses.join(', ');
  return virtual_address_host === null ? { text: `${text} (unassigned)`, color: 'red' } : text;
}

/** Relates the names in the table to the addresses that commands take. */
export function hostLines({ hosts }: StatusDocument, { width }: Required<Style>): readonly string[] {
  const texts = hosts.map(({ host, name, state }) => {
    const remarks = [...(name === host ? [] : [host]), ...(state === 'ok' ? [] : [state.replace('-', ' ')])];
    return remarks.length === 0 ? name : `${name} (${remarks.join(', ')})`;
  });
  return wrapText(printable(`Hosts: ${texts.join(', ')}`), width);
}

/** Names the hosts only if their versions differ. */
function versionLines({ hosts, feature_level }: StatusDocument, { width }: Required<Style>): readonly string[] {
  const versions = [...new Set(hosts.flatMap(({ version }) => version ?? []))];
  const namesWith = (version: string) => hosts.flatMap((host) => (host.version === version ? host.name : []));
  const text =
    versions.length === 1
      ? `Version: ${versions.join()}`
      : `Versions: ${versions.map((version) => `${version} (${namesWith(version).join(', ')})`).join(', ')}`;
  const level = feature_level === null ? '' : `; feature level ${feature_level}`;
  return versions.length === 0 ? [] : wrapText(printable(text + level), width);
}
