import type { ServerId } from './ids.js';

/** The answer to a probe of a server. */
export type ProbeResult =
  | ServerReport
  /** The answer to a pulse: the process of the last report still answers. */
  | { readonly kind: 'alive' }
  /** The server answers only that it is still loading its data. */
  | { readonly kind: 'loading' }
  /** Nobody listens at the address (the connection was refused or reset by the host). */
  | { readonly kind: 'refused' }
  /** No answer within the shell's limit, or no way to the host. */
  | { readonly kind: 'silent' }
  /** The server answers but cannot be supervised: a mistake of configuration, not a failure of the server. */
  | { readonly kind: 'faulty'; readonly fault: Fault; readonly detail: string };

/**
 * Why a server refuses writes although nobody fenced it. `cannot-save`: it cannot write to its own disk; `memory-full`:
 * it may use no more memory; `few-replicas`: fewer replicas are connected than it requires. A replica reports why it
 * would refuse writes as a master; `misconfigured` means that it would lose data or its replicas. Only in watched groups: `locked` against writes, as for a backup; `stalled`: it has
 * committed nothing for too long; `no-connections`: it answers only on connections that it has already.
 */
export type WriteRefusal =
  | 'cannot-save'
  | 'memory-full'
  | 'few-replicas'
  | 'locked'
  | 'stalled'
  | 'no-connections'
  | 'misconfigured';

/** Why clients cannot write to a master that answers: its own refusal, or a fence (`fencing/write-stop.ts`). */
export type WriteStopCause = WriteRefusal | 'no-lease' | 'loading' | 'fenced' | 'no-permission' | 'unfence-failed';

/** How many replicas a master finds connected, and how many it asks for before it takes writes. */
export interface Shortage {
  readonly linked: number;
  readonly needed: number;
  /** The replicas are needed to acknowledge writes. Absent: they only have to be there. */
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
  /** What lies between the monitors and the server is down, so nobody knows how the server is. */
  | 'no-route';

/** Something that is wrong with a server that answers, or with its cluster. The engine writes the words. */
export interface Concern {
  /** A word or two for the status of the server; null if the status stays as it is. */
  readonly word: string | null;
  /** What is wrong, and what to do; null if the word is enough. It must not change while the problem lasts. */
  readonly text: string | null;
  /** A new client cannot write. That starts no failover: another server would often have the same problem. */
  readonly stopsWrites?: true | undefined;
}

/** The most concerns of one server. */
export const MAX_CONCERNS = 16;

/** What a healthy server says about itself. */
export interface ServerReport {
  readonly kind: 'answered';
  readonly role: 'master' | 'replica';
  /** Identity of the process: changes when the server is restarted. */
  readonly instance: string;
  /** Its position in the lineage of writes; null where the engine cannot say. */
  readonly position: Position | null;
  /** Whether it refuses writes because it was fenced; null where that cannot be told from outside. */
  readonly isFenced: boolean | null;
  /** Why the server refuses writes; null when its own state allows them. */
  readonly refusal: WriteRefusal | null;
  /** The count of a master that has too few replicas; null when it has enough, or the engine cannot say. */
  readonly shortage: Shortage | null;
  /** Whether it holds any data; null where the engine cannot say. */
  readonly hasData: boolean | null;
  /** 0 = never to be promoted; otherwise the lower is preferred. */
  readonly priority: number;
  /** A replica's view of its master; null on a master. */
  readonly upstream: Upstream | null;
  /** The replicas that a master reports; empty on a replica. */
  readonly replicas: readonly ServerId[];
  /** Those of them that count for its write limits. Absent: none, or the engine counts only members. */
  readonly countedReplicas?: readonly ServerId[];
  /** The server knows that no monitor has ever opened it. So no other server can have replaced it. */
  readonly isNeverOpened?: true;
  /** Its commits wait for replicas, and will never go on without them. */
  readonly isSyncAssured?: true;
  /** The number of its history, where the engine numbers them. A promotion must take a higher one than all before. */
  readonly timeline?: number;
  /** It acknowledges nothing to the master that the failover of this epoch replaces. So its position counts as a witness's. */
  readonly detachedInEpoch?: number;
  /** The replicas whose acknowledgement a synchronous master may count. Absent on all other servers. */
  readonly acknowledgers?: readonly ServerId[];
  /** It has received much more than it has applied. As a master it would take no write until it has caught up. */
  readonly hasBacklog?: true;
  /** The engine has verified that a promotion would fail: a command, right or file is missing. A concern says which. */
  readonly isUnpromotable?: true;
  /** More facts, by the names that the engine gives them. They are only shown. */
  readonly details?: Details;
  /** They are only shown, too. */
  readonly concerns?: readonly Concern[];
}

/** Facts of a server by name, such as `timeline`. */
export type Details = Readonly<Record<string, string | number>>;

/** The link of a replica to the server that it follows. */
export interface Upstream {
  /** The server that it follows, by the name that the replica uses. */
  readonly master: ServerId;
  readonly isLinked: boolean;
  /** For how long the link has been down, in ms; 0 while it is up, null when it has never been up. */
  readonly downMs: number | null;
  /** A failover has ended the link. It stays down until the replica is told to follow, also if the master is the same. */
  readonly isDetached?: true;
  /** Whether a first copy of the data is on its way at this moment. */
  readonly isSyncing: boolean;
  /** How far that copy is; absent where the engine cannot say. */
  readonly copy?: CopyProgress;
}

/** `cloning`: all data are copied. `rewinding`: only those that differ from the master's. */
export interface CopyProgress {
  readonly way: 'cloning' | 'rewinding';
  readonly percent: number;
}

/**
 * A place in a lineage of writes. Every promotion begins a new lineage, which branches off from the one before. Two
 * positions can be compared if one lineage is an ancestor of both, or the same for both.
 */
export interface Position {
  /** Identity of the lineage (Redis: the replication id). */
  readonly lineage: string;
  /** Number of bytes in the replication stream up to this place. A new lineage goes on counting where it began. */
  readonly offset: number;
  /** The histories from which this one descends, nearest first; at most `MAX_ANCESTORS`. */
  readonly ancestors: readonly Ancestor[];
}

/** An older lineage, and where the next younger one branched off from it. */
export interface Ancestor {
  readonly lineage: string;
  readonly forkOffset: number;
}

/**
 * Each promotion, and each restart of a master, adds an ancestor. Few servers are away for so long that this is not
 * enough.
 */
export const MAX_ANCESTORS = 16;

/** What a server reports that takes writes, or is linked to the master that it follows. */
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
