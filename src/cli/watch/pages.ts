// Renders the main area of `ts watch`: all groups, one group, server details, help or a confirmation.

import type { GroupDocument } from '../../api/group.js';
import {
  renderServerDetail,
  WIDE_HEADERS,
  serverRow,
  serversByAddress,
  type ServerHeader,
} from '../tables/server-table.js';
import { findingLines, hostLines, layOutGroups } from '../tables/status-table.js';
import { layOutTable, renderTextTable, type TableLines } from '../tables/text-table.js';
import { printable, printableLines } from '../../platform/values/printable.js';
import type { Style } from '../terminal/style.js';
import { foldText } from '../terminal/wrap.js';
import { localTime } from '../../platform/values/times.js';
import type { Action } from './action.js';
import { KEYS } from './keys.js';
import type { WatchState } from './watch-state.js';

export interface PageLines {
  /** Fixed lines. */
  readonly head: readonly string[];
  /** Scrollable lines. */
  readonly lines: readonly string[];
  /** The number of essential lines. The bottom line indicates if any of them are hidden. */
  readonly count: number;
  /** Index of the first visible line, given the available height. */
  readonly firstLine: (space: number) => number;
}

export interface PageOptions extends Required<Style> {
  readonly nowUnixMs: number;
}

export function renderPage(state: WatchState, style: PageOptions): PageLines {
  const { page, snapshot } = state;
  switch (page.kind) {
    case 'table':
      return snapshot.group === null ? renderGroups(state, style) : renderTable(state, snapshot.group, style);
    case 'server':
      return textPage(renderServer(snapshot.group, page.server, style), style.width, page.top);
    case 'help':
      return textPage(renderHelp(style), style.width, page.top);
    case 'action':
      return textPage(renderAction(page.action, page.effect), style.width, page.top);
  }
}

const MARK = '> ';
const NO_MARK = '  ';

/** The groups and the findings, with a marker on the selected item. */
function renderGroups({ snapshot: { status }, cursor }: WatchState, options: PageOptions): PageLines {
  const style = { ...options, width: options.width - MARK.length };
  const { head, rows } = layOutGroups(status, style, options.nowUnixMs);
  const findings = status.findings.map((finding) => ['', ...findingLines(finding, style, options.nowUnixMs)]);
  const items = [...rows, ...findings, ['', ...hostLines(status, style)]];
  return listPage({ head, rows: items }, cursor, rows.length + findings.length);
}

/** The servers, notes and recent history, with a marker on the selected item. */
function renderTable(
  { snapshot: { history }, cursor }: WatchState,
  group: GroupDocument,
  { width, hasColor }: Required<Style>,
): PageLines {
  const space = width - MARK.length;
  const table = layOutServers(group, { width: space, hasColor });
  const notes = group.notes.map(({ text }) => ['', ...foldText(printable(text), space)]);
  const changes = history.map(({ at, text }, index) => [
    ...(index === 0 ? [''] : []),
    ...foldText(printable(`${localTime(new Date(at))}  ${text}`), space),
  ]);
  return listPage({ ...table, rows: [...table.rows, ...notes, ...changes] }, cursor, table.rows.length + notes.length);
}

/** The first `essential` rows count as essential lines. */
function listPage({ head, rows }: TableLines, cursor: number, essential: number): PageLines {
  const marked = rows.map((lines, index) =>
    lines.map((line) => (line === '' ? line : (index === cursor ? MARK : NO_MARK) + line)),
  );
  return {
    head: head.map((line) => NO_MARK + line),
    lines: marked.flat(),
    count: marked.slice(0, essential).flat().length,
    firstLine: (height) => marked.slice(0, cursor + 1).flat().length - height,
  };
}

/** Columns to drop on a narrow screen, in this order. */
const OPTIONAL_HEADERS: readonly ServerHeader[] = ['Replicas', 'Master', 'Last Changed', 'Lag'];

/** Drops columns until each server fits on one line, and wraps cells as a last resort. */
function layOutServers({ servers }: GroupDocument, style: Style): TableLines {
  const layOut = (headers: readonly ServerHeader[]): TableLines =>
    layOutTable(
      headers,
      serversByAddress(servers).map((server) => serverRow(server, headers)),
      style,
    );
  let headers = WIDE_HEADERS;
  for (const spare of OPTIONAL_HEADERS) {
    const table = layOut(headers);
    if (table.rows.every((lines) => lines.length === 1)) return table;
    headers = headers.filter((head) => head !== spare);
  }
  return layOut(headers);
}

function textPage(text: string, width: number, top: number): PageLines {
  const lines = text
    .trimEnd()
    .split('\n')
    .flatMap((line) => foldText(line, width));
  return { head: [], lines, count: lines.length, firstLine: () => top };
}

function renderServer(group: GroupDocument | null, name: string, style: Style): string {
  const server = group?.servers.find((each) => each.server === name);
  return group === null || server === undefined
    ? `${name} is no longer in the group.`
    : renderServerDetail(group, server, style);
}

function renderHelp(style: Style): string {
  const rows = KEYS.map(({ key, help }) => [key, help]);
  return renderTextTable(['Key', 'Action'], rows, style);
}

function renderAction({ question, command }: Action, effect: string | null): string {
  return printableLines([question, effect ?? 'Loading the preview ...', `Equivalent command: ${command}`].join('\n\n'));
}
