import type { TimelineEntry } from '../../api/history.js';
import type { GroupDocument, GroupSummary } from '../../api/group.js';
import type { Act } from './act.js';

/** All that `ts watch` has to draw. */
export interface WatchState {
  readonly seen: Seen;
  /** Name of the group to show; the answer about it may not have come yet. */
  readonly chosen: string;
  /** The selected line of the table, from 0: first the servers, then the notes and the history. */
  readonly cursor: number;
  readonly page: Page;
  /** No monitor is asked, so that the screen stays as it is. */
  readonly isFrozen: boolean;
  readonly isOver: boolean;
  /** The confirmed change that is under way. */
  readonly running: Act | null;
  /** Why the last question had no answer; null after an answer. */
  readonly failure: string | null;
  /** The result of the last key or change; empty if there is none. */
  readonly message: string;
}

/** What a monitor answered, and when. */
export interface Seen {
  /** Address and HTTP port of the monitor. */
  readonly monitor: string;
  /** By the monotonic clock. */
  readonly atMs: number;
  readonly groups: readonly GroupSummary[];
  readonly group: GroupDocument;
  /** The last changes of the group, the latest first. */
  readonly history: readonly TimelineEntry[];
}

/** The page in the middle of the screen. `top` is the number of lines that are scrolled away. */
export type Page =
  | { readonly kind: 'table' }
  | { readonly kind: 'help'; readonly top: number }
  | { readonly kind: 'server'; readonly server: string; readonly top: number }
  /** `effect`: what the act would do; null until a monitor has said it. */
  | { readonly kind: 'act'; readonly act: Act; readonly effect: string | null; readonly top: number };

/** The state after the first answer. */
export function firstState(seen: Seen): WatchState {
  return {
    seen,
    chosen: seen.group.group,
    cursor: 0,
    page: { kind: 'table' },
    isFrozen: false,
    isOver: false,
    running: null,
    failure: null,
    message: '',
  };
}

/** Takes in an answer. One about another group comes too late: the operator has switched since. */
export function takeAnswer(state: WatchState, seen: Seen): WatchState {
  if (seen.group.group !== state.chosen) return state;
  const { monitor } = state.seen;
  const message = monitor === seen.monitor ? state.message : `${monitor} did not answer. Now ${seen.monitor} is asked.`;
  return { ...state, seen, failure: null, message };
}

/** Takes in what an act would do, if the operator still thinks about it. */
export function takeEffect(state: WatchState, act: Act, effect: string): WatchState {
  const { page } = state;
  return page.kind === 'act' && page.act === act ? { ...state, page: { ...page, effect } } : state;
}
