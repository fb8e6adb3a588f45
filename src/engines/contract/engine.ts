import type { ActionResult, Detachment, MonitorId, Position, ProbeResult, ServerId } from '../../../sentinel/index.js';
import type { CopyRequest, CopyResult } from './diverged-writes.js';

/** What a group that is only watched needs of its engine. The rules for the methods are those of `Engine`. */
export interface WatchedEngine {
  /** Prepares to talk to a server; opens no connection before the first call. */
  attach(server: ServerId): WatchedServer;
  /** Absent where the cluster has no means for that. */
  readonly steering?: Steering;
}

/**
 * What a cluster that leads itself can be asked for, by its own commands. Only an operator begins these. Each resolves
 * with a sentence that says what was done, and rejects with the reason why not.
 */
export interface Steering {
  /** What the cluster would lose if the server were stopped now; null for nothing. */
  whyNeeded(server: ServerId): string | null;
  /** Whether the server leads something that `drain` would move. */
  leads(server: ServerId): boolean;
  drain(server: ServerId): Promise<string>;
  undrain(server: ServerId): Promise<string>;
  readonly stepDown?: () => Promise<string>;
  readonly setOrder?: (order: readonly ServerId[]) => Promise<string>;
  readonly rebalance?: () => Promise<string>;
}

/** One server of a group that elects its master itself. */
export interface WatchedServer {
  /**
   * Asks the server for its role, position and priority, and why it is not well, within `timeoutMs`. `refused` only when
   * the host itself said that nothing listens there.
   */
  probe(timeoutMs: number): Promise<ProbeResult>;
  /**
   * Calls back when the connection that the probes use is closed by the other side: the earliest sign that a process
   * has ended.
   */
  onConnectionLost(listener: () => void): void;
  /** Problems in the setup of the server, for people who prepare a host. Absent where an engine has no such checks. */
  advise?(timeoutMs: number): Promise<readonly Advice[]>;
  /** Ends all connections; calls under way end with a failure. */
  close(): Promise<void>;
}

/**
 * What Quorate can do with one kind of server. An engine makes no decisions, and its methods do not throw: every
 * outcome is a value. Every method ends within its limit, except where it says otherwise.
 */
export interface Engine extends WatchedEngine {
  /** Prepares to talk to a server; opens no connection before the first call. */
  attach(server: ServerId): EngineServer;
  /** Sets how many healthy replicas a master needs from its next unfence on. Only for servers that enforce this themselves. */
  requireReplicas?(minReplicas: number): void;
  /** Called at the start, and whenever the table changes. Absent where the servers need not know their group. */
  noteGroup?(group: GroupNote): void;
  /** Called after each step of the core. For servers that stop by themselves when it ends. */
  noteLease?(lease: LeaseNote): void;
  /** What a change of master would leave behind, for its preview. Absent where replicas have everything. */
  cautions?(change: MasterChange): Promise<readonly Caution[]>;
  /** For an engine that has a socket or a file of its own. `start` throws an AppError. */
  start?(): Promise<void>;
  close?(): Promise<void>;
}

/** A change of master that an operator considers. */
export interface MasterChange {
  /** Null if it is down, or if there is none. */
  readonly from: ServerId | null;
  readonly to: ServerId;
}

/** One sentence on what replication does not bring to a new master. */
export interface Caution {
  readonly text: string;
  /** Whether acknowledged writes may be lost by it. */
  readonly isLoss: boolean;
}

/** The lease of this monitor. */
export interface LeaseNote {
  /** Until when the server on this host may take writes, by the monitor's clock; 0 without a lease. */
  readonly untilMs: number;
  /** False until the group has its first master. */
  readonly hasGroupState: boolean;
  /** Whether an earlier run of this monitor may have opened the server. Only for engines with fencing tokens. */
  readonly mayHaveOpened: boolean;
}

/** The members of a group, as this monitor knows them. */
export interface GroupNote {
  readonly servers: readonly ServerId[];
  readonly voters: readonly MonitorId[];
  /** A server that is being removed. A synchronous master must not count its acknowledgements any more. */
  readonly leaving?: ServerId | undefined;
  /** Null before the first table, and while the master is being changed. */
  readonly master: ServerId | null;
  /** The server on this host is a witness of a failover. Its reports have `detachedInEpoch` when it has obeyed. */
  readonly detachment?: Detachment | undefined;
  /** The next promotion must take a higher timeline than this. */
  readonly highestTimeline?: number | undefined;
}

/** One server of a group, seen through connections of its own. */
export interface EngineServer extends WatchedServer {
  readonly server: ServerId;
  /**
   * Checks only whether the server still answers. `alive`: it is the same process as in the last report. In all other
   * cases this is a full probe.
   */
  pulse(timeoutMs: number): Promise<ProbeResult>;
  /** Makes the server a master, and confirms it by its role. If it is one already, it is only fenced or unfenced. */
  promote(options: PromoteOptions): Promise<ActionResult>;
  /** Makes the server refuse writes, and proves it by its settings and, on a master, by a trial write. Reads go on. */
  fence(options: FenceOptions): Promise<FenceResult>;
  /** Ends work that keeps the server from being fenced, if that loses nothing. True if it has ended some. */
  interrupt?(timeoutMs: number): Promise<boolean>;
  /** Makes a removed server stop following the master; it stays fenced. Absent where the master would not count it. */
  leave?(timeoutMs: number): Promise<ActionResult>;
  /** Disconnects the server's clients, including blocked ones; replicas stay. */
  dismiss(timeoutMs: number): Promise<ActionResult>;
  /** Lets the server take writes, and confirms it. */
  unfence(options: UnfenceOptions): Promise<ActionResult>;
  /** Makes it a replica of `master`; done at once when it is one already. */
  follow(master: ServerId, options: FollowOptions): Promise<ActionResult>;
  /**
   * Copies the server's data to this host, before the server follows a master that does not have all of them. No time
   * limit while bytes arrive. Throws errors of the request's files. Absent where the engine itself keeps such data.
   */
  copyDivergedWrites?(request: CopyRequest): Promise<CopyResult>;
  /**
   * Stops writes for at most `forMs`: they wait or fail, as the engine's kind says. The result has the position after
   * which no write comes.
   */
  hold(forMs: number, timeoutMs: number): Promise<ActionResult>;
  /** Lets writes go on, and answers those that wait; then, if asked, disconnects the clients. */
  resume(options: ResumeOptions): Promise<ActionResult>;
  /** Calls back with the server's PID on its own host, each time that a connection is made. Only for engines without `stop`. */
  onProcess?(listener: (processId: number) => void): void;
  /** Kills all processes of the server. Absent where it has only one: then its PID is enough. */
  stop?(timeoutMs: number): Promise<ActionResult>;
  /** It works without clients, too, so a blocked port is no fence. */
  readonly isUnblockable?: true;
}

/** A problem that costs time or safety, and its solution: the line to copy, where there is one. */
export interface Advice {
  readonly problem: string;
  readonly hint: string;
  /** Nothing is wrong: Quorate will make this change itself. The hint may be empty. */
  readonly isPlanned?: true;
}

export interface FollowOptions {
  readonly keepsClients: boolean;
  /** The writes that only this server has are kept, or given up. An engine that can tell destroys none without this. */
  readonly mayDiscard?: boolean;
  /** It is about to be promoted, and fetches the writes of a witness first: nothing may hold up its replay. */
  readonly isSuccessor?: true;
  readonly timeoutMs: number;
}

export interface ResumeOptions {
  readonly dismissesClients: boolean;
  readonly timeoutMs: number;
}

export interface PromoteOptions {
  readonly timeoutMs: number;
  /** False: the server is fenced in the same instant, and takes no write until it is unfenced. */
  readonly opens: boolean;
  /** The master of the table gets its role back. If it has never lost the role, nothing is changed. Default: false. */
  readonly isReturn?: boolean;
}

export interface FenceOptions {
  readonly timeoutMs: number;
  /** How long the engine may spend on saving settings that the fence overwrites. Absent: they are not saved. */
  readonly saveTimeoutMs?: number;
}

/** The result of an attempt to fence. */
export type FenceResult =
  | {
      readonly isDone: true;
      readonly position: Position | null;
      /** What the proof lacks, in words; null when it is complete. */
      readonly doubt: string | null;
    }
  /** `gone`: no process listens. `silent`: no answer in time, it may hang. `answers`: it does, but cannot be fenced. */
  | { readonly isDone: false; readonly reason: string; readonly server: 'gone' | 'silent' | 'answers' };

export interface UnfenceOptions {
  /** The fencing token for a server that is not open yet, where the engine's kind has them. */
  readonly token?: number | undefined;
  readonly timeoutMs: number;
  /** Called right before the server is opened: whether that is still wanted. */
  readonly isWanted?: () => boolean;
}
