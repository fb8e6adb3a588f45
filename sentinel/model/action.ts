import type { Epoch, MonitorId, ServerId } from './ids.js';
import type { Position } from './report.js';

/** Everything that a monitor can do to a server. */
export type ServerAction =
  /**
   * Make the server a master, and confirm that it is one; idempotent. With `opens` (where there are no leases) it takes
   * writes at once, otherwise only after `unfence`. `isReturn`: the server is the master of the group state already. It stays
   * fenced or open, as it was. `witnesses`: first it must get all writes of so many other servers that acknowledge no more.
   */
  | {
      readonly kind: 'promote';
      readonly server: ServerId;
      readonly opens: boolean;
      readonly isReturn: boolean;
      readonly witnesses?: number | undefined;
    }
  /**
   * Make the server on this host refuse writes, verify that, and disconnect its clients unless `keepsClients` (a
   * replica's readers). The server is asked for `askMs` at most. If its refusal cannot be verified within `timeoutMs`,
   * the server is stopped.
   */
  | {
      readonly kind: 'fence';
      readonly server: ServerId;
      readonly askMs: number;
      readonly timeoutMs: number;
      readonly keepsClients: boolean;
    }
  /**
   * Let a server take writes, within the operator's own limits and with the present `minReplicas`. It is the server
   * on this host, or the master of the group state when that has no local monitor. An open server on this host gets this again when
   * that number has changed. `token`: the fencing token, where the group has them; an open server keeps the one it has.
   */
  | { readonly kind: 'unfence'; readonly server: ServerId; readonly token?: number }
  /**
   * Make the server a replica of `master`. Clients are disconnected unless `keepsClients`. Idempotent. `mayDiscard`: the
   * writes that only this server has are kept, or an operator has given them up.
   */
  | {
      readonly kind: 'follow';
      readonly server: ServerId;
      readonly master: ServerId;
      readonly keepsClients: boolean;
      readonly mayDiscard?: true;
    }
  /**
   * Keep the writes that the server has and `master` (at position `reference`) lacks, so that nothing is lost when the
   * server follows. The server is made to refuse writes first.
   */
  | {
      readonly kind: 'saveDivergedWrites';
      readonly server: ServerId;
      readonly master: ServerId;
      readonly reference: Position | null;
    }
  /** Switch the server's host off, and confirm that it is off. */
  | { readonly kind: 'powerOff'; readonly server: ServerId }
  /** Take no write for at most `timeoutMs`, then read the position. */
  | { readonly kind: 'hold'; readonly server: ServerId; readonly timeoutMs: number }
  /** Take writes again, and answer those that have waited; afterwards, on a former master, disconnect the clients. */
  | { readonly kind: 'resume'; readonly server: ServerId; readonly dismissesClients: boolean };

export type Action = ServerAction['kind'];

/**
 * What a leader can ask another monitor to do. The rest belongs to the monitor on the server's own host anyway: it alone
 * fences the server, opens it, and keeps its history.
 */
export type AskedAction = Extract<ServerAction, { readonly kind: 'promote' | 'follow' | 'hold' | 'resume' }>;

/** Who asked for an action: the leader of `epoch`. `seq` shows which of its requests is answered. */
export interface Asker {
  readonly monitor: MonitorId;
  readonly epoch: Epoch;
  readonly seq: number;
}

export type ActionResult =
  /**
   * `position` was read from the server after the action; null where the engine has none. `text`: what an operator
   * should know.
   */
  | { readonly isDone: true; readonly position: Position | null; readonly text?: string }
  /** `isForbidden`: this user has no right to the action, so another attempt will fail, too. */
  | { readonly isDone: false; readonly reason: string; readonly isForbidden?: boolean };
