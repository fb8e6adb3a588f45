import type { Audit } from '../../../net/client-limits/audit.js';
import type { Budgets } from '../../../net/client-limits/budgets.js';
import type { ClientLimits } from '../../../net/client-limits/limits.js';
import type { CrashPoint, Supervisor } from '../../../api/supervisor.js';
import type { Subscriptions } from './subscriptions.js';
import type { Client } from './client.js';
import type { ClientList } from './client-list.js';
import type { Reply } from '../../../net/resp-codec/reply.js';
import type { Guarded } from './rights.js';
import type { Statistics } from './statistics.js';

/** Everything that a command can use. */
export interface Context {
  readonly supervisor: Supervisor;
  /** Null: nobody can log in. */
  readonly password: string | null;
  /** How many wrong passwords each sender has tried. */
  readonly attempts: Budgets;
  readonly limits: ClientLimits;
  readonly audit: Audit;
  /** Whether clients may make the process crash at certain points, for tests. */
  readonly allowsSimulatedFailures: boolean;
  readonly clients: ClientList;
  readonly subscriptions: Subscriptions;
  /** If one more client connects, another connection is closed. */
  readonly maxClients: number;
  readonly statistics: Statistics;
  readonly commands: CommandTable;
  /** Changes with each start, unlike the run id of the supervisor. */
  readonly processRunId: string;
  readonly port: () => number;
  /** Monotonic. */
  readonly nowMs: () => number;
  readonly unixNowMs: () => number;
  readonly sentinelState: SentinelState;
}

/** State that only INFO and two other answers need. */
export interface SentinelState {
  crashPoints: readonly CrashPoint[];
  /** When each group that is in TILT now entered it, in monotonic ms. */
  readonly tiltSinceMs: Map<string, number>;
}

/** One request of one client. */
export interface Call {
  readonly client: Client;
  /** The words of the request, with the name of the command. Their number fits the arity. */
  readonly args: readonly string[];
  readonly context: Context;
}

/** Null: the command has already sent its answers. */
export type Result = Reply | null;

/** A command, or a subcommand of a container. */
export interface Command extends Guarded {
  /** The number of words, with the name. A negative number is a minimum. */
  readonly arity: number;
  readonly isForSubscribers?: true;
  /** The command works but is not listed, because Redis Sentinel does not have it. */
  readonly isHidden?: true;
  readonly subcommands?: readonly Command[];
  run(call: Call): Result | Promise<Result>;
}

/** Finds commands by name, in upper or lower case. */
export interface CommandTable {
  /** Containers with their subcommands, in the order of their names. */
  readonly all: readonly Command[];
  find(args: readonly string[]): Lookup;
}

export type Lookup =
  | { readonly kind: 'found'; readonly command: Command }
  | { readonly kind: 'unknown' }
  | { readonly kind: 'unknownSubcommand'; readonly container: Command };
