import type { ServerDocument } from '../../api/server.js';
import { serversByAddress } from '../tables/server-table.js';
import { discardDivergedWrites, moveMaster, pauseOrResume, type Act } from './act.js';
import type { WatchState } from './watch-state.js';

/** A key of the table. */
interface Key {
  /** As people read it. */
  readonly key: string;
  /** As `pressKey` gets it. */
  readonly names: readonly string[];
  /** What it does, for the last line of the screen; null if that line does without it. */
  readonly word: string | null;
  /** The same for the page of help. */
  readonly help: string;
  readonly press: (state: WatchState) => WatchState;
}

/** The most important ones first: a narrow screen names no others. */
export const KEYS: readonly Key[] = [
  {
    key: 'q',
    names: ['q'],
    word: 'quit',
    help: 'quit; Ctrl-C does it, too',
    press: (state) => ({ ...state, isOver: true }),
  },
  {
    key: '?',
    names: ['?', 'h'],
    word: 'help',
    help: 'this page',
    press: (state) => ({ ...state, page: { kind: 'help', top: 0 } }),
  },
  {
    key: 'Enter',
    names: ['return'],
    word: 'details',
    help: 'show all about the selected server',
    press: showServer,
  },
  {
    key: 'm',
    names: ['m'],
    word: 'move master',
    help: 'make the selected server the master; if it is the master, the best replica takes its place',
    press: (state) => askFirst(state, (server) => moveMaster(state.seen.group, server)),
  },
  {
    key: 'p',
    names: ['p'],
    word: 'pause failovers',
    help: 'pause automatic failovers for 30 minutes, or end the pause',
    press: (state) => ask(state, pauseOrResume(state.seen.group)),
  },
  { key: 'Tab', names: ['tab'], word: 'group', help: 'show the next group', press: nextGroup },
  {
    key: 'g',
    names: ['g'],
    word: 'discard',
    help: 'discard the writes of a server whose status is "history not kept"',
    press: (state) => askFirst(state, (server) => discardDivergedWrites(state.seen.group, server)),
  },
  {
    key: 'f',
    names: ['f', 'space'],
    word: null,
    help: 'freeze the screen: stop asking the monitors, or go on',
    press: (state) => ({ ...state, isFrozen: !state.isFrozen }),
  },
  {
    key: 'Up',
    names: ['up', 'k'],
    word: null,
    help: 'select the line above',
    press: (state) => moveCursor(state, -1),
  },
  {
    key: 'Down',
    names: ['down', 'j'],
    word: null,
    help: 'select the line below',
    press: (state) => moveCursor(state, 1),
  },
];

/** What a key does; pure. A confirmed change is then in `running`, and whoever calls this starts it. */
export function pressKey(before: WatchState, key: string): WatchState {
  const state = { ...before, message: '' };
  const { page } = state;
  if (key === 'ctrl-c') return { ...state, isOver: true };
  if (page.kind === 'table') return KEYS.find(({ names }) => names.includes(key))?.press(state) ?? state;
  if (key === 'up') return { ...state, page: { ...page, top: Math.max(0, page.top - 1) } };
  if (key === 'down') return { ...state, page: { ...page, top: page.top + 1 } };
  const table = { ...state, page: { kind: 'table' } } as const;
  if (page.kind !== 'act') return table;
  if (key !== 'y') return { ...table, message: 'Nothing was changed.' };
  return page.effect === null ? state : { ...table, running: page.act };
}

function selectedServer({ seen, cursor }: WatchState): ServerDocument | null {
  return serversByAddress(seen.group.servers)[cursor] ?? null;
}

function showServer(state: WatchState): WatchState {
  const server = selectedServer(state);
  return server === null ? state : { ...state, page: { kind: 'server', server: server.server, top: 0 } };
}

function askFirst(state: WatchState, actOn: (server: ServerDocument) => Act | null): WatchState {
  if (state.running !== null) return state;
  const server = selectedServer(state);
  if (server === null) return { ...state, message: 'Select a server first.' };
  const act = actOn(server);
  if (act === null) return { ...state, message: `${server.server} has nothing to discard.` };
  return ask(state, act);
}

function ask(state: WatchState, act: Act): WatchState {
  return state.running === null ? { ...state, page: { kind: 'act', act, effect: null, top: 0 } } : state;
}

function nextGroup(state: WatchState): WatchState {
  const names = state.seen.groups.map(({ group }) => group);
  const chosen = names[(names.indexOf(state.chosen) + 1) % names.length] ?? state.chosen;
  return { ...state, chosen, cursor: 0 };
}

function moveCursor(state: WatchState, by: number): WatchState {
  const { group, history } = state.seen;
  const last = group.servers.length + group.notes.length + history.length - 1;
  return { ...state, cursor: Math.min(Math.max(0, state.cursor + by), last) };
}
