// Divides the groups of the first page into bands that fit the window, so that the grid never scrolls sideways.

/** In CSS pixels. `side` is the host column with the margins. The breakpoint is also in page.css. */
const PHONE = { maxWidth: 640, side: 110, column: 68 };
const DESKTOP = { side: 200, column: 110 };

export function columnsFor(width: number): number {
  const { side, column } = width <= PHONE.maxWidth ? PHONE : DESKTOP;
  return Math.max(1, Math.floor((width - side) / column));
}

/** As few bands as possible, of about the same length. */
export function bandsOf<T>(items: readonly T[], maxLength: number): readonly (readonly T[])[] {
  const count = Math.ceil(items.length / maxLength);
  const length = Math.ceil(items.length / count);
  return Array.from({ length: count }, (_, index) => items.slice(index * length, (index + 1) * length));
}
