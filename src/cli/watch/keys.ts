// The key bindings of `ts watch`, as pure state transitions.

import type { GroupDocument } from '../../api/group.js';
import type { ServerDocument } from '../../api/server.js';
import { serversByAddress } from '../tables/server-table.js';
import { discardDivergedWrites, moveMaster, pauseOrResume, type Action } from './action.js';
import type { WatchState } from './watch-state.js';

interface Key {
  /** Display name. */
  readonly key: string;
  /** Names as passed to `pressKey`. */
  readonly names: readonly string[];
  /** Shown in the bottom line; null omits the key there. */
  readonly label: string | null;
  readonly help: string;
  readonly press: (state: WatchState) => WatchState;
  /** It applies only while a group is open. */
  readonly needsGroup?: true;
}

/** Most important first, because a narrow screen drops keys from the end. */
export const KEYS: readonly Key[] = [
  {
    key: 'q',
    names: ['q'],
    label: 'quit',
    help: 'quit (also Ctrl-C)',
    press: (state) => ({ ...state, isOver: true }),
  },
  {
    key: '?',
    names: ['?', 'h'],
    label: 'help',
    help: 'this page',
    press: (state) => ({ ...state, page: { kind: 'help', top: 0 } }),
  },
  {
    key: 'Enter',
    names: ['return'],
    label: 'details',
    help: 'open the selected group, or show details of the selected server',
    press: openSelected,
  },
  {
    key: 'm',
    names: ['m'],
    label: 'switchover',
    help: 'promote the selected server or, if it is the master, the best replica',
    press: (state) => confirmForServer(state, moveMaster),
    needsGroup: true,
  },
  {
    key: 'p',
    names: ['p'],
    label: 'pause failovers',
    help: 'pause automatic failovers for 30 minutes, or resume them',
    press: (state) => (state.snapshot.group === null ? state : confirm(state, pauseOrResume(state.snapshot.group))),
    needsGroup: true,
  },
  { key: 'Tab', names: ['tab'], label: 'group', help: 'show the next group', press: nextGroup },
  {
    key: 'a',
    names: ['a', 'escape'],
    label: 'all',
    help: 'show all groups (also Esc)',
    press: (state) => ({ ...state, chosen: null }),
    needsGroup: true,
  },
  {
    key: 'g',
    names: ['g'],
    label: 'discard',
    help: 'discard diverged writes that could not be saved',
    press: (state) => confirmForServer(state, discardDivergedWrites),
    needsGroup: true,
  },
  {
    key: 'f',
    names: ['f', 'space'],
    label: null,
    help: 'freeze or unfreeze the screen',
    press: (state) => ({ ...state, isFrozen: !state.isFrozen }),
  },
  {
    key: 'Up',
    names: ['up', 'k'],
    label: null,
    help: 'select the line above',
    press: (state) => moveCursor(state, -1),
  },
  {
    key: 'Down',
    names: ['down', 'j'],
    label: null,
    help: 'select the line below',
    press: (state) => moveCursor(state, 1),
  },
];

/** A confirmed action is placed in `running`; the caller must start it. */
export function pressKey(before: WatchState, key: string): WatchState {
  const state = { ...before, message: '' };
  const { page } = state;
  if (key === 'ctrl-c') return { ...state, isOver: true };
  if (page.kind === 'table')
    return (
      availableKeys(state)
        .find(({ names }) => names.includes(key))
        ?.press(state) ?? state
    );
  if (key === 'up') return { ...state, page: { ...page, top: Math.max(0, page.top - 1) } };
  if (key === 'down') return { ...state, page: { ...page, top: page.top + 1 } };
  const table = { ...state, page: { kind: 'table' } } as const;
  if (page.kind !== 'action') return table;
  if (key !== 'y') return { ...table, message: 'Nothing was changed.' };
  return page.effect === null ? state : { ...table, running: page.action };
}

export function availableKeys({ snapshot }: WatchState): readonly Key[] {
  return KEYS.filter(({ needsGroup }) => needsGroup !== true || snapshot.group !== null);
}

function selectedServer({ snapshot, cursor }: WatchState): ServerDocument | null {
  return serversByAddress(snapshot.group?.servers ?? [])[cursor] ?? null;
}

function openSelected(state: WatchState): WatchState {
  const { group, status } = state.snapshot;
  if (group === null) return { ...state, chosen: status.groups[state.cursor]?.group ?? null };
  const server = selectedServer(state);
  return server === null ? state : { ...state, page: { kind: 'server', server: server.server, top: 0 } };
}

function confirmForServer(
  state: WatchState,
  actionFor: (group: GroupDocument, server: ServerDocument) => Action | null,
): WatchState {
  const { group } = state.snapshot;
  if (state.running !== null || group === null) return state;
  const server = selectedServer(state);
  if (server === null) return { ...state, message: 'Select a server first.' };
  const action = actionFor(group, server);
  if (action === null) return { ...state, message: `${server.server} has nothing to discard.` };
  return confirm(state, action);
}

function confirm(state: WatchState, action: Action): WatchState {
  return state.running === null ? { ...state, page: { kind: 'action', action, effect: null, top: 0 } } : state;
}

function nextGroup(state: WatchState): WatchState {
  const names = state.snapshot.status.groups.map(({ group }) => group);
  const chosen = names[(names.indexOf(state.chosen ?? '') + 1) % names.length] ?? state.chosen;
  return { ...state, chosen };
}

function moveCursor(state: WatchState, by: number): WatchState {
  const { status, group, history } = state.snapshot;
  const lists = group === null ? [status.groups, status.findings] : [group.servers, group.notes, history];
  return { ...state, cursor: Math.max(0, Math.min(state.cursor + by, lists.flat().length - 1)) };
}
