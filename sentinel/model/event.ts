// The events that the core emits, as plain data. src/texts/events.ts defines what each one means and how it is shown.

import type { Former, Version } from './group-state.js';
import type { Epoch, MonitorId, ServerId } from './ids.js';
import type { Evidence } from './message.js';
import type { WriteRefusal, WriteStopCause } from './report.js';
import type { AbortCause, MuteCause, PowerFenceFailed, RefusedVote } from './request.js';

/** An event as emitted: its data, the time, and the group state in force. */
export type GroupEvent = EventData & {
  /** By the clock of the reporting monitor. */
  readonly atUnixMs: number;
  /** The group state that caused the event, or else the current one; null before the first. */
  readonly version: Version | null;
  readonly master: ServerId | null;
};

export type EventData =
  | { readonly kind: 'masterChanged'; readonly former: ServerId; readonly master: ServerId }
  | { readonly kind: 'orderChanged'; readonly order: readonly ServerId[] }
  | { readonly kind: 'memberAdded' | 'memberRemoved'; readonly server: ServerId }
  | { readonly kind: 'memberAdded' | 'memberRemoved'; readonly monitor: MonitorId }
  | { readonly kind: 'hostRemoved'; readonly monitor: MonitorId; readonly removal: Removal }
  | { readonly kind: 'problemDetected' | 'problemResolved' | 'backupFailed'; readonly text: string }
  | { readonly kind: 'restartAttempted'; readonly server: ServerId; readonly text: string }
  | { readonly kind: 'serverDown'; readonly server: ServerId; readonly evidence: Evidence }
  | {
      readonly kind: 'masterDown';
      readonly server: ServerId;
      readonly agreeing: number;
      readonly quorum: number;
      /** Time since its last reply to this monitor, if any. */
      readonly silentMs?: number;
      /** Whether automatic failovers are paused. */
      readonly isPaused?: boolean;
      /** How long the master must stay down before it is replaced. */
      readonly confirmMs?: number;
    }
  | { readonly kind: 'serverUp' | 'masterUp' | 'writesResumed' | 'serverRestarted'; readonly server: ServerId }
  | { readonly kind: 'writesRefused'; readonly server: ServerId; readonly cause: WriteStopCause }
  /** `bytes` is null if the lineages cannot be compared. */
  | { readonly kind: 'writesLost'; readonly server: ServerId; readonly bytes: number | null }
  | { readonly kind: 'roleMatches' | 'roleMismatch'; readonly server: ServerId; readonly role: 'master' | 'replica' }
  | { readonly kind: 'serverDemoted' | 'replicaCorrected'; readonly server: ServerId }
  | { readonly kind: 'serverFenced' | 'serverUnfenced' | 'serverSuspended' | 'serverKilled'; readonly server: ServerId }
  | {
      readonly kind: 'divergedWritesSaved' | 'divergedWritesNotSaved' | 'divergedWritesDiscarded';
      readonly server: ServerId;
      readonly text: string;
    }
  | { readonly kind: 'monitorConnected' | 'monitorDisconnected' | 'monitorUnmuted'; readonly monitor: MonitorId }
  | { readonly kind: 'monitorMuted'; readonly monitor: MonitorId; readonly cause: MuteCause }
  | {
      readonly kind: 'stateOutdated';
      readonly monitor: MonitorId;
      readonly by: MonitorId;
      readonly remembered: number;
      readonly promised: Epoch;
    }
  | { readonly kind: 'monitorPaused'; readonly pauseMs: number }
  | { readonly kind: 'epochPromised' | 'electionStarted' | 'leaderElected'; readonly epoch: Epoch }
  | { readonly kind: 'voteGranted'; readonly epoch: Epoch; readonly monitor: MonitorId }
  /** `refusals` is empty if too few voters replied. */
  | { readonly kind: 'electionLost'; readonly epoch: Epoch; readonly refusals: readonly RefusedVote[] }
  | { readonly kind: 'leadershipLost'; readonly epoch: Epoch; readonly phase: string }
  | { readonly kind: 'epochIgnored'; readonly epoch: Epoch; readonly monitor: MonitorId; readonly promised: Epoch }
  | { readonly kind: 'groupStateReceived'; readonly monitor: MonitorId }
  | { readonly kind: 'selectionStarted'; readonly epoch: Epoch }
  | {
      readonly kind:
        | 'successorSelected'
        | 'powerFenceStarted'
        | 'powerFenceDone'
        | 'promotionStarted'
        | 'promotionPending'
        | 'serverPromoted'
        | 'reconfigurationStarted'
        | 'replicaReconfigured'
        | 'replicaConnected';
      readonly server: ServerId;
    }
  | { readonly kind: 'failoverEnded'; readonly epoch: Epoch; readonly failover: FailoverSummary }
  | { readonly kind: 'promotionFailed'; readonly server: ServerId }
  | PowerFenceFailed
  | { readonly kind: 'autoSwitchoverStarted'; readonly server: ServerId; readonly cause: WriteRefusal | 'monitor-late' }
  | { readonly kind: 'switchoverRolledBack'; readonly server: ServerId; readonly abortCause: AbortCause }
  | { readonly kind: 'rollbackFailed'; readonly epoch: Epoch; readonly former: ServerId }
  | { readonly kind: 'pauseEnded' | 'monitorResumed' | 'leaseReleased' | 'noSuccessor' }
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
  readonly outcome: 'done' | 'no-good-replica' | 'not-elected' | 'rolled-back' | 'deposed';
  readonly phases: readonly { readonly phase: string; readonly durationMs: number }[];
}
