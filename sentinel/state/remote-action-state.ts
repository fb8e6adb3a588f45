// The state of actions delegated to or by this monitor. The rules are in failover/remote-actions.ts.

import type { Action, DelegatedAction } from '../model/action.js';
import type { Epoch, MonitorId, ServerId } from '../model/ids.js';
import type { Message } from '../model/message.js';

export interface RemoteActions {
  /** Number of the latest request. */
  seq: number;
  /** The requests without a response, by their number. */
  readonly open: Map<number, PendingAction>;
  /** The latest request of each leader to this monitor, with its reply; that is null while the action runs. */
  readonly received: Map<MonitorId, { readonly epoch: Epoch; readonly seq: number; reply: Message | null }>;
}

export interface PendingAction {
  readonly action: Action;
  readonly server: ServerId;
  /** The epoch that this monitor led when it asked; null if it led none. */
  readonly epoch: Epoch | null;
  /** The monitor that was asked; null if nobody can do it. */
  readonly localMonitor: MonitorId | null;
  /** When it counts as failed, on the monotonic clock. */
  readonly untilMs: number;
  /** For a request that was sent: when it is repeated, and until when the local monitor may start. */
  readonly repeat?: { readonly action: DelegatedAction; atMs: number; readonly beginByMs: number };
}

export function newRemoteActions(): RemoteActions {
  return { seq: 0, open: new Map(), received: new Map() };
}
