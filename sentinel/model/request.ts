// The changes that an operator can request, their outcomes, and the reasons for refusing a vote or an action.

import type { Pause, Restore, Value } from './group-state.js';
import type { Epoch, MonitorId, ServerId } from './ids.js';
import type { VoterCount } from './quorum.js';
import type { WriteRefusal } from './report.js';

export type Change =
  /** Make this the order; its first server becomes master by a switchover. */
  | { readonly kind: 'order'; readonly order: readonly ServerId[] }
  /**
   * Move the master to the best replica: a switchover when it is healthy, a promotion when it is lost, unless
   * `isPlanned`.
   */
  | { readonly kind: 'failover'; readonly acceptLossBytes: number; readonly isPlanned?: true | undefined }
  /** Promote this server in place of a lost master, whatever data it has. */
  | { readonly kind: 'force'; readonly server: ServerId }
  /** Begin a restore, record its next step, or end it (null). */
  | { readonly kind: 'restore'; readonly restore: Restore | null }
  /** Continue without an absent majority, which the operator declares permanently lost. */
  | { readonly kind: 'reset' }
  /** Replace the group's value, if this is the next revision. In a group with a master, only its local monitor may. */
  | { readonly kind: 'store'; readonly value: Value }
  /** Pause automatic failover, or resume it (null). With `revision`, resume only after the removal that it names. */
  | { readonly kind: 'pause'; readonly pause: Pause | null; readonly revision?: number | undefined }
  /**
   * Add a host (its monitor and its server), or an arbiter (only a monitor). The server is placed before `before`, or
   * last.
   */
  | {
      readonly kind: 'add';
      readonly monitor: MonitorId | null;
      readonly server: ServerId | null;
      readonly before: ServerId | null;
    }
  | { readonly kind: 'remove'; readonly monitor: MonitorId | null; readonly server: ServerId | null };

export type Outcome =
  | Done
  | Mistake
  | Busy
  | NoMajority
  | MasterChangeRefused
  | MemberChangeRefused
  | NotReady
  | Late
  | RolledBack;

/** The request succeeded. */
export type Done =
  /** `former` is the old master of a switchover; null after a failover. */
  | {
      readonly kind: 'masterSwitched';
      readonly master: ServerId;
      readonly former: ServerId | null;
      readonly followers: readonly ServerId[];
    }
  /** `isNew` is false if the order was unchanged. */
  | {
      readonly kind: 'orderSet';
      readonly order: readonly ServerId[];
      readonly master: ServerId;
      readonly isNew: boolean;
    }
  /** The server that is to be promoted is the master already. */
  | { readonly kind: 'masterSettled'; readonly master: ServerId }
  /** Null: automatic failovers are on. */
  | { readonly kind: 'pauseSet'; readonly pause: Pause | null }
  | { readonly kind: 'restoreSet'; readonly restore: Restore | null }
  /** The request does not fit the restore in progress. Null: it continues one that has ended. */
  | { readonly kind: 'restoreConflict'; readonly restore: Restore | null }
  | { readonly kind: 'membersSet'; readonly servers: readonly ServerId[]; readonly voters: readonly MonitorId[] }
  /** This revision of the value is in force. */
  | { readonly kind: 'stored'; readonly revision: number }
  /** The host was added, or removed, earlier. */
  | { readonly kind: 'memberSettled'; readonly change: 'add' | 'remove'; readonly member: Member };

/** A host, by its server or its monitor. */
export type Member = ServerId | MonitorId;

/** The request is invalid, or was sent to the wrong monitor. */
export type Mistake =
  | {
      readonly kind: 'notMember';
      readonly monitor: MonitorId;
      readonly group: string;
      readonly voters: readonly MonitorId[];
    }
  /** The servers of the group elect their master themselves. */
  | { readonly kind: 'onlyWatched'; readonly group: string }
  | { readonly kind: 'noHostNamed' }
  | { readonly kind: 'duplicateServer'; readonly server: ServerId }
  | { readonly kind: 'serverUnknown'; readonly server: ServerId; readonly servers: readonly ServerId[] }
  /** The order leaves these out. */
  | { readonly kind: 'serversMissing'; readonly servers: readonly ServerId[] }
  | { readonly kind: 'memberUnknown'; readonly member: Member; readonly members: readonly Member[] }
  /** The host that is to be added is in the group with another monitor or server. */
  | { readonly kind: 'duplicateHost'; readonly other: Member };

/** Another operation takes precedence. */
export type Busy =
  | { readonly kind: 'changeEnding' }
  | { readonly kind: 'failoverUnderway' }
  | { readonly kind: 'otherRequest'; readonly change: Change }
  /** The master was changed while the request waited, or an unfinished change was completed in its place. */
  | { readonly kind: 'otherChangeFinished' }
  | { readonly kind: 'otherLeader' }
  /** The request is not based on the value in force, which has this revision. */
  | { readonly kind: 'revisionConflict'; readonly revision: number }
  /** The revision would lower the feature level, which is `level`. */
  | { readonly kind: 'levelTooLow'; readonly level: number }
  /** The revision would raise the feature level to `level`, but these monitors cannot vote or do not support it. */
  | { readonly kind: 'levelUnsupported'; readonly level: number; readonly monitors: readonly MonitorId[] }
  /** A reset takes effect when it is repeated at least `waitMs` after the first request. */
  | { readonly kind: 'resetWaits'; readonly waitMs: number }
  /** The master does not respond, and the quorum has not agreed on that. */
  | { readonly kind: 'masterSuspect'; readonly master: ServerId }
  | { readonly kind: 'masterDown'; readonly master: ServerId }
  /** Automatic failover is paused. */
  | { readonly kind: 'masterDownInPause'; readonly master: ServerId }
  | { readonly kind: 'fixedMasterDown'; readonly master: ServerId }
  /** Only the shell notices this. */
  | { readonly kind: 'tooManyRequests' };

/** Too few monitors agree, or can agree. */
export type NoMajority =
  | { readonly kind: 'monitorMuted'; readonly monitor: MonitorId; readonly cause: MuteCause }
  | { readonly kind: 'noQuorum'; readonly counts: readonly VoterCount[] }
  /** `refusals` is empty if too few voters replied. */
  | { readonly kind: 'notElected'; readonly refusals: readonly RefusedVote[] }
  | { readonly kind: 'membersNotAgreed' }
  | { readonly kind: 'majorityLost' }
  /** After the membership change too few voters would be present. */
  | { readonly kind: 'votersAbsent'; readonly count: VoterCount };

/** Why a monitor cannot vote at all: it could not keep its promise. */
export type MuteCause =
  /** `reason`: the error text of the system. */
  | { readonly kind: 'diskFailed'; readonly reason: string }
  /** A disk write has been pending for more than ten seconds. */
  | { readonly kind: 'diskStuck' }
  /** It does not know what it promised in an earlier run. */
  | { readonly kind: 'noState' }
  | { readonly kind: 'notMember' };

/** A voter that did not vote for the candidate. */
export interface RefusedVote {
  readonly voter: MonitorId;
  readonly refusal: VoteRefusal;
}

/** Why a voter does not vote for a candidate. */
export type VoteRefusal =
  | { readonly kind: 'muted'; readonly cause: MuteCause }
  | { readonly kind: 'notVoter'; readonly candidate: MonitorId }
  /** `to`: the candidate that got its vote in that epoch; null if it only follows the leader. */
  | { readonly kind: 'epochPromised'; readonly epoch: Epoch; readonly to: MonitorId | null }
  /** The master may still accept writes. */
  | { readonly kind: 'masterUnfenced'; readonly master: ServerId }
  /** It has promised the master's local monitor a lease. */
  | { readonly kind: 'leasePromised'; readonly localMonitor: MonitorId; readonly leftMs: number }
  /** It was restarted, and may have promised a lease before. */
  | { readonly kind: 'leaseForgotten'; readonly leftMs: number }
  /** The candidate wants a failover, and the voter does not consider the master down. */
  | { readonly kind: 'masterUp'; readonly master: ServerId }
  /** The candidate wants an automatic failover during a pause. */
  | { readonly kind: 'failoversPaused'; readonly leftMs: number }
  /** The candidate wants another change, and the master is down. */
  | { readonly kind: 'masterDown'; readonly master: ServerId }
  /** It is leading a change itself. */
  | { readonly kind: 'busy' };

/** The master cannot be replaced, or not by the named server. */
export type MasterChangeRefused =
  | { readonly kind: 'noMaster' }
  | { readonly kind: 'onlyServer'; readonly server: ServerId }
  /** `forceCandidate`: the best server for a forced promotion; absent while the master is up, or if no server responds. */
  | {
      readonly kind: 'noReplica';
      readonly replicas: readonly ReplicaEligibility[];
      readonly forceCandidate?: ServerId | undefined;
    }
  /** A master that is up is not replaced by force. */
  | { readonly kind: 'masterUp'; readonly master: ServerId; readonly server: ServerId }
  /** The master was lost during a switchover, and no replica is eligible. */
  | { readonly kind: 'noReplicaLeft' }
  | { readonly kind: 'promotionFailed'; readonly server: ServerId }
  | PowerFenceFailed
  | MasterNotStopped
  | { readonly kind: 'serverSilent'; readonly server: ServerId }
  | { readonly kind: 'serverUnfit'; readonly server: ServerId; readonly unfit: Unfit }
  /** The master accepts writes, and these servers would not. */
  | {
      readonly kind: 'writesWouldEnd';
      readonly servers: readonly { readonly server: ServerId; readonly cause: WriteRefusal }[];
    };

/** A replica, and why it cannot be promoted; null if it can. */
export interface ReplicaEligibility {
  readonly server: ServerId;
  readonly unfit: Unfit | null;
}

/** Why a server cannot be promoted. */
export type Unfit =
  | 'unreachable'
  /** Only the monitor on its host could promote it, and that monitor is absent. */
  | 'no-monitor'
  | 'priority-0'
  /** The configuration bars it. */
  | 'never-promote'
  /** It failed as master, and awaits a manual rejoin. */
  | 'failed'
  /** Its engine has found that a promotion would fail. */
  | 'unpromotable'
  | 'never-synced'
  /** An unfinished membership change removes it. */
  | 'leaving'
  /** It has data, but that data cannot be compared with the master's. */
  | 'unknown-age'
  | 'link-down-too-long'
  | 'too-far-behind'
  /** Replication is synchronous, and an acknowledged write may be only on servers that do not respond. */
  | 'unconfirmed';

/** The members cannot be changed as the request asks. */
export type MemberChangeRefused =
  /** The host that is to be removed has the master. `others`: the servers that could replace it. */
  | { readonly kind: 'memberIsMaster'; readonly master: ServerId; readonly others: readonly ServerId[] }
  /** A host that the reset would remove is still alive: its server responds, or another monitor hears from it. */
  | { readonly kind: 'hostAlive'; readonly member: Member }
  /** No server would be left that can be the master. */
  | { readonly kind: 'noServerLeft' }
  | { readonly kind: 'groupTooLarge'; readonly max: number }
  /** A group with a fixed master cannot get a third voter. */
  | { readonly kind: 'masterFixed' }
  /** The server would have no monitor on its host, and no other monitor can act on it. */
  | { readonly kind: 'serverUnmonitored'; readonly server: ServerId }
  /** The master requires `min` replicas, but only `left` would remain. */
  | { readonly kind: 'tooFewReplicas'; readonly min: number; readonly left: number }
  /** Each write needs `acknowledgements` replicas, but only `left` would remain. */
  | { readonly kind: 'tooFewAcknowledgers'; readonly acknowledgements: number; readonly left: number }
  /** Without `server` too few replicas have all acknowledged writes. `behind`: those that may be missing some. */
  | {
      readonly kind: 'noDataQuorum';
      readonly server: ServerId;
      readonly acknowledgements: number;
      readonly behind: readonly ServerId[];
    }
  /** The master still counts the acknowledgements of the server that is to be removed. */
  | { readonly kind: 'stillAcknowledging'; readonly server: ServerId; readonly master: ServerId }
  /** The configured quorum is higher than the number of voters that would be left. */
  | { readonly kind: 'quorumTooHigh'; readonly quorum: number; readonly left: number };

/** The host that is to be added cannot take part. */
export type NotReady =
  /** `by`: the monitor that has no link with it. */
  | { readonly kind: 'newMonitorSilent'; readonly monitor: MonitorId; readonly by: MonitorId }
  | { readonly kind: 'newMonitorMuted'; readonly monitor: MonitorId; readonly cause: MuteCause }
  /** It holds the group state of another group. */
  | { readonly kind: 'newMonitorForeign'; readonly monitor: MonitorId }
  | { readonly kind: 'newServerFaulty'; readonly server: ServerId; readonly detail: string }
  | { readonly kind: 'newServerSilent'; readonly server: ServerId }
  /** It is a master with replicas of its own. */
  | { readonly kind: 'newServerFollowed'; readonly server: ServerId; readonly replicas: readonly ServerId[] };

/** The request timed out, but may still take effect. */
export type Late =
  | { readonly kind: 'late' }
  /** The request was forwarded to the coordinator. */
  | { readonly kind: 'coordinatorTimeout'; readonly coordinator: MonitorId }
  /** Only the master's local monitor can lead, and it must first wait for the leases of its last run to expire. */
  | { readonly kind: 'coordinatorAbstains'; readonly coordinator: MonitorId; readonly leftMs: number }
  | { readonly kind: 'coordinatorLost'; readonly coordinator: MonitorId }
  /** `by` cannot hear the monitor beside the master, so it was not elected. */
  | { readonly kind: 'localMonitorSilent'; readonly localMonitor: MonitorId; readonly by: MonitorId }
  /** The old master did not get its role back in time. */
  | { readonly kind: 'rollbackTimeout'; readonly master: ServerId }
  /** The coordinator was suspended. */
  | { readonly kind: 'paused' }
  /** The core gave no response. Only the shell notices this. */
  | { readonly kind: 'unanswered' };

/** The host of this lost master could not be powered off, so `target` is not promoted yet. */
export interface PowerFenceFailed {
  readonly kind: 'powerFenceFailed';
  readonly server: ServerId;
  readonly target: ServerId;
  readonly abortCause: AbortCause;
}

/** The lost master had no armed watchdog, and its local monitor has not confirmed a fence. */
export interface MasterNotStopped {
  readonly kind: 'masterNotStopped';
  readonly master: ServerId;
  /** The best server for a forced promotion; null if no server responds. */
  readonly forceCandidate: ServerId | null;
}

/** A switchover was rolled back: the old master serves as before. */
export interface RolledBack {
  readonly kind: 'rolledBack';
  readonly master: ServerId;
  readonly abortCause: AbortCause;
}

/** Why a switchover was rolled back. */
export type AbortCause =
  | { readonly kind: 'successorLate'; readonly timeoutMs: number }
  | { readonly kind: 'masterLost' }
  /** `reason` comes from the program that moves the addresses; null if it gave none. */
  | { readonly kind: 'addressStays'; readonly reason: string | null }
  /** `reason` comes from the engine. */
  | { readonly kind: 'actionFailed'; readonly reason: string }
  /** Only the server's local monitor could have acted on it. */
  | { readonly kind: 'localMonitorAbsent'; readonly server: ServerId }
  | { readonly kind: 'localMonitorLate'; readonly localMonitor: MonitorId }
  | { readonly kind: 'localMonitorRefused'; readonly refusal: ActionRefusal }
  | { readonly kind: 'leaderLost' }
  | { readonly kind: 'notPromoted'; readonly server: ServerId };

/** Why a monitor refuses an action that a leader asks for. */
export type ActionRefusal =
  /** The server is on another host than this monitor. */
  | { readonly kind: 'notLocalMonitor'; readonly monitor: MonitorId }
  /** The leader's epoch is implausibly high. */
  | { readonly kind: 'epochImpossible'; readonly epoch: Epoch }
  /** It has promised this later epoch. */
  | { readonly kind: 'epochPromised'; readonly epoch: Epoch }
  /** The leader may already have timed out. */
  | { readonly kind: 'tooLate' };
