// The interface through which the ports read and control a monitor.

import type {
  Change,
  Forecast,
  GroupSnapshot,
  MonitorId,
  Preview,
  PreviewedChange,
  ServerId,
} from '../../sentinel/index.js';
import type { Caution, MasterChange } from '../engines/contract/engine.js';
import type { FenceAttempt } from '../host/fence/method.js';
import type { LostAndFound } from '../host/lost-and-found/lost-and-found.js';
import type { VirtualAddressReport } from '../host/virtual-address/mover.js';
import type { AuditEntry } from '../net/client-limits/audit.js';
import { AppError } from '../platform/errors.js';
import type { Answer } from '../texts/refusals.js';
import type { Labels } from '../texts/status-text.js';
import type { ReportedEvent } from './event-id.js';
import type { EventDocument } from './event.js';
import type { HostDocument } from './host.js';
import type { ChannelDocument, ChannelTest } from './notifications.js';

/** What the ports of a monitor (RESP, HTTP, metrics) may read and request. The daemon implements it. */
export interface Supervisor {
  /** Where peers and clients reach this monitor: `host:resp_port`. */
  readonly monitor: MonitorId;
  /** The configured name, for people. */
  readonly name: string;
  /** 40 hex digits, kept for ever in the state file: the identity in the Sentinel protocol. */
  readonly runId: string;
  readonly version: string;
  readonly startedUnixMs: number;
  /** Names of the groups in the order of the configuration. */
  groupNames(): readonly string[];
  /** Undefined for an unknown group. The snapshot may be `maxAgeMs` old if the group has had no event since. */
  snapshot(group: string, maxAgeMs?: number): GroupSnapshot | undefined;
  settings(group: string): GroupSettings | undefined;
  /** What would happen in the group now; null where the servers elect their master themselves. */
  forecast(group: string): Forecast | null;
  /** What a request would do now; changes nothing. */
  preview(group: string, change: PreviewedChange): Preview;
  /** What replication would not bring to a new master. It asks the servers, and may take some seconds. */
  cautions(group: string, change: MasterChange): Promise<readonly Caution[]>;
  /** The identity of another monitor in the Sentinel protocol; null until it was heard. */
  runIdOf(monitor: MonitorId): string | null;
  /** Carries out an operator's request; ends within its own timeout, never rejects. */
  request(group: string, change: Change): Promise<Answer>;
  readonly host: HostControl;
  /** Calls back for every event of every group, in order. Returns a function that stops listening. */
  listen(listener: (group: string, event: ReportedEvent) => void): () => void;
  /** What happened to the group, as all its monitors report it, oldest first. */
  events(group: string): readonly EventDocument[];
  /** The state of each channel on which the events of the group are sent. */
  notifications(group: string): readonly ChannelDocument[];
  /** Sends a sample on each channel. */
  testNotifications(sample: EventDocument): Promise<readonly ChannelTest[]>;
  /** Adds an operator's request that has ended to the history of its group. */
  recordRequest(entry: AuditEntry): void;
  /** Calls back for every attempt to fence a server, with its result. Returns a function that stops listening. */
  listenToFenceAttempts(listener: (group: string, report: FenceAttempt) => void): () => void;
  /** For tests of failovers: the process ends with code 99 at these points; an empty list switches this off. */
  simulateFailure(points: readonly CrashPoint[]): void;
  /** The diverged writes on this monitor; null for an unknown group, and where none are kept. */
  lost(group: string): Pick<LostAndFound, 'list' | 'drop'> | null;
  /** Lets a server follow although this monitor could not keep its history; false when there is no such server. */
  discardDivergedWrites(group: string, server: ServerId): boolean;
  /** State of a group's virtual addresses on this host; undefined for a group that does not run. */
  addresses(group: string): Promise<readonly VirtualAddressReport[] | undefined>;
  /** Counts that only the shell knows. */
  statistics(group: string): GroupStatistics | undefined;
}

/** Prepares this host for a restart. No method rejects, except `mark` if the disk fails. */
export interface HostControl {
  /** What a restart would do to each group now. */
  check(): HostDocument;
  /** Tells all groups that this host is drained, or is not any more. Resolves when that is on disk. */
  mark(isDrained: boolean, claim: DrainClaim): Promise<void>;
  /** Moves what this host leads in the group to other hosts. */
  drain(group: string, claim: DrainClaim): Promise<Answer>;
  undrain(group: string, claim: DrainClaim): Promise<Answer>;
  /** Lets a cluster spread its leaders over its nodes. */
  rebalance(group: string): Promise<Answer>;
}

/** Who asks. While another owner has drained the host, a request without force rejects with AppError E_NOT_OWNER. */
export interface DrainClaim {
  readonly owner: string;
  readonly reason: string;
  readonly isForced: boolean;
}

export type CrashPoint = 'crash-after-election' | 'crash-after-promotion';

/** Configured numbers of a group that the Sentinel protocol shows. */
export interface GroupSettings {
  readonly engine: string;
  /** Null: a majority of the voters. */
  readonly quorum: number | null;
  readonly downAfterMs: number;
  readonly parallelSyncs: number;
  readonly labels?: Labels;
  readonly rejoin?: 'automatic' | 'manual';
}

/** What the shell counts of one group. */
export interface GroupStatistics {
  /** Duration of the latest probe of each server in ms, by `host:port`; null while none was answered. */
  readonly probeMs: ReadonlyMap<string, number | null>;
}

/** The snapshot of a group that a client names. Throws AppError E_UNKNOWN_GROUP, or E_NO_MASTER while the monitor starts. */
export function findSnapshot(supervisor: Supervisor, name: string): GroupSnapshot {
  if (supervisor.groupNames().includes(name)) return snapshotOf(supervisor, name);
  throw new AppError('E_UNKNOWN_GROUP', `there is no group "${name.slice(0, 256)}"`, {
    hint: `The groups are ${supervisor.groupNames().join(', ')}.`,
  });
}

/** A configured group has no snapshot only while the monitor starts. */
export function snapshotOf(supervisor: Supervisor, group: string): GroupSnapshot {
  const snapshot = supervisor.snapshot(group);
  if (snapshot !== undefined) return snapshot;
  throw new AppError('E_NO_MASTER', 'this monitor is still starting', {
    hint: 'Try again shortly, or use another monitor.',
  });
}
