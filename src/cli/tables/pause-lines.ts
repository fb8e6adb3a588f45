import type { GroupDocument } from '../../api/group.js';
import { printable } from '../../platform/values/printable.js';

/** The pauses of automatic failovers, to stand below a table that has no notes; pure. */
export function renderPauses(groups: readonly GroupDocument[]): string {
  const lines = groups.flatMap(({ group, notes }) =>
    notes.filter(({ kind }) => kind === 'paused').map(({ text }) => printable(`${group}: ${text}`)),
  );
  return lines.length === 0 ? '' : `\n${lines.join('\n')}\n`;
}
