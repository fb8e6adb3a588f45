// What a RESP command is, what it can use while it runs, and how it is looked up by name.

import type { Audit } from '../../net/client-limits/audit.js';
import type { Budgets } from '../../net/client-limits/budgets.js';
import type { ClientLimits } from '../../net/client-limits/limits.js';
import type { CrashPoint, Supervisor } from '../../api/supervisor.js';
import { array, error, status, type Proto, type Reply } from '../../net/resp-codec/reply.js';
import type { FailoverWait } from './failover-wait.js';
import type { Subscriptions } from './subscriptions.js';
import type { Client, ClientList } from './clients.js';
import type { Statistics } from './statistics.js';

/** The state that all connections share. */
export interface Context {
  readonly supervisor: Supervisor;
  /** Null disables authentication, and with it the admin commands. */
  readonly password: () => string | null;
  /** Their logins succeed, and grant nothing. */
  readonly readOnlyUsers?: readonly string[] | undefined;
  /** Failed authentication attempts per sender. */
  readonly authFailures: Budgets;
  readonly limits: ClientLimits;
  readonly audit: Audit;
  /** Enables SENTINEL SIMULATE-FAILURE. */
  readonly allowsSimulatedFailures: boolean;
  readonly clients: ClientList;
  readonly subscriptions: Subscriptions;
  /** At this limit, a new connection evicts another. */
  readonly maxClients: number;
  readonly statistics: Statistics;
  readonly commands: CommandTable;
  /** Changes on every restart, unlike the supervisor's run ID. */
  readonly processRunId: string;
  readonly port: () => number;
  /** Monotonic. */
  readonly nowMs: () => number;
  readonly unixNowMs: () => number;
  readonly sentinelState: SentinelState;
  readonly failoverWait: FailoverWait;
  /** The replies that cover all groups. */
  readonly scans: {
    readonly masters: Readonly<Record<Proto, () => Reply | Promise<Reply>>>;
    /** The group of each master that this monitor considers down, by its address in lower case. */
    readonly downMasters: () => ReadonlyMap<string, string> | Promise<ReadonlyMap<string, string>>;
    /** The lines of INFO. */
    readonly groupLines: () => string | Promise<string>;
  };
}

/** State that is kept only to reproduce Sentinel's replies. */
interface SentinelState {
  crashPoints: readonly CrashPoint[];
  /** When each group that is in tilt entered it, in monotonic ms. */
  readonly tiltSinceMs: Map<string, number>;
}

/** One request from one client. */
export interface Call {
  readonly client: Client;
  /** Includes the command name. The arity has already been checked. */
  readonly args: readonly string[];
  readonly context: Context;
}

/** Null if the command has already sent its replies. */
export type Result = Reply | null;

export interface Command {
  /** Lower case; `client|setname` for a subcommand. */
  readonly name: string;
  /**
   * `public`: client libraries send it, and it affects no other client. `admin`: requires authentication, and is
   * audited.
   */
  readonly access: 'public' | 'admin';
  /** The equivalent `ts` command, suggested if this one is denied. */
  readonly instead?: string;
  /** The number of arguments, including the name. A negative value is a minimum. */
  readonly arity: number;
  /** Allowed while a RESP2 client is subscribed. */
  readonly isForSubscribers?: true;
  /** Omitted from COMMAND and HELP, because Redis Sentinel does not list it or this monitor rejects it. */
  readonly isHidden?: true;
  readonly subcommands?: readonly Command[];
  /** Hides the arguments that must not reach the audit log. They do not include the name. */
  readonly redact?: (words: readonly string[]) => readonly string[];
  run(call: Call): Result | Promise<Result>;
}

type Lookup =
  | { readonly kind: 'found'; readonly command: Command }
  | { readonly kind: 'unknown' }
  | { readonly kind: 'unknownSubcommand'; readonly container: Command };

/** A subcommand, named without its container. */
export interface Subcommand extends Omit<Command, 'subcommands'> {
  /** The synopsis and description that HELP prints. */
  readonly help: readonly [args: string, text: string];
}

/** Case-insensitive lookup of commands and subcommands. */
export class CommandTable {
  /** The top-level commands, sorted by name. */
  readonly all: readonly Command[];
  readonly #byName: ReadonlyMap<string, Command>;

  constructor(commands: readonly Command[]) {
    this.all = commands.toSorted(byName);
    const withSubcommands = commands.flatMap((command) => [command, ...(command.subcommands ?? [])]);
    this.#byName = new Map(withSubcommands.map((command) => [command.name, command]));
  }

  find(args: readonly string[]): Lookup {
    const [first = '', second] = args;
    const name = first.toLowerCase();
    const command = name.includes('|') ? undefined : this.#byName.get(name);
    if (command === undefined) return { kind: 'unknown' };
    if (command.subcommands === undefined || second === undefined) return { kind: 'found', command };
    const subcommand = this.#byName.get(`${name}|${second.toLowerCase()}`);
    return subcommand === undefined
      ? { kind: 'unknownSubcommand', container: command }
      : { kind: 'found', command: subcommand };
  }
}

/** A command whose first argument selects a subcommand. Adds HELP. */
export function container(name: string, subcommands: readonly Subcommand[]): Command {
  const full = [...subcommands, helpCommand(name, subcommands)].map((one) => ({ ...one, name: `${name}|${one.name}` }));
  return {
    name,
    arity: -2,
    access: 'public',
    subcommands: full.toSorted(byName),
    run: () => error(`ERR wrong number of arguments for '${name}' command`),
  };
}

function helpCommand(parent: string, subcommands: readonly Subcommand[]): Subcommand {
  const help: Subcommand['help'] = ['', 'Print this help.'];
  const title = `${parent.toUpperCase()} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`;
  const shown = [...subcommands.filter((one) => one.isHidden !== true), { name: 'help', help }];
  const lines = [
    title,
    ...shown.flatMap((one) => [`${one.name.toUpperCase()} ${one.help[0]}`.trimEnd(), `    ${one.help[1]}`]),
  ];
  return { name: 'help', arity: 2, access: 'public', help, run: () => array(lines.map(status)) };
}

function byName(a: Command, b: Command): number {
  return a.name < b.name ? -1 : 1;
}
