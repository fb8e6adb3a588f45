// The key bindings of `ts watch`, as pure state transitions.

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
    help: 'show details of the selected server',
    press: showServer,
  },
  {
    key: 'm',
    names: ['m'],
    label: 'switchover',
    help: 'promote the selected server or, if it is the master, the best replica',
    press: (state) => confirmForServer(state, (server) => moveMaster(state.snapshot.group, server)),
  },
  {
    key: 'p',
    names: ['p'],
    label: 'pause failovers',
    help: 'pause automatic failovers for 30 minutes, or resume them',
    press: (state) => confirm(state, pauseOrResume(state.snapshot.group)),
  },
  { key: 'Tab', names: ['tab'], label: 'group', help: 'show the next group', press: nextGroup },
  {
    key: 'g',
    names: ['g'],
    label: 'discard',
    help: 'discard diverged writes that could not be saved',
    press: (state) => confirmForServer(state, (server) => discardDivergedWrites(state.snapshot.group, server)),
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
  if (page.kind === 'table') return KEYS.find(({ names }) => names.includes(key))?.press(state) ?? state;
  if (key === 'up') return { ...state, page: { ...page, top: Math.max(0, page.top - 1) } };
  if (key === 'down') return { ...state, page: { ...page, top: page.top + 1 } };
  const table = { ...state, page: { kind: 'table' } } as const;
  if (page.kind !== 'action') return table;
  if (key !== 'y') return { ...table, message: 'Nothing was changed.' };
  return page.effect === null ? state : { ...table, running: page.action };
}

function selectedServer({ snapshot, cursor }: WatchState): ServerDocument | null {
  return serversByAddress(snapshot.group.servers)[cursor] ?? null;
}

function showServer(state: WatchState): WatchState {
  const server = selectedServer(state);
  return server === null ? state : { ...state, page: { kind: 'server', server: server.server, top: 0 } };
}

function confirmForServer(state: WatchState, actionFor: (server: ServerDocument) => Action | null): WatchState {
  if (state.running !== null) return state;
  const server = selectedServer(state);
  if (server === null) return { ...state, message: 'Select a server first.' };
  const action = actionFor(server);
  if (action === null) return { ...state, message: `${server.server} has nothing to discard.` };
  return confirm(state, action);
}

function confirm(state: WatchState, action: Action): WatchState {
  return state.running === null ? { ...state, page: { kind: 'action', action, effect: null, top: 0 } } : state;
}

function nextGroup(state: WatchState): WatchState {
  const names = state.snapshot.groups.map(({ group }) => group);
  const chosen = names[(names.indexOf(state.chosen) + 1) % names.length] ?? state.chosen;
  return { ...state, chosen, cursor: 0 };
}

function moveCursor(state: WatchState, by: number): WatchState {
  const { group, history } = state.snapshot;
  const last = group.servers.length + group.notes.length + history.length - 1;
  return { ...state, cursor: Math.min(Math.max(0, state.cursor + by), last) };
}
