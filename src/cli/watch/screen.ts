// Composes the screen of `ts watch` from the status lines, the current page and the key hints.

import { formatAge } from '../tables/age.js';
import { leaseText } from '../tables/group-tables.js';
import { stateColor } from '../tables/state-color.js';
import { summaryLines } from '../tables/status-table.js';
import { printable, printableLines } from '../../platform/values/printable.js';
import { paint, type Color } from '../terminal/style.js';
import { foldText } from '../terminal/wrap.js';
import { availableKeys } from './keys.js';
import { renderPage, type PageOptions } from './pages.js';
import type { WatchState } from './watch-state.js';

export interface ScreenOptions extends PageOptions {
  readonly height: number;
  /** Time since the last response. */
  readonly ageMs: number;
  /** Whether the next response is overdue. */
  readonly isLate: boolean;
}

export interface Screen {
  readonly lines: readonly string[];
  /** The scroll offset, clamped to the page. */
  readonly top: number;
}

export function renderScreen(state: WatchState, options: ScreenOptions): Screen {
  const { width, height } = options;
  const page = renderPage(state, options);
  const above = [...headLines(state, options), ...sourceLines(state, options), '', ...page.head];
  const message = foldLines(messageText(state), width);
  const space = Math.max(1, height - above.length - message.length - 1);
  const top = Math.max(0, Math.min(page.firstLine(space), page.lines.length - space));
  const shown = page.lines.slice(top, top + space);
  const blanks = Array.from({ length: space - shown.length }, () => '');
  const keys = keyLine(state, width, top + space < page.count);
  return { lines: [...above, ...shown, ...blanks, ...message, keys].slice(0, height), top };
}

/** The state of the open group. The summary of the cluster is omitted while the group's own page says it all. */
function headLines({ snapshot: { status, group } }: WatchState, options: ScreenOptions): readonly string[] {
  const summary = summaryLines(status, options, options.nowUnixMs);
  if (group === null) return summary;
  const state = options.hasColor ? paint(group.state, stateColor(group.state)) : group.state;
  const areOthersHealthy = status.groups.every((each) => each.group === group.group || each.state === 'ok');
  return [...foldText(`${printable(group.group)}: ${state}`, options.width), ...(areOthersHealthy ? [] : summary)];
}

/** Which monitor responded, or why the data is stale. */
function sourceLines(state: WatchState, { width, hasColor, ageMs, isLate }: ScreenOptions): readonly string[] {
  const age = formatAge(ageMs / 1000);
  const { monitor, group } = state.snapshot;
  const inColor = (text: string, color: Color) =>
    foldLines(text, width).map((line) => (hasColor ? paint(line, color) : line));
  if (state.isFrozen) return inColor(`FROZEN: data is ${age} old.`, 'yellow');
  if (state.failure !== null) return inColor(`STALE: data is ${age} old; ${printableLines(state.failure)}`, 'red');
  if (isLate) return inColor(`STALE: data is ${age} old; ${monitor} has not responded yet.`, 'red');
  if (group === null) return foldLines(`From ${monitor}, ${age} ago.`, width);
  const live = group.monitors.filter(({ is_live }) => is_live).length;
  const monitors = `${live} of ${group.monitors.length} monitors live`;
  return foldLines(`From ${monitor}, ${age} ago. Lease: ${leaseText(group.lease)}. ${monitors}.`, width);
}

function messageText({ running, message }: WatchState): string {
  return running === null ? printableLines(message) : `In progress: ${running.command}`;
}

/** As many key hints as fit. `isMore`: the page continues below. */
function keyLine(state: WatchState, width: number, isMore: boolean): string {
  const { page } = state;
  const keys = isMore ? ['Down more'] : [];
  if (page.kind === 'action') keys.push('y confirm', 'other keys: cancel');
  else if (page.kind !== 'table') keys.push('other keys: back');
  else keys.push(...availableKeys(state).flatMap(({ key, label }) => (label === null ? [] : [`${key} ${label}`])));
  while (keys.join('  ').length > width) keys.pop();
  return keys.join('  ');
}

function foldLines(text: string, width: number): readonly string[] {
  return text === '' ? [] : text.split('\n').flatMap((line) => foldText(line, width));
}
