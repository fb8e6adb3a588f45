// Renders the history and events of a group, and the forecasts of `ts why`.

import type { EventDocument } from '../../api/event.js';
import type { TimelineEntry } from '../../api/history.js';
import { localTime } from '../../platform/values/times.js';
import type { Style } from '../terminal/style.js';
import { renderTextTable } from './text-table.js';
import type { WhyDocument } from '../../api/why.js';
import type { GroupDocument } from '../../api/group.js';
import { durationText } from '../../platform/values/measure-text.js';
import { printable } from '../../platform/values/printable.js';

export function renderHistory(history: readonly TimelineEntry[], style?: Style): string {
  if (history.length === 0) return 'The history is empty.\n';
  const rows = history.flatMap(({ at, text, details }) => [
    [localTime(new Date(at)), text],
    ...details.map((detail) => ['', `- ${detail}`]),
  ]);
  return renderTextTable(['Time', 'What Happened'], rows, style);
}

/** Includes milliseconds, because several steps of a failover occur within one second. */
export function renderEvent({ at, event, text }: EventDocument): string {
  const time = new Date(at);
  return `${localTime(time)}.${String(time.getMilliseconds()).padStart(3, '0')}  ${event}  ${text}`;
}

export function renderWhy(why: WhyDocument & Pick<GroupDocument, 'notes'>, style?: Style): string {
  const { history, notes, servers, hosts, budget } = why;
  const parts = [
    history.length === 0 ? 'No master change has been recorded.\n' : renderHistory(history, style),
    notes.map(({ text }) => `${printable(text)}\n`).join(''),
    why.elected_by === 'servers' ? ONLY_WATCHED : '',
    table(
      ['Server', 'If the Master Were Lost'],
      servers.map(({ server, text }) => [server, text]),
      style,
    ),
    table(
      ['Lost Host', 'What Would Follow'],
      hosts.map(({ host, text }) => [host, text]),
      style,
    ),
    table(['Failover', 'At Most', 'Last Time'], renderBudget(budget), style),
  ];
  return parts.filter((part) => part !== '').join('\n');
}

const ONLY_WATCHED = 'The servers elect their own master, so Quorate cannot predict a failover.\n';

function table(headers: readonly string[], rows: readonly (readonly string[])[], style?: Style): string {
  return rows.length === 0 ? '' : renderTextTable(headers, rows, style);
}

function renderBudget(budget: WhyDocument['budget']): readonly (readonly string[])[] {
  if (budget.length === 0) return [];
  const shown = (ms: number | null): string => (ms === null ? '-' : durationText(ms));
  const sum = (times: readonly (number | null)[]): number => times.reduce<number>((total, ms) => total + (ms ?? 0), 0);
  // Lease expiry overlaps with failure detection.
  const waits = budget.filter(({ phase }) => phase === 'detect' || phase === 'fence');
  const totalMs = sum(budget.map((each) => each.max_ms)) - Math.min(...waits.map((each) => each.max_ms ?? 0));
  const lastMs = waits.some((each) => each.last_ms === null) ? null : sum(budget.map((each) => each.last_ms));
  return [
    ...budget.map((each) => [each.phase, shown(each.max_ms), shown(each.last_ms)]),
    ['total', shown(totalMs), shown(lastMs)],
  ];
}
