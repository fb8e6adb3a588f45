import type * as z from 'zod/mini';
import type { Log } from '../../platform/log.js';
import type { Timers } from '../../platform/timers.js';
import type { Engine, WatchedEngine } from './engine.js';
import type { MonitorId, ServerId } from '../../../sentinel/index.js';

/** One kind of server that a group may have, such as Redis. `src/engines/engines.ts` lists them all. */
export type EngineKind = LedKind | WatchedKind;

interface AnyKind<Name extends string, Keys extends EngineKeys> {
  /** The word after `engine:` in quorate.yaml. */
  readonly name: Name;
  /** The port of a server that quorate.yaml names without one. */
  readonly defaultPort: number;
  /** The keys that a group in quorate.yaml has for this engine alone. */
  readonly keys: Keys;
  /** Keys that a group of this engine must have, unless it is only watched. Absent: none. */
  readonly neededKeys?: readonly string[];
  /** Those of its keys with texts that must be the same on all hosts, and hold no secret. Numbers and flags always count. */
  readonly sharedTexts?: readonly string[];
}

/** Servers that elect their master themselves, so that Quorate only watches them. */
export interface WatchedKind<Name extends string = string, Keys extends EngineKeys = EngineKeys>
  extends AnyKind<Name, Keys> {
  readonly elects: 'servers';
  /** Whether all servers work at the same time, and none is the master. */
  readonly isActiveActive: boolean;
  /** How many of so many servers must work. */
  minWorking(values: ValuesOf<Keys>, servers: number): number;
  /** Makes the engine of one group. Throws an AppError `E_CONFIG` when a certificate or key cannot be read. */
  open(settings: EngineSettings<Keys>, caller: Caller): WatchedEngine;
}

/** Servers whose master is elected by the monitors. */
export interface LedKind<Name extends string = string, Keys extends EngineKeys = EngineKeys>
  extends AnyKind<Name, Keys> {
  readonly elects: 'monitors';
  /** Where its actions must be started. `own-host`: only the monitor on the server's host can act on it. */
  readonly actsFrom: 'anywhere' | 'own-host';
  /** Whether a server holds data that its replicas copy, and that can be lost. Without data it has only a role. */
  readonly hasData: boolean;
  /** What happens to writes at a master that `hold` has stopped: they wait until `resume`, or fail at once. */
  readonly heldWrites: 'wait' | 'fail';
  /** How long a master that nobody can fence goes on taking writes when its host is cut off, in ms. */
  unfenceableMs(values: ValuesOf<Keys>): number;
  /** How many replicas must have a write before it is acknowledged. Absent: replication is asynchronous. */
  acknowledgements?(values: ValuesOf<Keys>): number;
  /** Whether any server that answers may become the first master. Absent: an operator chooses among several. */
  readonly picksFirstMaster?: true;
  /** Whether each opening of the master carries a fencing token. Absent: none does. */
  readonly hasTokens?: true;
  /** The default of `action_timeout` in ms, where actions may take longer than a second. */
  readonly actionTimeoutMs?: number;
  /** How many times as often as the others the server on the own host is probed, where probes are costly. */
  readonly ownProbes?: number;
  /** Proves with a marker that writes reach each replica, and that replicas refuse them. Absent where it cannot. */
  verify?(this: void, settings: EngineSettings<Keys>, request: VerifyRequest): Promise<readonly VerifyStep[]>;
  /** Makes the engine of one group. Throws an AppError `E_CONFIG` when a certificate or key cannot be read. */
  open(settings: EngineSettings<Keys>, caller: Caller): Engine;
}

/**
 * Schemas by key. Each has a default or is optional, because a group of another engine lacks the key. No two engines may
 * have the same key; an engine with many keys has one mapping for them.
 */
export type EngineKeys = Readonly<Record<string, z.ZodMiniType>>;

/** The values of such keys, after reading. */
export type ValuesOf<Keys extends EngineKeys> = { readonly [Key in keyof Keys]: z.output<Keys[Key]> };

/** What an engine must know of its group. */
export interface EngineSettings<Keys extends EngineKeys = EngineKeys> extends ServerAccess {
  /** The values of the engine's own keys. Nobody else reads them. */
  readonly engineKeys: ValuesOf<Keys>;
  /** The members and addresses in the configuration, for an engine that prepares its servers. */
  readonly servers?: readonly ServerId[];
  readonly voters?: readonly MonitorId[];
  readonly virtualAddresses?: readonly { readonly address: string }[];
  readonly downAfterMs?: number;
  readonly rejoin?: 'automatic' | 'manual';
  readonly lease?: { readonly lengthMs: number } | null;
}

/** How to log in to the servers of a group, and how to encrypt the connections to them. */
export interface ServerAccess {
  /** Null when the servers ask for no password. */
  readonly auth: Auth | null;
  /** Null when the servers do not speak TLS. */
  readonly tls: Tls | null;
}

/** The login at the servers of a group. */
export interface Auth {
  /** Null: the default user. */
  readonly user: string | null;
  readonly password: string | null;
}

/** PEM texts. `cert` and `key` are both there or both null. */
export interface Tls {
  readonly ca: string | null;
  readonly cert: string | null;
  readonly key: string | null;
  readonly isVerified: boolean;
}

/** The servers for `verify`. */
export interface VerifyRequest {
  readonly master: ServerId;
  readonly replicas: readonly ServerId[];
  readonly timers: Timers;
}

/** One thing that `verify` has tried. */
export interface VerifyStep {
  readonly server: ServerId;
  /** What must be true. */
  readonly claim: string;
  /** Why it is not true, and what to do; null when it is. */
  readonly problem: string | null;
}

/** The host of a monitor that leads the group. */
export interface Home {
  /** The address of the monitor, and of the server that it keeps. */
  readonly address: string;
  /** The monitor's own `data_dir`. */
  readonly directory: string;
  readonly group: string;
  readonly log: Log;
  /** For servers that only the monitor on their own host can ask. */
  readonly relay?: Relay;
  /** What the members of all groups have said of themselves, as far as this monitor knows. */
  readonly identities?: Map<ServerId, Identity>;
}

/** Passes questions about a server to the monitor on its host, over the link between the monitors. */
export interface Relay {
  /** The answer of that monitor; null if none comes in time. */
  ask(server: ServerId, timeoutMs: number): Promise<unknown>;
  /** Sets how this monitor answers. */
  serve(answer: () => Promise<unknown>): void;
}

/** What a program says of itself when it joins a group. */
export interface Identity {
  readonly group: string;
  readonly name?: string | undefined;
  readonly role?: string | undefined;
  readonly fingerprint?: string | undefined;
}

/** What the monitor provides for the engine. */
export interface Caller {
  /** Absent where the group is only watched. */
  readonly home?: Home;
  /** The address of the monitor; absent where no monitor asks. */
  readonly address?: string;
  /** The address from which connections are made. Absent: the kernel chooses. */
  readonly localAddress?: string | undefined;
  /** The name that the servers show for the connections. */
  readonly clientName: string;
  readonly timers: Timers;
}
