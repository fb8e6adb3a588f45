// The contract between the monitor and an engine. Engines make no decisions. Unless noted otherwise, their methods
// return every outcome as a value instead of throwing, and complete within the given timeout.

import type {
  ActionResult,
  Detachment,
  FullSyncRule,
  MonitorId,
  Position,
  ProbeResult,
  ProcessReport,
  ServerId,
} from '../../../sentinel/index.js';
import type { CopyRequest, CopyResult } from './diverged-writes.js';
import type { Guard, Refusal } from './guard.js';
import type { Job, JobControl, JobResult } from './jobs.js';
import type { MemberChange, MemberStep } from './members.js';

/** The subset of an engine that a watched group needs. */
export interface WatchedEngine {
  /** Connects lazily, on the first call to the returned server. */
  attach(server: ServerId): WatchedServer;
  /** Problems of the cluster as a whole, according to the latest probes. They are shown even if all servers are down. */
  readonly findings?: () => readonly string[];
  /** Absent if the cluster has no administrative commands. */
  readonly steering?: Steering;
}

/**
 * Operator-initiated changes to a watched cluster, made through its own commands. Each resolves with a sentence that
 * describes the outcome, or rejects with the reason for the failure.
 */
export interface Steering {
  /** What the cluster would lose if the server stopped now; null if nothing. */
  whyNeeded(server: ServerId): string | null;
  /** Whether the server leads something that `drain` would move. */
  leads(server: ServerId): boolean;
  drain(server: ServerId): Promise<string>;
  undrain(server: ServerId): Promise<string>;
  readonly stepDown?: () => Promise<string>;
  readonly setOrder?: (order: readonly ServerId[]) => Promise<string>;
  readonly rebalance?: () => Promise<string>;
  /** The steps that remain of the change. Changes nothing itself, and rejects if the change would be unsafe. */
  readonly planMembers?: (change: MemberChange) => Promise<readonly MemberStep[]>;
}

export interface WatchedServer {
  /**
   * Reads the server's role, position, priority and health. The result is `refused` only if the host actively refused
   * the connection.
   */
  probe(timeoutMs: number): Promise<ProbeResult>;
  /** Fires when the server closes the probe connection: the earliest sign that its process has exited. */
  onConnectionLost(listener: () => void): void;
  /** Whether the last probe found it responding, but neither serving nor making progress towards that. */
  isStuck?(): boolean;
  /** Finds problems in the server's configuration, for operators who are setting up a host. */
  advise?(timeoutMs: number): Promise<readonly Advice[]>;
  /** Whether the data survives a restart; null if that is unknown. Only for servers where this is optional. */
  isPersistent?(timeoutMs: number): Promise<boolean | null>;
  /** Closes all connections; calls in progress fail. */
  close(): Promise<void>;
}

/** The engine of a led group. */
export interface Engine<Settings = never> extends WatchedEngine {
  /** Connects lazily, on the first call to the returned server. */
  attach(server: ServerId): EngineServer;
  /** Sets how many healthy replicas a master needs, from its next unfence. Only for servers that enforce this. */
  requireReplicas?(minReplicas: number): void;
  /** For an engine whose local server has an agent outside the monitor, which enforces the lease. */
  readonly guard?: Guard | undefined;
  /** For an engine without such an agent: how `quorate-fence` makes the local server refuse writes. */
  readonly refusalOf?: (server: ServerId) => Refusal;
  /** Names a server that also accepts clients on a Unix socket or a second port, before the probe that found that ends. */
  readonly onOtherListener?: (listener: (server: ServerId) => void) => void;
  /** Applies changed shared settings. The credentials and the host's own keys never change in a running engine. */
  reconfigure?(settings: Settings): void;
  /** Called at startup, and whenever the group state or the settings change. */
  noteGroup?(group: GroupNote): void;
  /** Called after each step of the core, for servers that stop on their own when the lease expires. */
  noteLease?(lease: LeaseNote): void;
  /** Called once, for programs that leave a checkpoint for their successors. */
  useCheckpoint?(checkpoint: Checkpoint): void;
  /** What a change of master would leave behind, for its preview. Absent where replicas have everything. */
  cautions?(change: MasterChange): Promise<readonly Caution[]>;
  /** For engines that own a socket or file. `start` may throw an AppError. */
  start?(): Promise<void>;
  close?(): Promise<void>;
}

/** A short text in the group state. */
export interface Checkpoint {
  /** This monitor's copy, which may be old or unconfirmed. */
  read(): string | null;
  /** Resolves with null once a majority has stored it. Otherwise with the reason, and it may still take effect. */
  replace(expected: string | null, checkpoint: string): Promise<string | null>;
}

/** A proposed change of master. */
export interface MasterChange {
  /** Null if it is down, or if there is none. */
  readonly from: ServerId | null;
  readonly to: ServerId;
}

/** A warning about something that is not replicated to the new master. */
export interface Caution {
  readonly text: string;
  /** Whether data, a slot or a part of the archive may be lost. A planned switchover then needs a confirmation. */
  readonly isLoss: boolean;
}

/** This monitor's lease. */
export interface LeaseNote {
  /** Until when the local server may accept writes, on the monitor's clock; 0 without a lease. */
  readonly untilMs: number;
  /** The length that margins and intervals must be derived from. Default: the configured length. */
  readonly lengthMs?: number | undefined;
  /** The longest lease that this monitor may have held before it restarted. Default: the configured length. */
  readonly longestMs?: number;
  /** False until the group has its first master. */
  readonly hasGroupState: boolean;
  /** Whether this monitor may have unfenced the server before it restarted. Only for engines with fencing tokens. */
  readonly mayHaveUnfenced: boolean;
}

/** The members of a group, as this monitor knows them. */
export interface GroupNote {
  readonly servers: readonly ServerId[];
  readonly voters: readonly MonitorId[];
  /** A server that is being removed. A synchronous master must no longer count its acknowledgements. */
  readonly leaving?: ServerId | undefined;
  /** Null before the first group state, and during a change of master. */
  readonly master: ServerId | null;
  /** Set if the local server is a witness in a failover. Once detached, it reports `detachedInEpoch`. */
  readonly detachment?: Detachment | undefined;
  /** The next promotion must use a higher timeline than this. */
  readonly highestTimeline?: number | undefined;
  /** The settings in force. Default: those with which the engine was opened. */
  readonly policy?: ReplicationPolicy | undefined;
}

/** The settings that decide when a master accepts and acknowledges writes. */
export interface ReplicationPolicy {
  /** How many replicas a commit must wait for. */
  readonly acknowledgements: number;
  /** This monitor lacks the lease, so its group state may be old. A master then keeps the replicas that it waits for. */
  readonly mayBeStale: boolean;
  readonly leaseMs: number;
  /** `allow_kill: false`. */
  readonly isKillForbidden?: boolean | undefined;
}

/** One server of a led group, with its own connections. */
export interface EngineServer extends WatchedServer {
  readonly server: ServerId;
  /** Takes effect with the next report. Null lifts all restrictions. Only for engines with `resyncsByItself`. */
  limitFullSyncs?(rule: FullSyncRule | null): void;
  /**
   * A cheap liveness check. Returns `alive` if the process from the last report still responds; otherwise falls back to
   * a full probe.
   */
  ping(timeoutMs: number): Promise<ProbeResult>;
  /** Makes the server a master and verifies its role. A server that is already a master is only fenced or unfenced. */
  promote(options: PromoteOptions): Promise<ActionResult>;
  /** Makes the server refuse writes but not reads. Verified by its settings and, on a master, by a test write. */
  fence(options: FenceOptions): Promise<FenceResult>;
  /** Makes a fenced master serve no full sync until it is unfenced, and verifies that. Only with `resyncsByItself`. */
  withholdFullSyncs?(timeoutMs: number): Promise<ActionResult>;
  /** Aborts work that blocks a fence, provided nothing is lost. Returns whether it aborted any. */
  interrupt?(timeoutMs: number): Promise<boolean>;
  /** Whether the local server's files are known to make its next process refuse writes. */
  startsFenced?(): boolean;
  /** Stops replication on a removed server, which stays fenced. Absent if the master would not count it anyway. */
  leave?(timeoutMs: number): Promise<ActionResult>;
  /** Disconnects the server's clients, including blocked ones; replicas stay. */
  dismiss(timeoutMs: number): Promise<ActionResult>;
  /** Lets the server accept writes, and verifies the change. */
  unfence(options: UnfenceOptions): Promise<ActionResult>;
  /**
   * Lets a successor replicate from this replica, whose master is lost. It still accepts no writes. The result contains
   * its position. Absent if a replica cannot have replicas.
   */
  prepareSource?(timeoutMs: number): Promise<ActionResult>;
  /** Makes the server a replica of `master`. Idempotent. */
  follow(master: ServerId, options: FollowOptions): Promise<ActionResult>;
  /**
   * Copies diverged writes to this host before the server rejoins. Does not time out while data is arriving. Throws
   * errors from the output files. Absent if the engine saves such writes by other means.
   */
  copyDivergedWrites?(request: CopyRequest): Promise<CopyResult>;
  /** Pauses writes for at most `forMs` (see `heldWrites`). The result contains the final position. */
  hold(forMs: number, timeoutMs: number): Promise<ActionResult>;
  /** Resumes writes and responds to those that were waiting, then optionally disconnects the clients. */
  resume(options: ResumeOptions): Promise<ActionResult>;
  /** Takes one step of a rotation. Idempotent. `isForbidden` means that trying again would not help. */
  changePassword?(change: PasswordChange): Promise<ActionResult>;
  /**
   * Undoes Quorate's preparation for good, without a failed write: from now on the server restarts in its role, a master
   * accepts writes, and a replica continues to replicate and would accept them if promoted. Idempotent. Only for engines
   * with data, and only after the group has stopped.
   */
  release?(options: ReleaseOptions): Promise<ReleaseResult>;
  /** Runs one of its engine's `jobs` on the local server. Unlike the other methods, it rejects on failure. */
  runJob?(job: Job, control: JobControl): Promise<JobResult>;
  /** Reports the server's PID on each new connection. Only for servers that consist of one process. */
  onProcess?(listener: (processId: number) => void): void;
  /** Fires when the engine has made the running server listen anew. Its new sockets are closed until they are admitted. */
  onNewSockets?(listener: () => void): void;
  /** Why the watchdogs would not cover the local server; null if they would, or if it does not respond. Changes nothing. */
  findBypass?(timeoutMs: number): Promise<Advice | null>;
  /** Whether it has a Unix socket, a second port or a forwarded one; null if unknown. Only together with `onProcess`. */
  hasOtherListener?(): boolean | null;
  /** The local server's processes, if the engine controls them itself. */
  readonly process?: ServerProcess;
  /** Waits once more for a program to stop its work. Only for engines that control no process. */
  stop?(timeoutMs: number): Promise<ActionResult>;
  /** The server does work without clients, so blocking its port does not fence it. */
  readonly isUnblockable?: true;
}

/** The processes of a local server. They can be controlled while the server does not respond. */
export interface ServerProcess {
  /** What cannot be seen is `unknown` or null. `hasOtherListener`: a Unix socket or a second port. */
  inspect(
    timeoutMs: number,
  ): Promise<Omit<ProcessReport, 'isBlockable'> & { readonly hasOtherListener: boolean | null }>;
  /**
   * `suspend` and `wake` send SIGSTOP and SIGCONT. `kill` fails while the server saves its data. `isForbidden`: no signal
   * was sent.
   */
  signal(signal: 'suspend' | 'wake' | 'kill', timeoutMs: number): Promise<ActionResult>;
  /**
   * Shuts a suspended master down cleanly, and starts it as a replica. Fails, and leaves it suspended, if it could
   * acknowledge a write on the way. `isBlocked`: no TCP client can receive a reply. Absent if a server that continues
   * serves its clients first.
   */
  readonly demote?: (isBlocked: boolean, timeoutMs: number) => Promise<ActionResult>;
}

/** A problem that affects failover time or safety, and how to fix it. */
export interface Advice {
  readonly problem: string;
  readonly hint: string;
  /** Informational: Quorate will make this change itself. The hint may be empty. */
  readonly isPlanned?: true;
}

/** Every host completes a step before any begins the next. */
export interface PasswordChange {
  /**
   * `check`: change nothing, and refuse if a later step would fail; `next` is the password in use. `add`: accept `next`
   * too, if the server can have two. `prefer`: replicate with it. `verify`: confirm that it is accepted. `finish`: stop
   * accepting `previous`. Each change must survive a restart.
   */
  readonly step: 'check' | 'add' | 'prefer' | 'verify' | 'finish';
  readonly next: string;
  readonly previous: readonly string[];
  readonly timeoutMs: number;
}

export interface ReleaseOptions {
  /** Whether this is the group's last master. Any other master that is fenced stays so, and its release fails. */
  readonly mayUnfence: boolean;
  readonly timeoutMs: number;
}

/** `warning` is what the engine could not verify or persist, and what the operator should do about it. */
export type ReleaseResult =
  | { readonly isDone: true; readonly warning: string | null }
  | { readonly isDone: false; readonly reason: string };

/** The reason for a failed release without `mayUnfence`. */
export const STAYS_FENCED =
  'stays fenced, because it is not the last master of the group: see docs/guides/uninstall.md#a-server-stays-fenced';

export interface FollowOptions {
  readonly keepsClients: boolean;
  /** Diverged writes have been saved or abandoned. Without this, an engine that detects them must not destroy them. */
  readonly mayDiscard?: boolean;
  /** The server is catching up from a witness before its promotion, so nothing may delay its replay. */
  readonly isSuccessor?: true;
  readonly timeoutMs: number;
}

export interface ResumeOptions {
  readonly disconnectsClients: boolean;
  readonly timeoutMs: number;
}

export interface PromoteOptions {
  readonly timeoutMs: number;
  /** Restores the role of the master in the group state. Changes nothing if it never lost the role. */
  readonly isReturn?: boolean;
}

export interface FenceOptions {
  readonly timeoutMs: number;
  /** How long the engine may spend on saving settings that the fence overwrites. Absent: they are not saved. */
  readonly saveTimeoutMs?: number;
}

export type FenceResult =
  | {
      readonly isDone: true;
      readonly position: Position | null;
      /** Why the fence could not be fully verified; null if it was. */
      readonly warning: string | null;
    }
  /** `gone`: nothing is listening. `silent`: timed out, and may be hung. `answers`: responds but cannot be fenced. */
  | { readonly isDone: false; readonly reason: string; readonly server: 'gone' | 'silent' | 'answers' };

export interface UnfenceOptions {
  /** The fencing token for a server that is still fenced, if the engine uses tokens. */
  readonly token?: number | undefined;
  readonly timeoutMs: number;
  /** Checked immediately before unfencing; false cancels it. */
  readonly isWanted?: () => boolean;
  /** The master requires this many replicas fewer than `requireReplicas` has set. Default: 0. */
  readonly waivedReplicas?: number;
}
