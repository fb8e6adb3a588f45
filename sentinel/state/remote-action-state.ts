import type { Action, AskedAction } from '../model/action.js';
import type { Epoch, MonitorId, ServerId } from '../model/ids.js';
import type { Message } from '../model/message.js';

/** The actions that this monitor asks the local monitors of other servers to do, and those that it is asked for. */
export interface RemoteActions {
  /** Number of the latest request. */
  seq: number;
  /** The requests without an answer, by their number. */
  readonly open: Map<number, PendingAction>;
  /** The latest request of each leader to this monitor, with its reply; that is null while the action runs. */
  readonly received: Map<MonitorId, { readonly epoch: Epoch; readonly seq: number; reply: Message | null }>;
}

/** An action whose end is not known yet. */
export interface PendingAction {
  readonly action: Action;
  readonly server: ServerId;
  /** The epoch that this monitor led when it asked; null when it led none. */
  readonly epoch: Epoch | null;
  /** The monitor that was asked; null when nobody can do it. */
  readonly localMonitor: MonitorId | null;
  /** When it counts as failed, on the clock of the steps. */
  readonly untilMs: number;
  /** For a request that was sent: when it is repeated, and until when the local monitor may begin. */
  readonly repeat?: { readonly action: AskedAction; atMs: number; readonly beginByMs: number };
}

/** No action was asked for. */
export function newRemoteActions(): RemoteActions {
  return { seq: 0, open: new Map(), received: new Map() };
}
