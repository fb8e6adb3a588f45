import type { EventDocument } from '../../api/event.js';
import type { TimelineEntry } from '../../api/history.js';
import { localTime } from '../../platform/values/times.js';
import type { Style } from '../terminal/style.js';
import { renderTextTable } from './text-table.js';

/** What `ts history` prints: what happened to a group, and below each new master the reasons. */
export function renderHistory(history: readonly TimelineEntry[], style?: Style): string {
  if (history.length === 0) return 'Nothing has happened yet.\n';
  const rows = history.flatMap(({ at, text, details }) => [
    [localTime(new Date(at)), text],
    ...details.map((detail) => ['', `- ${detail}`]),
  ]);
  return renderTextTable(['Time', 'What Happened'], rows, style);
}

/** One line of `ts history --all`. Several steps of a failover happen in one second, so it has milliseconds. */
export function renderEvent({ at, event, text }: EventDocument): string {
  const time = new Date(at);
  return `${localTime(time)}.${String(time.getMilliseconds()).padStart(3, '0')}  ${event}  ${text}`;
}
