// Lays out tables and field lists to fit the width of the terminal.

import stringWidth from 'fast-string-width';
import { printable } from '../../platform/values/printable.js';
import { paint, type Color, type Style } from '../terminal/style.js';
import { wrapText } from '../terminal/wrap.js';

/** A text, or a text with the colour that it has where colours are wanted. */
export type Cell = string | { readonly text: string; readonly color: Color };

/** The lines of a table, without newlines. */
export interface TableLines {
  readonly head: readonly string[];
  /** One row of the table may need several lines. */
  readonly rows: readonly (readonly string[])[];
}

/** Blanks that are added to each head, so that it stands apart from the next column where there is room. */
const HEAD_PADDING = 2;
const GAP = '  ';

/**
 * Heads, a line of dashes as wide as each column, and the rows: left aligned, two blanks between columns, no blanks at
 * the ends of lines. Every line ends with a newline. If the table is wider than the style allows, cells go on in the
 * next line, broken between words. If words are too long for that, each cell gets a line of its own, after its head.
 */
export function renderTextTable(heads: readonly string[], rows: readonly (readonly Cell[])[], style?: Style): string {
  const lines = layOutTable(heads, rows, style);
  return [...lines.head, ...lines.rows.flat()].map((line) => `${line}\n`).join('');
}

/** The lines of the same table, for a caller that places its rows itself. */
export function layOutTable(
  heads: readonly string[],
  rows: readonly (readonly Cell[])[],
  { width = Number.POSITIVE_INFINITY, hasColor = false }: Style = {},
): TableLines {
  const cells = rows.map((row) => row.map((cell) => printableCell(cell, hasColor)));
  const natural = heads.map((head, column) =>
    Math.max(stringWidth(head) + HEAD_PADDING, ...cells.map((row) => stringWidth(textOf(row[column])))),
  );
  const room = width - GAP.length * (heads.length - 1);
  const widths = sum(natural) <= room ? natural : narrowed([heads, ...cells], room);
  if (sum(widths) > room) return { head: [], rows: renderLists(heads, cells, width) };
  const dashes = widths.map((each) => '-'.repeat(each));
  return {
    head: [heads, dashes].flatMap((row) => renderRow(row, widths)),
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

/** Narrows the widest column first, down to its longest word. Nothing is cut off, even without enough room. */
function narrowed(rows: readonly (readonly Cell[])[], room: number): readonly number[] {
  const columns = (rows[0] ?? []).map((_, column) => rows.map((row) => textOf(row[column])));
  const widths = columns.map((cells) => Math.max(...cells.map((cell) => stringWidth(cell))));
  const least = columns.map((cells) =>
    Math.max(...cells.flatMap((cell) => cell.split(' ').map((word) => stringWidth(word)))),
  );
  for (let excess = sum(widths) - room; excess > 0; excess--) {
    const spare = widths.map((each, column) => (each > (least[column] ?? 0) ? each : 0));
    const widest = Math.max(...spare);
    if (widest === 0) break;
    widths[spare.lastIndexOf(widest)] = widest - 1;
  }
  return widths;
}

/** Each row as a list of its cells, with an empty line between two rows. */
function renderLists(
  heads: readonly string[],
  rows: readonly (readonly Cell[])[],
  width: number,
): readonly (readonly string[])[] {
  const names = heads.map((head) => `${head}:`);
  const nameWidth = Math.max(...names.map((name) => stringWidth(name)));
  const widths = [nameWidth, width - nameWidth - GAP.length];
  return rows.map((row, place) => [
    ...(place === 0 ? [] : ['']),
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

/** All about one thing: a name and a value on each line, with the values aligned. */
export function renderFields(fields: readonly (readonly [name: string, value: string])[]): string {
  const width = Math.max(...fields.map(([name]) => name.length)) + 3;
  return fields.map(([name, value]) => `${`${name}:`.padEnd(width)}${printable(value)}\n`).join('');
}
