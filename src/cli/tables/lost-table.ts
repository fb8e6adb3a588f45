// Renders the saved diverged writes for `ts lost list` and `ts lost show`.

import type { Manifest } from '../../host/lost-and-found/manifest.js';
import type { Style } from '../terminal/style.js';
import { sizeText } from '../../platform/values/measure-text.js';
import { localTime } from '../../platform/values/times.js';
import { renderFields, renderTextTable } from './text-table.js';
import { printable } from '../../platform/values/printable.js';

/** There is no server column, because the ID ends with the server's address. */
const HEADERS = ['Id', 'On Host', 'Lost Writes', 'Size', 'Expires'];

export function renderLostTable(
  found: readonly { readonly monitor: string; readonly entry: Manifest }[],
  style?: Style,
): string {
  if (found.length === 0) return 'No diverged writes are saved.\n';
  return renderTextTable(
    HEADERS,
    found.map(({ monitor, entry }) => [
      entry.id,
      monitor,
      lossText(entry),
      sizeText(entry.files.reduce((sum, { bytes }) => sum + bytes, 0)),
      dayOf(entry.expires_at),
    ]),
    style,
  );
}

export function renderLostDetail(monitor: string, entry: Manifest): string {
  const { position, fork, master } = entry;
  const fields: readonly (readonly [string, string])[] = [
    ['Id', entry.id],
    ['Group', entry.group],
    ['Server', entry.server],
    ['Followed', master.server],
    ['On host', monitor],
    ['Taken at', localTime(new Date(entry.taken_at))],
    ['Expires at', localTime(new Date(entry.expires_at))],
    ['Position', position === null ? 'unknown' : `${position.lineage} ${position.offset}`],
    ['Fork', fork === null ? 'unknown' : `${fork.lineage} ${fork.offset}`],
    ['Lost writes', lossText(entry)],
    ['Directory', `lost-and-found/${encodeURIComponent(entry.group)}/${entry.id}`],
    ...entry.files.map(({ name, bytes, sha256 }) => ['File', `${name}, ${bytes} bytes, sha256 ${sha256}`] as const),
    ...entry.remarks.map((remark) => ['Remark', remark] as const),
  ];
  return `${renderFields(fields)}${renderTables(monitor, entry)}`;
}

function renderTables(monitor: string, { id, tables = [] }: Manifest): string {
  if (tables.length === 0) return '';
  const rows = tables.map(({ database, table, rows: kept, deleted }) => [
    database,
    table,
    String(kept),
    String(deleted),
  ]);
  const hint = `For the rows, run on ${monitor}: ts lost show ${id} --sql, or --csv TABLE`;
  return `\n${renderTextTable(['Database', 'Table', 'Rows', 'Deleted'], rows)}\n${printable(hint)}\n`;
}

function lossText({ lost: { bytes, writes, seconds } }: Manifest): string {
  if (bytes === null) return 'unknown';
  const parts = [`${bytes} bytes`, writes === null ? '' : `${writes} writes`, seconds === null ? '' : `${seconds} s`];
  return parts.filter((part) => part !== '').join(', ');
}

function dayOf(time: string): string {
  return localTime(new Date(time)).slice(0, 10);
}
