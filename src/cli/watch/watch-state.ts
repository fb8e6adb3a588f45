// The state of `ts watch`, and how responses update it.

import type { TimelineEntry } from '../../api/history.js';
import type { GroupDocument } from '../../api/group.js';
import type { StatusDocument } from '../../api/status.js';
import type { Action } from './action.js';

export interface WatchState {
  readonly snapshot: Snapshot;
  /** The open group; null for the list of all groups. Its snapshot may not have arrived yet. */
  readonly chosen: string | null;
  /** Index of the selected item among the groups and findings, or the servers, notes and history entries. */
  readonly cursor: number;
  readonly page: Page;
  /** Polling is suspended. */
  readonly isFrozen: boolean;
  readonly isOver: boolean;
  /** The confirmed action in progress. */
  readonly running: Action | null;
  /** Why the last poll failed; null if it succeeded. */
  readonly failure: string | null;
  /** The result of the last key or change; empty if there is none. */
  readonly message: string;
}

export interface Snapshot {
  /** Address and HTTP port of the monitor. */
  readonly monitor: string;
  /** Monotonic time of the response. */
  readonly atMs: number;
  readonly status: StatusDocument;
  /** The open group; null for the list of all groups. */
  readonly group: GroupDocument | null;
  /** Newest first. */
  readonly history: readonly TimelineEntry[];
}

/** `top` is the scroll offset. */
export type Page =
  | { readonly kind: 'table' }
  | { readonly kind: 'help'; readonly top: number }
  | { readonly kind: 'server'; readonly server: string; readonly top: number }
  /** `effect` is the action's preview; null until it arrives. */
  | { readonly kind: 'action'; readonly action: Action; readonly effect: string | null; readonly top: number };

export function initialState(snapshot: Snapshot): WatchState {
  return {
    snapshot,
    chosen: snapshot.group?.group ?? null,
    cursor: 0,
    page: { kind: 'table' },
    isFrozen: false,
    isOver: false,
    running: null,
    failure: null,
    message: '',
  };
}

/** Ignores a late response for a group that is no longer selected. If the open group was removed, returns to the list. */
export function applySnapshot(state: WatchState, snapshot: Snapshot): WatchState {
  const chosen = snapshot.status.groups.some(({ group }) => group === state.chosen) ? state.chosen : null;
  if ((snapshot.group?.group ?? null) !== chosen) return state;
  const before = state.snapshot.group?.group ?? null;
  // The list opens with the cursor on the group that was open.
  const row = chosen === null ? snapshot.status.groups.findIndex(({ group }) => group === before) : 0;
  const cursor = before === chosen ? state.cursor : Math.max(0, row);
  const { monitor } = state.snapshot;
  const message =
    monitor === snapshot.monitor ? state.message : `${monitor} did not respond. Switched to ${snapshot.monitor}.`;
  return { ...state, snapshot, chosen, cursor, failure: null, message };
}

/** Ignores the preview if its confirmation page has been closed. */
export function applyPreview(state: WatchState, action: Action, effect: string): WatchState {
  const { page } = state;
  return page.kind === 'action' && page.action === action ? { ...state, page: { ...page, effect } } : state;
}
