// The static description of an engine: its configuration keys, its capabilities, and how to instantiate it for a group.
// `src/engines/engines.ts` lists all engines.

import type * as z from 'zod/mini';
import type { Resolving } from '../../platform/endpoint/resolver.js';
import type { FileSystem } from '../../platform/files/file-system.js';
import type { Log } from '../../platform/log.js';
import type { Timers } from '../../platform/timers.js';
import type { AuditPace } from './audit-pace.js';
import type { Engine, WatchedEngine } from './engine.js';
import type { BackupTool, BackupToolOptions, Job } from './jobs.js';
import type { EngineSetup } from './setup.js';
import type { MonitorId, ServerId } from '../../../sentinel/index.js';

export type EngineKind = LedKind | WatchedKind;

interface AnyKind<Name extends string, Keys extends EngineKeys> {
  /** The value of `engine:` in quorate.yaml. */
  readonly name: Name;
  readonly defaultPort: number;
  /** Group keys that are specific to this engine. */
  readonly keys: Keys;
  /** Keys that are required unless the group is only watched. */
  readonly neededKeys?: readonly string[];
  /**
   * The keys that belong to the cluster configuration, such as `http.path`. All others stay in each host's file. Never
   * list a path, a command or a secret.
   */
  readonly sharedKeys?: readonly string[];
  /** Non-secret string keys that must match on all hosts. Numbers and booleans are always compared. */
  readonly sharedTexts?: readonly string[];
  /** What a client sends before it awaits one message and starts the TLS handshake. Absent: TLS begins at once. */
  readonly tlsRequest?: readonly number[];
}

/** Servers that elect their own master, or have none. Quorate only watches them. */
export interface WatchedKind<Name extends string = string, Keys extends EngineKeys = EngineKeys>
  extends AnyKind<Name, Keys> {
  readonly elects: 'servers';
  /** Whether all servers serve concurrently, without a master. */
  readonly isActiveActive: boolean;
  /** The minimum number of working servers in a group of the given size. */
  minWorking(values: ValuesOf<Keys>, servers: number): number;
  /** For a cluster whose quorum is a majority of its current members, some of which may only vote. */
  dynamicQuorum?(values: ValuesOf<Keys>, servers: readonly ServerId[]): { readonly arbitrators: readonly ServerId[] };
  otherPorts?(values: ValuesOf<Keys>): OtherPorts;
  /** Creates the engine for one group. Throws `E_CONFIG` if a certificate or key cannot be read. */
  open(settings: EngineSettings<Keys>, caller: Caller): WatchedEngine;
}

/** The TCP ports that a cluster needs besides those in `servers`. */
export interface OtherPorts {
  /** Every running server accepts the others on these, so `ts check cluster` tests them. */
  readonly tested: readonly number[];
  readonly untested: readonly number[];
}

/** Servers whose master is elected by the monitors. */
export interface LedKind<Name extends string = string, Keys extends EngineKeys = EngineKeys>
  extends AnyKind<Name, Keys> {
  readonly elects: 'monitors';
  /** `own-host`: only a server's local monitor can act on it. `anywhere`: others can, except to promote or unfence it. */
  readonly actsFrom: 'anywhere' | 'own-host';
  /** Whether servers hold replicated data that can be lost, rather than just a role. */
  readonly hasData: boolean;
  /** The servers keep working without a lease, and nothing may block or stop them. Only the virtual addresses move. */
  readonly guardsOnlyAddress?: true;
  /** Whether writes during a `hold` wait for `resume` or fail immediately. */
  readonly heldWrites: 'wait' | 'fail';
  /** The longest that a fence takes, if nothing else stops the server at the end of its lease. */
  fenceMs?(values: ValuesOf<Keys>): number;
  /** How many replicas must have a write before it is acknowledged. Absent: replication is asynchronous. */
  acknowledgements?(values: ValuesOf<Keys>): number;
  /** Whether a master that has too few replicas stops waiting for acknowledgements. */
  continuesAlone?(values: ValuesOf<Keys>): boolean;
  /** A shared server setting under which acknowledged writes can vanish unnoticed, such as `fsync is off`; else null. */
  unsafeSetting?(values: ValuesOf<Keys>): string | null;
  /** What a change of the engine's own shared keys would weaken or discard, one sentence each. */
  losses?(before: ValuesOf<Keys>, after: ValuesOf<Keys>): readonly string[];
  /** The servers whose acknowledgements do not count. */
  neverSynchronous?(values: ValuesOf<Keys>): readonly string[];
  /** Any responding server may become the first master. Otherwise the operator chooses among several. */
  readonly picksFirstMaster?: true;
  /** Replicas request a full sync on their own. The engine must then apply the `FullSyncRule` of each probe. */
  readonly resyncsByItself?: true;
  /** A running server cannot be made to listen on another address. */
  readonly listensAfterRestart?: true;
  /** Each unfence carries a fencing token. */
  readonly hasTokens?: true;
  /** The default `action_timeout`, for engines whose actions can take longer than a second. */
  readonly actionTimeoutMs?: number;
  /** How many times more often the local server is probed than the others. Set where probes are expensive. */
  readonly localProbeFactor?: number;
  /** The jobs that its servers run. Those about backups can be left to `backupTool` instead. */
  jobs?(values: ValuesOf<Keys>): readonly Job['kind'][];
  /** Whether its `backup` job can run beside a replica. */
  backsUpReplicas?(values: ValuesOf<Keys>): boolean;
  /** For an engine whose backups are files. Called in `quorate-backup`, not in the monitor. */
  backupTool?(this: void, settings: EngineSettings<Keys>, options: BackupToolOptions): Promise<BackupTool>;
  /** For `ts setup` and `ts join`. Absent if the operator prepares the servers. */
  setup?(this: void): Promise<EngineSetup>;
  /** What `release` changes, as sentences for its preview. Present exactly if the engine's servers have `release`. */
  releaseEffects?(values: ValuesOf<Keys>): readonly string[];
  /** Uses a marker to verify that writes reach each replica, and that replicas refuse direct writes. */
  verify?(this: void, settings: EngineSettings<Keys>, request: VerifyRequest): Promise<readonly VerifyStep[]>;
  /** Creates the engine for one group. Throws `E_CONFIG` if a certificate or key cannot be read. */
  open(settings: EngineSettings<Keys>, caller: Caller): Engine<EngineSettings<Keys>>;
}

/**
 * Schemas by key. Each must be optional or have a default, because groups of other engines omit it. Keys are unique
 * across engines; an engine with many keys nests them in one mapping.
 */
export type EngineKeys = Readonly<Record<string, z.ZodMiniType>>;

export type ValuesOf<Keys extends EngineKeys> = { readonly [Key in keyof Keys]: z.output<Keys[Key]> };

/** The part of a group's configuration that its engine needs. */
export interface EngineSettings<Keys extends EngineKeys = EngineKeys> extends ServerAccess {
  /** Values of the engine-specific keys, opaque to everything else. */
  readonly engineKeys: ValuesOf<Keys>;
  /** The configured members and addresses, for engines that configure their servers. */
  readonly servers?: readonly ServerId[];
  readonly voters?: readonly MonitorId[];
  readonly virtualAddresses?: readonly { readonly address: string; readonly interfaceName: string }[];
  readonly addressMode?: 'quorate' | 'keepalived' | 'hooks';
  readonly addressHooks?: { readonly assign: boolean } | null;
  readonly readerAddresses?: readonly { readonly address: string }[];
  readonly downAfterMs?: number;
  readonly rejoin?: 'automatic' | 'manual';
  readonly lease?: { readonly lengthMs: number };
  /** The servers must never be reconfigured. Default: true. */
  readonly isWatched?: boolean;
  /** The group has `watchdog: false`. */
  readonly isWatchdogOff?: boolean;
}

export interface ServerAccess {
  /** Null if the servers require no password. */
  readonly auth: Auth | null;
  /** Null if the servers do not use TLS. */
  readonly tls: Tls | null;
}

export interface Auth {
  /** Null: the default user. */
  readonly user: string | null;
  /** Each access may read files again: take the value at each login, and do not copy this object. */
  readonly password: string | null;
  /** If it can be rotated: `password`, and during a rotation the other one. Read again like `password`. */
  readonly passwords?: readonly string[];
  /** The absolute path of `password_file`. */
  readonly file?: string;
}

/** PEM strings. `cert` and `key` are either both set or both null. */
export interface Tls {
  readonly ca: string | null;
  readonly cert: string | null;
  readonly key: string | null;
  readonly isVerified: boolean;
  /**
   * With `tls.managed`, the absolute path of `ca_file`, which root replaces when the authority is rotated. Each access to
   * `ca` then reads that file: take the value at each connection, and do not copy this object.
   */
  readonly managedCaFile?: string;
}

export interface VerifyRequest extends Resolving {
  readonly master: ServerId;
  readonly replicas: readonly ServerId[];
  readonly timers: Timers;
}

export interface VerifyStep {
  readonly server: ServerId;
  /** The condition that was checked. */
  readonly claim: string;
  /** Why the check failed and how to fix it; null if it passed. */
  readonly problem: string | null;
}

/** The host of a monitor that leads the group. */
export interface Home {
  /** The address of the monitor and its local server. */
  readonly address: string;
  /** The monitor's own `data_dir`. */
  readonly directory: string;
  readonly fs: FileSystem;
  readonly group: string;
  readonly log: Log;
  /** For servers that only their local monitor can query. */
  readonly relay?: Relay;
  /** The identities reported by the members of all groups, as far as this monitor knows them. */
  readonly identities?: Map<ServerId, Identity>;
  /** Opens something once for all groups of this monitor. A name must always have the same type. */
  readonly shared?: <T>(name: string, open: () => T) => T;
}

/** Forwards queries about a server to its local monitor over the peer link. */
export interface Relay {
  /** Resolves with that monitor's response, or with null on timeout. */
  ask(server: ServerId, timeoutMs: number): Promise<unknown>;
  /** Sets the handler for queries from other monitors. */
  serve(answer: () => Promise<unknown>): void;
}

/** What a program reports about itself when it joins a group. */
export interface Identity {
  readonly group: string;
  readonly name?: string | undefined;
  readonly role?: string | undefined;
  readonly fingerprint?: Readonly<Record<string, string>> | undefined;
}

/** What the monitor provides for the engine. */
export interface Caller extends Resolving {
  /** Absent where the group is only watched. */
  readonly home?: Home;
  /** In a watched group: for what only a server's local monitor can find out. */
  readonly relay?: Relay | undefined;
  /** The monitor's address; absent if the caller is not a monitor. */
  readonly address?: string;
  /** The source address for connections. By default the kernel chooses. */
  readonly localAddress?: string | undefined;
  /** The connection name that the servers display. */
  readonly clientName: string;
  /** Shared by all groups. */
  readonly auditPace?: AuditPace;
  readonly timers: Timers;
}
