import type { GroupDocument } from '../../api/group.js';
import {
  renderServerDetail,
  WIDE_HEADS,
  serverRow,
  serversByAddress,
  type ServerHead,
} from '../tables/server-table.js';
import { layOutTable, renderTextTable, type TableLines } from '../tables/text-table.js';
import { printable, printableLines } from '../../platform/values/printable.js';
import type { Style } from '../terminal/style.js';
import { foldText } from '../terminal/wrap.js';
import { localTime } from '../../platform/values/times.js';
import type { Act } from './act.js';
import { KEYS } from './keys.js';
import type { WatchState } from './watch-state.js';

/** The middle of the screen. */
export interface PageLines {
  /** Lines that stay where they are. */
  readonly head: readonly string[];
  /** Lines that are scrolled if they need more than their room. */
  readonly lines: readonly string[];
  /** How many of them matter now. If some of these are hidden, the last line of the screen says so. */
  readonly count: number;
  /** Place of the first line to show, if there is room for that many. */
  readonly firstLine: (room: number) => number;
}

/** Draws the page that is open; pure. */
export function renderPage(state: WatchState, style: Required<Style>): PageLines {
  const { page } = state;
  switch (page.kind) {
    case 'table':
      return renderTable(state, style);
    case 'server':
      return textPage(renderServer(state.seen.group, page.server, style), style.width, page.top);
    case 'help':
      return textPage(renderHelp(style), style.width, page.top);
    case 'act':
      return textPage(renderAct(page.act, page.effect), style.width, page.top);
  }
}

const MARK = '> ';
const NO_MARK = '  ';

/** The servers, and below them the notes and the last changes. The selected one has a mark. */
function renderTable(
  { seen: { group, history }, cursor }: WatchState,
  { width, hasColor }: Required<Style>,
): PageLines {
  const room = width - MARK.length;
  const table = layOutServers(group, { width: room, hasColor });
  const notes = group.notes.map(({ text }) => ['', ...foldText(printable(text), room)]);
  const changes = history.map(({ at, text }, place) => [
    ...(place === 0 ? [''] : []),
    ...foldText(printable(`${localTime(new Date(at))}  ${text}`), room),
  ]);
  const items = [...table.rows, ...notes, ...changes];
  const marked = items.map((lines, place) =>
    lines.map((line) => (line === '' ? line : (place === cursor ? MARK : NO_MARK) + line)),
  );
  return {
    head: table.head.map((line) => NO_MARK + line),
    lines: marked.flat(),
    count: marked.slice(0, table.rows.length + notes.length).flat().length,
    firstLine: (height) => marked.slice(0, cursor + 1).flat().length - height,
  };
}

/** Columns that a narrow screen does without, the first one first. */
const SPARE_HEADS: readonly ServerHead[] = ['Replicas', 'Master', 'Last Changed', 'Lag'];

/** As many columns as fit with one line for each server. If even the fewest do not fit, their cells are wrapped. */
function layOutServers({ servers }: GroupDocument, style: Style): TableLines {
  const layOut = (heads: readonly ServerHead[]): TableLines =>
    layOutTable(
      heads,
      serversByAddress(servers).map((server) => serverRow(server, heads)),
      style,
    );
  let heads = WIDE_HEADS;
  for (const spare of SPARE_HEADS) {
    const table = layOut(heads);
    if (table.rows.every((lines) => lines.length === 1)) return table;
    heads = heads.filter((head) => head !== spare);
  }
  return layOut(heads);
}

function textPage(text: string, width: number, top: number): PageLines {
  const lines = text
    .trimEnd()
    .split('\n')
    .flatMap((line) => foldText(line, width));
  return { head: [], lines, count: lines.length, firstLine: () => top };
}

function renderServer(group: GroupDocument, name: string, style: Style): string {
  const server = group.servers.find((each) => each.server === name);
  return server === undefined ? `${name} is not in the group any more.` : renderServerDetail(group, server, style);
}

function renderHelp(style: Style): string {
  const rows = KEYS.map(({ key, help }) => [key, help]);
  return renderTextTable(['Key', 'What It Does'], rows, style);
}

function renderAct({ question, command }: Act, effect: string | null): string {
  return printableLines([question, effect ?? 'Asking what would happen ...', `The same as: ${command}`].join('\n\n'));
}
