// Probe results: what engines report about a server, in engine-independent form.

import type { ServerId } from './ids.js';
import type { Position } from './position.js';

export type ProbeResult =
  | ServerReport
  /** The response to a ping: the process of the last report still responds. */
  | { readonly kind: 'alive' }
  /** The server responds only that it is still loading its data. */
  | { readonly kind: 'loading' }
  /** The host refused or reset the connection. */
  | { readonly kind: 'refused' }
  /** The probe timed out, or the host is unreachable. */
  | { readonly kind: 'silent' }
  /** The server responds but cannot be supervised. This is a configuration error, not a server failure. */
  | { readonly kind: 'faulty'; readonly fault: Fault; readonly detail: string };

/**
 * Why a server refuses writes although nobody fenced it. `cannot-save`: it cannot write to its own disk; `memory-full`:
 * it may use no more memory; `few-replicas`: fewer replicas are connected than it requires. A replica reports why it
 * would refuse writes as a master; `misconfigured` means that it would lose data or its replicas. `stalled`: it
 * has been unable to commit for too long, as when its disk hangs. Only in watched groups: `locked` against writes, as
 * for a backup; `no-connections`: it responds only on connections that it has already.
 */
export type WriteRefusal =
  | 'cannot-save'
  | 'memory-full'
  | 'few-replicas'
  | 'locked'
  | 'stalled'
  | 'no-connections'
  | 'misconfigured';

/** Why clients cannot write to a master that responds: its own refusal, or a fence (`fencing/write-stop.ts`). */
export type WriteStopCause = WriteRefusal | 'no-lease' | 'unfencing' | 'loading' | 'no-permission' | 'unfence-failed';

/** How many replicas are connected to a master, and how many it requires to accept writes. */
export interface Shortage {
  readonly linked: number;
  readonly needed: number;
  /** The replicas must acknowledge writes. If absent, they need only be connected. */
  readonly isSync?: true;
}

export type Fault =
  | 'wrong-password'
  | 'no-permission'
  | 'other-engine'
  | 'tls-error'
  | 'too-old'
  | 'no-agent'
  | 'not-ready'
  | 'other-cluster'
  | 'unhealthy'
  | 'paused'
  | 'maintenance'
  | 'bad-script'
  /** An intermediary is down, or the monitor cannot open a connection, so the server's health is unknown. */
  | 'no-route';

/** What the host shows of a local server that does not respond. */
export interface ProcessReport {
  readonly activity: Exclude<Activity, 'suspended' | 'killed'>;
  /** Whether the packet filter can keep all clients from it. False without one, and if it listens on a Unix socket. */
  readonly isBlockable: boolean;
  /** Whether its acknowledged writes are on disk, so that they survive a kill. */
  readonly isDurable: boolean;
  /** A signal has stopped it. */
  readonly isStopped?: true;
}

/** Why a server on a running host does not respond. `suspended` and `killed` are the work of its local monitor. */
export type Activity = 'saving' | 'shutting-down' | 'loading' | 'slow-command' | 'unknown' | 'suspended' | 'killed';

/** A problem with a responsive server or its cluster, described by the engine. */
export interface Concern {
  /** A word or two for the status of the server; null if the status stays as it is. */
  readonly word: string | null;
  /** What is wrong, and what to do; null if the word is enough. It must not change while the problem lasts. */
  readonly text: string | null;
  /** A new client cannot write. That starts no failover: another server would often have the same problem. */
  readonly stopsWrites?: true | undefined;
  /** It affects neither clients nor failover, so the server and its group stay healthy. */
  readonly isNotice?: true | undefined;
}

/** Per server. */
export const MAX_CONCERNS = 16;

/** What only a server's local monitor knows about the safeguards on its host. For display only. */
export interface Safeguards {
  /** What would stop a master if its monitor died now. Absent: nothing. */
  readonly watchdog?: 'filter' | 'guard' | undefined;
  /** Whether its next process starts closed, also after a reboot. */
  readonly startsClosed?: boolean | undefined;
  /** Its next process does not start closed, but its own configuration makes it refuse writes. */
  readonly startsFenced?: true | undefined;
  /** As in the report. */
  readonly waitsFor?: number | undefined;
  /** This host may be unable to power off another. */
  readonly hasPowerFenceFailed?: true | undefined;
}

/** What a healthy server says about itself. */
export interface ServerReport {
  readonly kind: 'answered';
  readonly role: 'master' | 'replica';
  /** Identity of the process: changes when the server is restarted. */
  readonly instance: string;
  /** Added by its local monitor. `failing`: a watchdog of the server does not work. `lost`: none has for some time. */
  readonly watchdog?: 'failing' | 'lost';
  /** Added by its local monitor. */
  readonly safeguards?: Safeguards;
  /** Its position in the lineage of writes; null if the engine cannot report it. */
  readonly position: Position | null;
  /** Whether it refuses writes because it was fenced; null if that cannot be told from outside. */
  readonly isFenced: boolean | null;
  /** It is a master that only its local monitor has been able to reach since it started. An unfence opens it. */
  readonly isClosed?: true;
  /** Why the server refuses writes; null if its own state allows them. */
  readonly refusal: WriteRefusal | null;
  /** The count of a master that has too few replicas; null if it has enough, or the engine cannot report it. */
  readonly shortage: Shortage | null;
  /** Present if, as a master, it would refuse writes once it uses more than `limitBytes`. */
  readonly memory?: { readonly usedBytes: number; readonly limitBytes: number };
  /** Whether it holds any data; null if the engine cannot report it. */
  readonly hasData: boolean | null;
  /** It starts from a log of all its writes, so a crash of its process loses none, whatever its position says. */
  readonly hasLog?: true;
  /** 0 = never to be promoted; otherwise the lower is preferred. */
  readonly priority: number;
  /** A replica that clients are not to be told about. */
  readonly isUnannounced?: true;
  /** A replica's view of its master; null on a master. */
  readonly upstream: Upstream | null;
  /** The replicas that a master reports; empty on a replica. */
  readonly replicas: readonly ServerId[];
  /** Those of them that count for its write limits. Absent: none, or the engine counts only members. */
  readonly countedReplicas?: readonly ServerId[];
  /** The server knows that no monitor has ever unfenced it. */
  readonly isNeverUnfenced?: true;
  /** A master whose current lineage began when somebody restored a backup on it. */
  readonly isRestored?: true;
  /** Its commits always wait for replicas. */
  readonly isSyncAssured?: true;
  /** Its lineage's number, if the engine has one. A promotion must use a higher number than any before. */
  readonly timeline?: number;
  /** It was detached from the master that this epoch's failover replaces, so it counts as a witness. */
  readonly detachedInEpoch?: number;
  /** The replicas whose acknowledgement a synchronous master may count. Absent on all other servers. */
  readonly acknowledgers?: readonly ServerId[];
  /** How many replicas a master's commits wait for now. Absent: none. */
  readonly waitsFor?: number;
  /** It has received much more than it has applied. As a master it would accept no write until it has caught up. */
  readonly hasBacklog?: true;
  /**
   * The engine has verified that promotion would fail for lack of a command, privilege or file. A concern has the
   * details.
   */
  readonly isUnpromotable?: true;
  /** Engine-specific facts, for display only. */
  readonly details?: Details;
  /** For display only. */
  readonly concerns?: readonly Concern[];
}

/** Facts of a server by name, such as `timeline`. */
export type Details = Readonly<Record<string, string | number>>;

/** The link of a replica to the server that it follows. */
export interface Upstream {
  /** The server that it follows, by the name that the replica uses. */
  readonly master: ServerId;
  readonly isLinked: boolean;
  /** For how long the link has been down; 0 while it is up, null if it has never been up. */
  readonly downMs: number | null;
  /**
   * A failover has ended the link. It stays down until the replica is told to follow, also if the master is the same.
   */
  readonly isDetached?: true;
  /** Whether an initial sync is in progress. */
  readonly isSyncing: boolean;
  /** Its progress; absent if the engine cannot report it. */
  readonly copy?: CopyProgress;
}

/** `cloning`: all data is copied. `rewinding`: only what differs from the master. */
export interface CopyProgress {
  readonly method: 'cloning' | 'rewinding';
  readonly percent: number;
}

/** The report of a writable master or a connected replica. */
export function healthyReport(instance: string, follows: ServerId | null): ServerReport {
  return {
    kind: 'answered',
    role: follows === null ? 'master' : 'replica',
    instance,
    position: null,
    isFenced: null,
    refusal: null,
    shortage: null,
    hasData: null,
    priority: 100,
    upstream: follows === null ? null : { master: follows, isLinked: true, downMs: 0, isSyncing: false },
    replicas: [],
  };
}

/** Whether the server reports that it is a replica of `master`, with its link up. */
export function isLinkedTo(report: ServerReport | null, master: ServerId): boolean {
  return report?.upstream?.master === master && report.upstream.isLinked;
}
