// The actions that a monitor can perform on a server, and their results.

import type { Epoch, MonitorId, ServerId } from './ids.js';
import type { Position } from './position.js';

export type ServerAction =
  /**
   * Make the local server a fenced master, and confirm that it is one; idempotent. `isReturn`: the server is already
   * the recorded master, and its fence is left unchanged.
   * `witnesses`: it must first obtain all writes of this many detached servers.
   * `source`: a server that is ahead. It first fetches that server's writes, and is promoted even if that fails.
   */
  | {
      readonly kind: 'promote';
      readonly server: ServerId;
      readonly isReturn: boolean;
      readonly witnesses?: number | undefined;
      readonly source?: ServerId | undefined;
    }
  /**
   * Make the local server refuse writes, verify it, and disconnect its clients unless `keepsClients` (a replica's
   * readers). Escalate after `askMs`, up to `lastResort`, so that writes have stopped within `timeoutMs`.
   */
  | {
      readonly kind: 'fence';
      readonly server: ServerId;
      readonly askMs: number;
      readonly timeoutMs: number;
      readonly keepsClients: boolean;
      readonly lastResort: LastResort;
    }
  /** Let the local server run again, after a fence has suspended it. */
  | { readonly kind: 'wake'; readonly server: ServerId }
  /**
   * Let the local server accept writes, subject to the operator's limits and the current `minReplicas`. It must fail
   * unless the watchdog is armed, or `isDisarmed` is set. Repeated when `minReplicas` changes. `token` is the fencing
   * token, if enabled; a server that is already unfenced retains its token.
   */
  | { readonly kind: 'unfence'; readonly server: ServerId; readonly token?: number; readonly isDisarmed?: true }
  /**
   * Make the server a replica of `master`, disconnecting clients unless `keepsClients`. Idempotent. `mayDiscard`: its
   * diverged writes have been saved, or discarded by an operator.
   */
  | {
      readonly kind: 'follow';
      readonly server: ServerId;
      readonly master: ServerId;
      readonly keepsClients: boolean;
      readonly mayDiscard?: true;
    }
  /** Fence the server, then save the writes that it has and `master` (at position `reference`) does not. */
  | {
      readonly kind: 'saveDivergedWrites';
      readonly server: ServerId;
      readonly master: ServerId;
      readonly reference: Position | null;
    }
  /** Switch the server's host off, and confirm that it is off. */
  | { readonly kind: 'powerOff'; readonly server: ServerId }
  /** Hold writes for at most `timeoutMs`, and read the position. */
  | { readonly kind: 'hold'; readonly server: ServerId; readonly timeoutMs: number }
  /** Release the held writes. On a former master, then disconnect the clients. */
  | { readonly kind: 'resume'; readonly server: ServerId; readonly disconnectsClients: boolean };

/** The most that a fence may do to a process that neither refuses writes nor can be blocked. */
export type LastResort = 'none' | 'suspend' | 'kill';

export type Action = ServerAction['kind'];

/**
 * The actions that a leader can delegate. A local monitor fences, unfences and saves diverged writes on its own
 * initiative.
 */
export type DelegatedAction = Extract<ServerAction, { readonly kind: 'promote' | 'follow' | 'hold' | 'resume' }>;

/** The leader that delegated an action. `seq` identifies its request. */
export interface Requester {
  readonly monitor: MonitorId;
  readonly epoch: Epoch;
  readonly seq: number;
}

export type ActionResult =
  /**
   * `position` was read from the server after the action; null if the engine has none. `text`: what an operator should
   * know. `process`: the last resort that a fence took.
   */
  | {
      readonly isDone: true;
      readonly position: Position | null;
      readonly text?: string;
      readonly process?: 'suspended' | 'killed';
    }
  /** `isForbidden`: permission was denied, so a retry will fail too. */
  | { readonly isDone: false; readonly reason: string; readonly isForbidden?: boolean };
