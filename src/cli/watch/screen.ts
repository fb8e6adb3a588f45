import { formatAge } from '../tables/age.js';
import { leaseText } from '../tables/group-tables.js';
import { stateColor } from '../tables/state-color.js';
import { printable, printableLines } from '../../platform/values/printable.js';
import { paint, type Color, type Style } from '../terminal/style.js';
import { foldText } from '../terminal/wrap.js';
import { KEYS } from './keys.js';
import { renderPage } from './pages.js';
import type { WatchState } from './watch-state.js';

/** What a screen depends on besides the state. */
export interface ScreenOptions extends Required<Style> {
  /** Number of lines. */
  readonly height: number;
  /** Time since the last answer, in ms. */
  readonly ageMs: number;
  /** Whether the next answer should be there by now. */
  readonly isLate: boolean;
}

/** What `ts watch` shows at one moment. */
export interface Screen {
  readonly lines: readonly string[];
  /** How many lines of the page are scrolled away: never more than needed. */
  readonly top: number;
}

/** The whole screen; pure. */
export function renderScreen(state: WatchState, options: ScreenOptions): Screen {
  const { width, height } = options;
  const page = renderPage(state, options);
  const above = [...groupLines(state, options), ...sourceLines(state, options), '', ...page.head];
  const message = foldLines(messageText(state), width);
  const room = Math.max(1, height - above.length - message.length - 1);
  const top = Math.max(0, Math.min(page.firstLine(room), page.lines.length - room));
  const shown = page.lines.slice(top, top + room);
  const blanks = Array.from({ length: room - shown.length }, () => '');
  const keys = keyLine(state, width, top + room < page.count);
  return { lines: [...above, ...shown, ...blanks, ...message, keys].slice(0, height), top };
}

/** The group with its state, and every other group that is not well. */
function groupLines({ seen }: WatchState, { width, hasColor }: ScreenOptions): readonly string[] {
  const others = seen.groups.filter(({ group, state }) => group !== seen.group.group && state !== 'ok');
  const states = [seen.group, ...others].map(
    ({ group, state }) => `${printable(group)}: ${hasColor ? paint(state, stateColor(state)) : state}`,
  );
  return foldText(states.join('   '), width);
}

/** Who answered, or why the screen is old. */
function sourceLines(state: WatchState, { width, hasColor, ageMs, isLate }: ScreenOptions): readonly string[] {
  const age = formatAge(ageMs / 1000);
  const { monitor, group } = state.seen;
  const inColor = (text: string, color: Color) =>
    foldLines(text, width).map((line) => (hasColor ? paint(line, color) : line));
  if (state.isFrozen) return inColor(`FROZEN: this is ${age} old.`, 'yellow');
  if (state.failure !== null) return inColor(`OLD: this is ${age} old; ${printableLines(state.failure)}`, 'red');
  if (isLate) return inColor(`OLD: this is ${age} old; ${monitor} has not answered yet.`, 'red');
  const live = group.monitors.filter(({ is_live }) => is_live).length;
  const monitors = `${live} of ${group.monitors.length} monitors live`;
  return foldLines(`From ${monitor}, ${age} ago. Lease: ${leaseText(group.lease)}. ${monitors}.`, width);
}

function messageText({ running, message }: WatchState): string {
  return running === null ? printableLines(message) : `Under way: ${running.command}`;
}

/** As many keys as there is room for. `isMore`: the page goes on below. */
function keyLine({ page }: WatchState, width: number, isMore: boolean): string {
  const keys = isMore ? ['Down more'] : [];
  if (page.kind === 'act') keys.push('y do it', 'other keys: no');
  else if (page.kind !== 'table') keys.push('other keys: back');
  else keys.push(...KEYS.flatMap(({ key, word }) => (word === null ? [] : [`${key} ${word}`])));
  while (keys.join('  ').length > width) keys.pop();
  return keys.join('  ');
}

function foldLines(text: string, width: number): readonly string[] {
  return text === '' ? [] : text.split('\n').flatMap((line) => foldText(line, width));
}
