import type { Epoch, MonitorId, ServerId } from './ids.js';
import type { Evidence } from './message.js';
import type { MuteCause, PowerFenceFailed, RefusedVote, Setback } from './outcome.js';
import type { Former, Version } from './group-state.js';
import type { WriteRefusal, WriteStopCause } from './report.js';

/** An event: what happened in a group, when, and under which group state. Log, subscribers and metrics show it in their own way. */
export type GroupEvent = EventData & Circumstances;

/** When something happened, and what the group state said at that moment. */
export interface Circumstances {
  /** Unix time in ms, by the clock of the monitor that reports the event. */
  readonly atUnixMs: number;
  /** The version of the group state that reports the event, or of the current group state; null before the first group state. */
  readonly version: Version | null;
  /** The master in the group state. */
  readonly master: ServerId | null;
}

/** What happened. `src/texts/event-names.ts` has the names that users see. */
export type EventData =
  | GroupStateEvent
  | HealthEvent
  | ServerEvent
  | MonitorEvent
  | ElectionEvent
  | FailoverEvent
  | VirtualAddressEvent;

/** What a new group state says. Every monitor that gets it reports the same; all other events come from one monitor. */
type GroupStateEvent =
  /** The master of the group state is another one, and takes writes. */
  | { readonly kind: 'masterChanged'; readonly former: ServerId; readonly master: ServerId }
  | { readonly kind: 'orderChanged'; readonly order: readonly ServerId[] }
  /** The time of a pause of automatic failovers is over. */
  | { readonly kind: 'pauseEnded' }
  | { readonly kind: 'memberAdded' | 'memberRemoved'; readonly server: ServerId }
  | { readonly kind: 'memberAdded' | 'memberRemoved'; readonly monitor: MonitorId };

type HealthEvent =
  /** The host of this monitor was removed. */
  | { readonly kind: 'hostRemoved'; readonly monitor: MonitorId; readonly removal: Removal }
  /** A problem of a watched group has begun, or is over. */
  | { readonly kind: 'problemDetected' | 'problemResolved'; readonly text: string };

type ServerEvent =
  /** This monitor finds the server down (sdown). */
  | { readonly kind: 'serverDown'; readonly server: ServerId; readonly evidence: Evidence }
  | { readonly kind: 'serverUp'; readonly server: ServerId }
  /** The quorum finds the master down (odown): `agreeing` monitors, of which `quorum` were needed. */
  | {
      readonly kind: 'masterDown';
      readonly server: ServerId;
      readonly agreeing: number;
      readonly quorum: number;
      /** Time since its last answer to this monitor, if there was one. */
      readonly silentMs?: number;
      /** Whether automatic failovers are paused. */
      readonly isPaused?: boolean;
      /** How long the master must stay down before it is replaced. */
      readonly confirmMs?: number;
    }
  | { readonly kind: 'masterUp'; readonly server: ServerId }
  /** The master has answered, but refused writes, for some time. */
  | { readonly kind: 'writesRefused'; readonly server: ServerId; readonly cause: WriteStopCause }
  | { readonly kind: 'writesResumed'; readonly server: ServerId }
  /** The master goes on without so many bytes of the remembered position; null if its history cannot be compared. */
  | { readonly kind: 'writesLost'; readonly server: ServerId; readonly bytes: number | null }
  /** The server has a new process. */
  | { readonly kind: 'serverRestarted'; readonly server: ServerId }
  /** The role of the server has changed. Now it agrees with the group state (`roleMatches`), or differs from it. */
  | { readonly kind: 'roleMatches' | 'roleMismatch'; readonly server: ServerId; readonly role: 'master' | 'replica' }
  /** A server that differed from the group state was told to follow: it was a master, or followed another server. */
  | { readonly kind: 'serverDemoted' | 'replicaCorrected'; readonly server: ServerId }
  /** The server refuses writes now, or takes them. */
  | { readonly kind: 'serverFenced' | 'serverUnfenced'; readonly server: ServerId }
  /** The writes that only this server has were kept, could not be kept, or were given up by an operator. */
  | {
      readonly kind: 'divergedWritesSaved' | 'divergedWritesNotSaved' | 'divergedWritesDiscarded';
      readonly server: ServerId;
      readonly text: string;
    };

type MonitorEvent =
  /** This monitor hears the other one, or has lost the link with it. */
  | { readonly kind: 'monitorConnected' | 'monitorDisconnected'; readonly monitor: MonitorId }
  /** This monitor cannot vote any more. */
  | { readonly kind: 'monitorMuted'; readonly monitor: MonitorId; readonly cause: MuteCause }
  /** This monitor cannot vote: its state is older than its promises, because `by` remembers a later epoch. */
  | {
      readonly kind: 'stateOutdated';
      readonly monitor: MonitorId;
      readonly by: MonitorId;
      readonly remembered: number;
      readonly promised: Epoch;
    }
  | { readonly kind: 'monitorUnmuted'; readonly monitor: MonitorId }
  /** The process of this monitor stood still (tilt). */
  | { readonly kind: 'monitorPaused'; readonly pauseMs: number }
  | { readonly kind: 'monitorResumed' }
  /** This monitor has a lease, or gave it back before its end. */
  | { readonly kind: 'leaseTaken' | 'leaseReleased' };

type ElectionEvent =
  | { readonly kind: 'epochPromised' | 'electionStarted' | 'leaderElected'; readonly epoch: Epoch }
  | { readonly kind: 'voteGranted'; readonly epoch: Epoch; readonly monitor: MonitorId }
  /** `refusals`: what the voters said; empty when too few of them answered. */
  | { readonly kind: 'electionLost'; readonly epoch: Epoch; readonly refusals: readonly RefusedVote[] }
  /** This monitor lost its majority, or promised a higher epoch, in this phase of a failover. */
  | { readonly kind: 'leadershipLost'; readonly epoch: Epoch; readonly phase: string }
  /** The monitor named an epoch that is too high to be true. */
  | { readonly kind: 'epochIgnored'; readonly epoch: Epoch; readonly monitor: MonitorId; readonly promised: Epoch }
  /** This monitor got a group state with another master from `monitor`. */
  | { readonly kind: 'groupStateReceived'; readonly monitor: MonitorId };

/** What a leader does; the kinds are in the order of a failover. */
type FailoverEvent =
  | { readonly kind: 'selectionStarted'; readonly epoch: Epoch }
  | {
      readonly kind:
        | 'successorSelected'
        /** Of the host of this lost master. */
        | 'powerFenceStarted'
        | 'powerFenceDone'
        | 'promotionStarted'
        | 'promotionPending'
        | 'serverPromoted'
        /** The other servers are about to be told to follow this one. */
        | 'reconfigurationStarted'
        /** This server was told to follow the master. */
        | 'replicaReconfigured'
        | 'replicaConnected';
      readonly server: ServerId;
    }
  | { readonly kind: 'failoverEnded'; readonly epoch: Epoch; readonly failover: FailoverSummary }
  /** No server can be promoted. */
  | { readonly kind: 'noSuccessor' }
  /** This server could not be promoted, and there is no other one to try. */
  | { readonly kind: 'promotionFailed'; readonly server: ServerId }
  | PowerFenceFailed
  /** The master answers, but gives its role away: it refuses writes, or its local monitor is overloaded. */
  | { readonly kind: 'autoSwitchoverStarted'; readonly server: ServerId; readonly cause: WriteRefusal | 'monitor-late' }
  /** A switchover to this server was undone. */
  | { readonly kind: 'switchoverRolledBack'; readonly server: ServerId; readonly setback: Setback }
  /**
   * After a switchover was undone, the old master did not get its role back in time, so another leader must be
   * elected.
   */
  | { readonly kind: 'rollbackFailed'; readonly epoch: Epoch; readonly former: ServerId };

/** The virtual addresses on the host of this monitor. `text` comes from the program that moves them. */
type VirtualAddressEvent =
  | { readonly kind: 'addressAcquired' | 'addressReleased' | 'addressWarningCleared' }
  | {
      readonly kind: 'addressError' | 'addressWarning' | 'addressConflict' | 'addressRepaired';
      readonly text: string;
    };

/** The removal of a host from a group. */
export interface Removal extends Former {
  readonly group: string;
}

/** What led to a failover or a switchover, how it ended, and where the time went. */
export interface FailoverSummary {
  readonly cause: 'master-down' | 'switchover' | 'auto-switchover' | 'resumed';
  readonly outcome: 'done' | 'no-good-replica' | 'not-elected' | 'went-back' | 'deposed';
  readonly phases: readonly { readonly phase: string; readonly durationMs: number }[];
}
