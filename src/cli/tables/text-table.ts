// Lays out tables and field lists to fit the width of the terminal.

import stringWidth from 'fast-string-width';
import { printable } from '../../platform/values/printable.js';
import { paint, type Color, type Style } from '../terminal/style.js';
import { wrapText } from '../terminal/wrap.js';

/** The colour applies only if the style enables colours. */
export type Cell = string | { readonly text: string; readonly color: Color };

/** Lines have no trailing newline. */
export interface TableLines {
  readonly head: readonly string[];
  /** A row may span several lines. */
  readonly rows: readonly (readonly string[])[];
}

/** Extra width for each header, if space permits. */
const HEADER_PADDING = 2;
const GAP = '  ';

/**
 * Columns are left-aligned and two spaces apart, without trailing whitespace. If the table is too wide, cells are
 * word-wrapped; if it still does not fit, each row becomes a list of `header: value` lines.
 */
export function renderTextTable(headers: readonly string[], rows: readonly (readonly Cell[])[], style?: Style): string {
  const lines = layOutTable(headers, rows, style);
  return [...lines.head, ...lines.rows.flat()].map((line) => `${line}\n`).join('');
}

/** Like `renderTextTable`, for callers that position the rows themselves. */
export function layOutTable(
  headers: readonly string[],
  rows: readonly (readonly Cell[])[],
  { width = Number.POSITIVE_INFINITY, hasColor = false }: Style = {},
): TableLines {
  const cells = rows.map((row) => row.map((cell) => printableCell(cell, hasColor)));
  const natural = headers.map((head, column) =>
    Math.max(stringWidth(head) + HEADER_PADDING, ...cells.map((row) => stringWidth(textOf(row[column])))),
  );
  const space = width - GAP.length * (headers.length - 1);
  const widths = sum(natural) <= space ? natural : narrowed([headers, ...cells], space);
  if (sum(widths) > space) return { head: [], rows: renderLists(headers, cells, width) };
  const dashes = widths.map((each) => '-'.repeat(each));
  return {
    head: [headers, dashes].flatMap((row) => renderRow(row, widths)),
    rows: cells.map((row) => renderRow(row, widths)),
  };
}

function printableCell(cell: Cell, hasColor: boolean): Cell {
  const text = printable(textOf(cell));
  return hasColor && typeof cell !== 'string' ? { text, color: cell.color } : text;
}

function textOf(cell: Cell = ''): string {
  return typeof cell === 'string' ? cell : cell.text;
}

/** Shrinks the widest column first, down to its longest word. Never truncates, so the result may not fit. */
function narrowed(rows: readonly (readonly Cell[])[], space: number): readonly number[] {
  const columns = (rows[0] ?? []).map((_, column) => rows.map((row) => textOf(row[column])));
  const widths = columns.map((cells) => Math.max(...cells.map((cell) => stringWidth(cell))));
  const minWidths = columns.map((cells) =>
    Math.max(...cells.flatMap((cell) => cell.split(' ').map((word) => stringWidth(word)))),
  );
  for (let excess = sum(widths) - space; excess > 0; excess--) {
    const spare = widths.map((each, column) => (each > (minWidths[column] ?? 0) ? each : 0));
    const widest = Math.max(...spare);
    if (widest === 0) break;
    widths[spare.lastIndexOf(widest)] = widest - 1;
  }
  return widths;
}

/** One `header: value` line per cell, with a blank line between rows. */
function renderLists(
  headers: readonly string[],
  rows: readonly (readonly Cell[])[],
  width: number,
): readonly (readonly string[])[] {
  const names = headers.map((head) => `${head}:`);
  const nameWidth = Math.max(...names.map((name) => stringWidth(name)));
  const widths = [nameWidth, width - nameWidth - GAP.length];
  return rows.map((row, index) => [
    ...(index === 0 ? [] : ['']),
    ...row.flatMap((cell, column) => renderRow([names[column] ?? '', cell], widths)),
  ]);
}

function renderRow(row: readonly Cell[], widths: readonly number[]): readonly string[] {
  const wrapped = row.map((cell, column) => wrapText(textOf(cell), widths[column] ?? 0));
  const height = Math.max(...wrapped.map((lines) => lines.length));
  return Array.from({ length: height }, (_, line) =>
    row
      .map((cell, column) => renderPiece(cell, wrapped[column]?.[line] ?? '', widths[column] ?? 0))
      .join(GAP)
      .trimEnd(),
  );
}

/** One line of a cell. */
function renderPiece(cell: Cell, piece: string, width: number): string {
  const blanks = ' '.repeat(Math.max(0, width - stringWidth(piece)));
  return (typeof cell === 'string' || piece === '' ? piece : paint(piece, cell.color)) + blanks;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}

/** One `name: value` line per field, with the values aligned. */
export function renderFields(fields: readonly (readonly [name: string, value: string])[]): string {
  const width = Math.max(...fields.map(([name]) => name.length)) + 3;
  return fields.map(([name, value]) => `${`${name}:`.padEnd(width)}${printable(value)}\n`).join('');
}
