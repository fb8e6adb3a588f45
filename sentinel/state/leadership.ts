// The states and tasks of the leadership state machine, and its delegated actions. The rules are in leader/.

import type { DelegatedAction } from '../model/action.js';
import type { Amendment, GroupState } from '../model/group-state.js';
import type { Epoch, MonitorId, ServerId } from '../model/ids.js';
import type { ActionRequest, Vote } from '../model/message.js';
import type { Position } from '../model/position.js';
import type { AbortCause } from '../model/request.js';

/** Times are monotonic ms; `sinceMs` is when the state was entered. */
export type Leadership = Idle | Looking | Campaigning | Leading | Underway;

export type LeadershipState = Leadership['state'];

export interface Idle {
  readonly state: 'idle';
}

/** The group needs a leader: the monitor reads the positions again and waits for its turn. */
export interface Looking {
  readonly state: 'looking';
  readonly cause: Cause;
  sinceMs: number;
  /** When its turn comes; null while positions are missing. */
  campaignAtMs: number | null;
  hasReportedNoSuccessor: boolean;
  /** Set when it has waited for other groups, and now reads the positions again. */
  isAdmitted?: true;
}

export interface Campaigning {
  readonly state: 'campaigning';
  readonly epoch: Epoch;
  readonly intent: Intent;
  readonly votes: Map<MonitorId, Vote>;
  readonly sinceMs: number;
  /** When the others were last asked. */
  readonly askedAtMs: number;
}

/** Elected, with no task. May write the group state until another monitor leads a higher epoch. */
export interface Leading {
  readonly state: 'leading';
  readonly epoch: Epoch;
  readonly sinceMs: number;
}

/** Elected, and executing a task. */
export interface Underway<T extends Task = Task> {
  readonly state:
    | 'recording'
    | 'confirming'
    | 'fencing'
    | 'preparing'
    | 'holding'
    | 'synchronizing'
    | 'demoting'
    | 'promoting'
    | 'reverting'
    | 'committing'
    | 'activating';
  readonly epoch: Epoch;
  readonly task: T;
  readonly sinceMs: number;
  /** The write in progress, or null. */
  readonly write: Write | null;
  /** The states completed so far, for the final report. */
  readonly trail: readonly { readonly phase: string; readonly durationMs: number }[];
  /** In a switchover: the successor is promoted, but the old master's host still has the virtual addresses. */
  readonly promoted?: { readonly position: Position | null };
}

/** Why the group needs a leader. */
export type Cause = 'failover' | 'resume' | 'bootstrap' | 'confirm' | 'auto-switchover' | 'amend';

export type Intent =
  | { readonly kind: Cause }
  /** An operator's request that this monitor accepted. */
  | { readonly kind: 'request'; readonly id: string };

/** What an elected leader does with its epoch. */
export type Task = Failover | Switchover | Rollback | Update;

interface Requested {
  /** The operator's request that the task serves; null if there is none. */
  readonly request: string | null;
}

/** Promote `target` in place of a lost master. */
export interface Failover extends Requested {
  readonly kind: 'failover';
  readonly cause: 'master-down' | 'resumed';
  readonly target: ServerId;
  /** Servers whose promotion failed under this leader. */
  readonly tried: readonly ServerId[];
  /** A server that was ahead of the successor, which was told to fetch its writes. */
  readonly source?: ServerId;
  /** The order to write with the promotion; absent to leave it as it is. */
  readonly order?: readonly ServerId[];
  /** The pause of automatic failovers ends with it. */
  readonly endsPause?: true;
  /** An operator has chosen the target, whatever data it has. */
  readonly isForced?: true;
}

/** Switch over from `former` to `target`, and set the order. */
export interface Switchover extends Requested {
  readonly kind: 'switchover';
  readonly former: ServerId;
  readonly target: ServerId;
  readonly order: readonly ServerId[];
  /** The master's position that the successor must reach: first a recent one, and the final one once writes are held. */
  readonly mark?: Position | null;
  /** The earliest time at which the hold expires by itself; absent until it is requested. */
  readonly heldUntilMs?: number;
}

/** Undo a change of master: `target`, the old master, stays. */
export interface Rollback extends Requested {
  readonly kind: 'rollback';
  readonly target: ServerId;
  readonly abortCause: AbortCause;
  /** The number of failed attempts. Default: 0. */
  readonly failures?: number;
}

/** Write the first group state, or change anything but the master. */
export interface Update extends Requested, Amendments {
  readonly kind: 'update';
  /** The master's position when a leaving server had stopped acknowledging its writes. Absent until then. */
  readonly mark?: Position;
}

/**
 * Monitors act on a group state as soon as they have it. So `decided` is written only when a majority has stored
 * `proposed` in the same epoch, and every later leader will find it.
 */
export interface Amendments {
  readonly proposed: Amendment;
  /** Absent if the proposal is the whole change. */
  readonly decided?: Amendment;
}

/** A version of the group state that is being replicated. */
export interface Write {
  readonly groupState: GroupState;
  /** The voters that rejected it because an old promise still binds them. */
  readonly refused: Set<MonitorId>;
  sentAtMs: number;
}

export function isExecuting<K extends Task['kind']>(
  leadership: Leadership,
  kind: K,
): leadership is Underway<Extract<Task, { kind: K }>> {
  return 'task' in leadership && leadership.task.kind === kind;
}

/** Whether the leader is adding or removing a member, or withdrawing such a change. */
export function isChangingMembers(leadership: Leadership): leadership is Underway<Update> {
  return isExecuting(leadership, 'update') && 'next' in leadership.task.proposed;
}

/** The action that a leader has delegated, and waits for. */
export interface Delegated {
  readonly action: DelegatedAction;
  /** The request, and when it was first sent; null if no monitor could be asked. */
  readonly sent: { readonly to: MonitorId; readonly message: ActionRequest; readonly atMs: number } | null;
  repeatAtMs: number;
  /** When it counts as failed. */
  readonly untilMs: number;
}
