// The notes that can appear below the table, as data. src/texts/ renders them.

import type { Backoff } from '../detection/confirmation.js';
import type { WriteStop } from '../fencing/write-stop.js';
import type { Removal } from '../model/event.js';
import type { Epoch, MonitorId, ServerId } from '../model/ids.js';
import type { VirtualAddressNote } from '../model/message.js';
import type { ReplicaEligibility, MuteCause } from '../model/outcome.js';
import type { VoterCount } from '../model/quorum.js';
import type { Failure, PauseNotice } from '../model/group-state.js';

export type Note =
  | VirtualAddressNote
  /** The host of this monitor was removed from the group. */
  | ({ readonly kind: 'removed' } & Removal)
  /** This monitor does not belong to the group yet. */
  | { readonly kind: 'notMember'; readonly group: string; readonly monitor: MonitorId }
  /** An operator has paused automatic failovers. `isMasterDown`: nobody replaces it until the pause ends. */
  | ({ readonly kind: 'paused'; readonly isMasterDown: boolean } & PauseNotice)
  | { readonly kind: 'votersChange'; readonly voters: readonly MonitorId[] }
  /** `firstStart`: what a first start needs besides a quorum; null if the group has a group state, or needs no more. */
  | { readonly kind: 'noQuorum'; readonly counts: readonly VoterCount[]; readonly firstStart: FirstStart | null }
  /** `successor`: the replica that will replace the master; null if there is none. */
  | {
      readonly kind: 'writesRefused';
      readonly master: ServerId;
      readonly stop: WriteStop;
      readonly successor: ServerId | null;
    }
  /** The master acknowledges writes although it is missing replicas for synchronous replication. */
  | { readonly kind: 'syncLost'; readonly master: ServerId; readonly linked: number; readonly needed: number }
  /** Unmanaged replicas follow the master. */
  | { readonly kind: 'unmanagedReplicas'; readonly master: ServerId; readonly replicas: readonly ServerId[] }
  | { readonly kind: 'monitorAbsent'; readonly monitor: MonitorId }
  /** The monitor claims an impossible epoch, so its messages are ignored. */
  | { readonly kind: 'monitorIgnored'; readonly monitor: MonitorId; readonly epoch: Epoch }
  | { readonly kind: 'monitorMuted'; readonly monitor: MonitorId; readonly cause: MuteCause }
  /** The monitor gets too little CPU time. */
  | { readonly kind: 'monitorLate'; readonly monitor: MonitorId; readonly lateMs: number }
  /** The monitor asks for a longer lease than this one promises. */
  | { readonly kind: 'leaseTooLong'; readonly monitor: MonitorId; readonly requestedMs: number; readonly maxMs: number }
  /** Two monitors hold different group states of the same version. */
  | { readonly kind: 'groupStatesDiffer'; readonly monitors: readonly [MonitorId, MonitorId] }
  /** There is no group state yet, because several servers claim to be master. `servers`: all of the group, in order. */
  | { readonly kind: 'severalMasters'; readonly masters: readonly ServerId[]; readonly servers: readonly ServerId[] }
  /** There is no group state yet, because these servers do not respond. */
  | { readonly kind: 'serversAwaited'; readonly servers: readonly ServerId[] }
  /** There is no group state yet, because no server claims to be master. */
  | { readonly kind: 'noMaster'; readonly servers: readonly ServerId[] }
  /** The servers elect their master themselves. None of them claims to be master, or several do. */
  | { readonly kind: 'mastersElected'; readonly masters: readonly ServerId[] }
  /** With power fencing: nobody has confirmed the fence of `master`, so `target` waits until its host is off. */
  | { readonly kind: 'powerFenceAwaited'; readonly target: ServerId; readonly master: ServerId }
  | { readonly kind: 'promotionUnderway'; readonly target: ServerId | null; readonly master: ServerId }
  /** The master is down, and is replaced if it stays down for `delayMs`. */
  | { readonly kind: 'lossUnconfirmed'; readonly master: ServerId; readonly delayMs: number }
  /** The last failovers have not helped, so the next one waits. */
  | ({ readonly kind: 'backoff' } & Backoff)
  /** The preferred master was replaced, and waits for an operator. */
  | ({ readonly kind: 'serverFailed'; readonly master: ServerId } & Failure)
  /** An operator is about to restart the host of the monitor. */
  | { readonly kind: 'hostDrained'; readonly monitor: MonitorId }
  /** The engine has found a problem. */
  | { readonly kind: 'concern'; readonly problem: string }
  /** The only server of the group is down. */
  | { readonly kind: 'onlyServerDown'; readonly server: ServerId }
  /** The master is down. `isPromotableWithLoss`: a replica could be promoted if a loss of writes were accepted. */
  | {
      readonly kind: 'noSuccessor';
      readonly master: ServerId;
      readonly replicas: readonly ReplicaEligibility[];
      readonly isPromotableWithLoss: boolean;
      /** The master responds, but as a replica or without its data. */
      readonly isMasterRunning: boolean;
      /** The best server for a forced promotion; null if no server responds. */
      readonly forceCandidate: ServerId | null;
    }
  /** The server cannot be supervised. */
  | { readonly kind: 'serverFaulty'; readonly server: ServerId; readonly detail: string; readonly seenBy: MonitorId }
  /** The monitor failed to save the server's diverged writes. */
  | {
      readonly kind: 'divergedWritesNotSaved';
      readonly server: ServerId;
      readonly monitor: MonitorId;
      readonly reason: string;
    }
  /** The monitor cannot send notifications on this channel. Only the shell notices that, and adds this note. */
  | { readonly kind: 'channelFailing'; readonly channel: string; readonly monitor: MonitorId; readonly reason: string }
  /** Processes of these names run as the same monitor. Only the shell notices that, and adds this note. */
  | { readonly kind: 'duplicateIdentity'; readonly monitor: MonitorId; readonly names: readonly string[] };

/** What a monitor without persistent state needs before it votes. */
export interface FirstStart {
  readonly monitor: MonitorId;
  /** How many other monitors it must have heard. */
  readonly othersNeeded: number;
  /** Whether it hears no other monitor: it may be a new host that nobody has added yet. */
  readonly isAlone: boolean;
}
