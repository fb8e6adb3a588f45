// The messages that monitors exchange about a group.

import type { ActionResult, DelegatedAction } from './action.js';
import type { Levels } from './config.js';
import type { GroupState, Version } from './group-state.js';
import type { Epoch, MonitorId, ServerId } from './ids.js';
import type { Position } from './position.js';
import type { Activity, Concern, Fault, Safeguards, WriteRefusal } from './report.js';
import type { ActionRefusal, Change, MuteCause, Outcome, VoteRefusal } from './request.js';

export type Message =
  | LinkMessage
  | Heartbeat
  | { readonly kind: 'groupState'; readonly groupState: GroupState }
  /**
   * Grants the lease requested in heartbeat `seq`: the sender votes for no other monitor for its length. With
   * `withdrawals`, the sender's count so far, each `linkAck` renews the grant.
   */
  | { readonly kind: 'leased'; readonly seq: number; readonly withdrawals?: number | undefined }
  /** The sender's server accepts no more writes. That frees the receiver from the requests up to heartbeat `seq`. */
  | { readonly kind: 'release'; readonly seq: number }
  /** The monitor is being added. The receiver should connect to it, so that it can catch up. */
  | { readonly kind: 'invite'; readonly monitor: MonitorId }
  | VoteRequest
  | Vote
  | { readonly kind: 'write'; readonly groupState: GroupState }
  | Written
  | ActionRequest
  | ActionReply
  /** An operator's request, forwarded to the monitor that can carry it out, and the response to it. */
  | { readonly kind: 'request'; readonly id: string; readonly change: Change }
  | { readonly kind: 'response'; readonly id: string; readonly outcome: Outcome }
  | Observation;

/** A message that concerns the link, not one group. `withdrawals` counts those that the sender has sent on it. */
export type LinkMessage = LinkContent & { readonly withdrawals: number };

type LinkContent =
  /** Repeats the sender's latest heartbeat in every group. */
  | { readonly kind: 'linkHeartbeat'; readonly seq: number; readonly load: Load }
  /** Renews every lease that the sender has granted to the receiver. */
  | { readonly kind: 'linkAck'; readonly seq: number }
  /** Ends both for one group. */
  | { readonly kind: 'withdrawal'; readonly group: string };

export function isLinkMessage(message: Message): message is LinkMessage {
  return message.kind === 'linkHeartbeat' || message.kind === 'linkAck' || message.kind === 'withdrawal';
}

/** How far a monitor is behind its work. */
export interface Load {
  /** The median delay of its timers. */
  readonly lateMs: number;
  /** How long urgent steps have recently waited for their turn. */
  readonly backlogMs: number;
  /** How long routine steps have. */
  readonly postponedMs: number;
}

/**
 * A leader's request that a local monitor act on its server. The action starts on time or not at all. The deadline is
 * relative to the local monitor's own heartbeat, so clock skew and network delay are harmless.
 */
export interface ActionRequest {
  readonly kind: 'actionRequest';
  /** The epoch that the sender leads. */
  readonly epoch: Epoch;
  /** Grows with every `actionRequest` of a leader. */
  readonly seq: number;
  /** The receiver's latest link heartbeat known to the sender, and a lower bound on its age in ms. */
  readonly heard: { readonly seq: number; readonly agoMs: number };
  /** How long after this message was sent the local monitor may still start. The sender waits for twice as long. */
  readonly withinMs: number;
  readonly action: DelegatedAction;
}

/** The result of the `actionRequest` with this `epoch` and `seq`, or its refusal. */
export type ActionReply =
  | { readonly kind: 'actionResult'; readonly epoch: Epoch; readonly seq: number; readonly result: ActionResult }
  | { readonly kind: 'actionRefused'; readonly epoch: Epoch; readonly seq: number; readonly refusal: ActionRefusal };

/** One monitor's whole view of a group, sent immediately when it changes, and periodically unless the group sleeps. */
export interface Heartbeat {
  readonly kind: 'heartbeat';
  /** Grows with every heartbeat. */
  readonly seq: number;
  /** Maximum time until the next heartbeat, of the group or of the link. */
  readonly everyMs: number;
  /** The sender's count of withdrawals on this link. */
  readonly withdrawals: number;
  /** Absent while the sender sees something happening. `asleep`: it sends no more heartbeats unless it is asked. */
  readonly rest?: 'quiet' | 'asleep' | undefined;
  /** Tells each peer what has arrived, and lets it detect that it has forgotten a promise. */
  readonly echoes: readonly Echo[];
  /** The sender's current disk latency. */
  readonly diskMs: number;
  readonly promised: Epoch;
  /** The promised epoch that would survive a crash of the sender. */
  readonly durableEpoch: Epoch;
  readonly version: Version | null;
  /** The master in the sender's group state: two group states of the same version must name the same master. */
  readonly master: ServerId | null;
  /** Epoch that the sender leads now; null if it leads nothing. */
  readonly leads: Epoch | null;
  readonly views: readonly View[];
  /** The request for a lease by the master's local monitor; null from all other monitors. */
  readonly lease: LeaseRequest | null;
  /**
   * The longest lease that may still run, as far as the sender knows. A monitor that lost its persistent state may have
   * promised it.
   */
  readonly longestLeaseMs: number;
  /** The holder of the sender's promise, and its remaining time; null without one. */
  readonly promise: { readonly localMonitor: MonitorId; readonly leftMs: number } | null;
  /** For how much longer the sender votes for nobody, because it was restarted or the master is unfenceable. */
  readonly abstainsMs: number;
  /** The highest position of the master that the sender knows; null while it does not consider the master down. */
  readonly highWaterMark: Position | null;
  /** For how much longer the sender holds a lease; null if it holds none. */
  readonly heldMs: number | null;
  /** The sender holds the lease, and is unfencing its server. */
  readonly isUnfencing?: true | undefined;
  /** The permission error that prevents the sender from unfencing its server, or null. */
  readonly obstacle: string | null;
  /** Why the sender's server could not be unfenced recently, although the sender had the lease; absent if it could. */
  readonly unfenceFailure?: string | undefined;
  /** Why the sender has abandoned the master on its host; absent if it has not. */
  readonly abandonment?: Evidence | undefined;
  /** As in the sender's record. */
  readonly highestTimeline?: number | undefined;
  /**
   * The outgoing master is fenced. `own`: the sender is its local monitor. `heard`: its local monitor told the sender.
   */
  readonly masterFence?: 'own' | 'heard' | undefined;
  /** Why the sender cannot vote; null if it can. */
  readonly muted: MuteCause | null;
  /** What is wrong with the virtual addresses on the sender's host. */
  readonly virtualAddressNotes: readonly VirtualAddressNote[];
  /** The elapsed part of the pause; absent if the sender's group state has none. */
  readonly pausedMs?: number | undefined;
  /** The sender's host is drained. */
  readonly isDrained?: true | undefined;
  /** The feature levels that the sender supports; absent in a group. */
  readonly levels?: Levels | undefined;
}

/**
 * A problem with the virtual addresses on a host: a claim or release failed (`virtualAddressProblem`), they would be
 * unusable there (`virtualAddressWarning`), or another machine or program has interfered (`virtualAddressIncident`).
 */
export interface VirtualAddressNote {
  readonly kind: 'virtualAddressProblem' | 'virtualAddressWarning' | 'virtualAddressIncident';
  readonly host: string;
  /** Comes from the program that moves the addresses. */
  readonly reason: string;
}

/** What a monitor tells a peer about the peer itself. */
export interface Echo {
  readonly monitor: MonitorId;
  /** The peer's last heartbeat in the group, and the time in ms since that or the link last showed it to be alive. */
  readonly seq: number;
  readonly heldMs: number;
  /** The highest promised epoch that the peer ever reported to be on its disk. */
  readonly durableEpoch: Epoch;
}

/** Asks voters to promise not to vote for a replacement of the master. */
export interface LeaseRequest {
  /** Part of the request, so that hosts can safely differ while the setting is being changed. */
  readonly lengthMs: number;
  /** The voters whose grants the links renew already. They need not reply. */
  readonly grantedBy?: readonly MonitorId[] | undefined;
}

/** What one monitor sees of one server. */
export interface View {
  readonly server: ServerId;
  /** Evidence of a failure, or null. */
  readonly evidence: Evidence | null;
  /** Whether the evidence has lasted long enough for this monitor to call the server down (sdown). */
  readonly isDown: boolean;
  readonly role: 'master' | 'replica' | null;
  /** The server it says it follows; null on a master or when unknown. */
  readonly follows: ServerId | null;
  readonly isLinked: boolean;
  readonly isSyncing: boolean;
  readonly refusal: WriteRefusal | null;
  readonly priority: number | null;
  readonly position: Position | null;
  readonly fault: Fault | null;
  readonly faultDetail: string | null;
  /** Milliseconds since it last answered, when this was sent; null if it never did. */
  readonly answeredAgoMs: number | null;
  /** This monitor's progress in saving the server's diverged writes, or null. */
  readonly divergence: SaveProgress | null;
  /** From its last report; absent if there are none. */
  readonly concerns?: readonly Concern[] | undefined;
  /** Only from its local monitor, as of its last report. */
  readonly safeguards?: Safeguards | undefined;
  /** The lineage in which this monitor saw it before a restart, after which its position no longer shows its data. */
  readonly formerLineage?: string | undefined;
  readonly isRestored?: true | undefined;
  readonly isUnpromotable?: true | undefined;
  /** Only from its local monitor, as in the report. */
  readonly isClosed?: true | undefined;
  /** This monitor has saved the server's diverged writes, or an operator has discarded them. */
  readonly mayDiscard?: true | undefined;
  /** Only from its local monitor: why it does not respond, or did not a moment ago. */
  readonly activity?: Activity | undefined;
}

/** Progress in saving the diverged writes that keep a server from rejoining. */
export type SaveProgress =
  /** `percent` is null while the size is unknown. */
  { readonly kind: 'underway'; readonly percent: number | null } | { readonly kind: 'failed'; readonly reason: string };

export type Evidence =
  | 'refused'
  | 'silent'
  | 'loading'
  | 'fenced'
  | 'unfence-failed'
  | 'role-mismatch'
  | 'crash-loop'
  | 'restore';

/** What a monitor sees of a watched group. It is sent when it changes, and holds while the sender's link is heard. */
export interface Observation {
  readonly kind: 'observation';
  /** Empty when the sender stops watching the group. */
  readonly views: readonly View[];
  /** The master according to all observations that the sender has; null until one is found. */
  readonly master: ElectedMaster | null;
  readonly isDrained?: true | undefined;
  /** The sender has no observation of the receiver. */
  readonly wantsReply?: true | undefined;
}

/** The master of a group whose servers elect it themselves. */
export interface ElectedMaster {
  readonly server: ServerId;
  /** Grows with every change of the master that a monitor sees. */
  readonly version: number;
  readonly sinceUnixMs: number;
}

export interface VoteRequest {
  readonly kind: 'voteRequest';
  readonly epoch: Epoch;
  /** `failover` replaces a failed master; `change` retains the master or performs a switchover. */
  readonly purpose: 'failover' | 'change';
  /** Requested by an operator, and therefore allowed during a pause. */
  readonly isRequested?: true | undefined;
  /** Lets a lagging voter catch up. */
  readonly groupState: GroupState | null;
}

export interface Vote {
  readonly kind: 'vote';
  readonly epoch: Epoch;
  readonly isGranted: boolean;
  /** Why not; null if granted. */
  readonly refusal: VoteRefusal | null;
  /** How long the voter's promise to a local monitor still runs; 0 when it has given none. */
  readonly freeInMs: number;
  /** The highest epoch that the voter promised: a refused candidate tries a higher one. */
  readonly promised: Epoch;
  readonly groupState: GroupState | null;
  readonly highWaterMark: Position | null;
}

/** A voter's answer to a write of the group state. */
export interface Written {
  readonly kind: 'written';
  readonly epoch: Epoch;
  readonly version: number;
  readonly isStored: boolean;
  readonly promised: Epoch;
}
