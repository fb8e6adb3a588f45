// The single definition of a command. The parser, the types of the action's parameters, the help, shell completion
// and the usage in docs/reference/ts.md are all derived from it.

import type { InferArguments, InferOptions } from '@commander-js/extra-typings';
import type { CommonOptions } from '../client/session.js';
import type { Io } from '../terminal/io.js';

/** Maps flags in Commander's syntax, such as `--group <name>`, to their help text. */
export type OptionTable = Readonly<Record<string, string>>;

export interface Definition<Args extends string = string, Table extends OptionTable = OptionTable> {
  /** One word, or two for a member of a family. */
  readonly name: string;
  /** In Commander's syntax: `<required>`, `[optional]`, `<variadic...>`. */
  readonly args?: Args;
  readonly summary: string;
  /** A command line without the program name. */
  readonly example: string;
  readonly options: Table;
  /** The monitors may complete the command even if the program is interrupted. */
  readonly isChange?: true;
  /** Runs if only the name of its family is given. */
  readonly isDefault?: true;
  /** What the shell offers for the arguments. */
  readonly completes?: 'servers' | 'divergences' | 'files' | 'shells';
  /** Its arguments are hosts, which may be given by their shown names. Implied by `completes: 'servers'`. */
  readonly takesHosts?: true;
  /** Returns the exit code. Load heavy modules with `import()`, which keeps them out of the startup bundle. */
  run(io: Io, options: CommonOptions, ...args: unknown[]): Promise<number>;
}

/** Commands that share their first word, and one line of the main help page. */
export interface Family {
  readonly name: string;
  readonly summary: string;
  readonly commands: readonly Definition[];
}

export type Entry = Definition | Family;

/** The parsed options. No key is optional, so an action cannot require an option that the command does not declare. */
export type OptionsOf<Table> = CommonOptions & {
  readonly [Flags in keyof Table & string as keyof Parsed<Flags>]: Parsed<Flags>[keyof Parsed<Flags>] | undefined;
};

type Parsed<Flags extends string> = InferOptions<unknown, Flags, undefined, undefined, false>;

/** Infers the parameter types of `run` from `args` and `options`. */
export function defineCommand<Table extends OptionTable, Args extends string = never>(
  definition: Omit<Definition<Args, Table>, 'run'> & {
    readonly run: NoInfer<
      (
        io: Io,
        options: OptionsOf<Table>,
        ...args: [Args] extends [never] ? [] : InferArguments<Args>
      ) => Promise<number>
    >;
  },
): Definition {
  return definition;
}

export function usageOf({ name, args }: Definition): string {
  return `${name} [options] ${args ?? ''}`.trimEnd();
}

/** Every flag that the command accepts, without value placeholders. */
export function flagsOf({ options }: Definition): readonly string[] {
  return Object.keys({ ...options, ...GLOBAL_OPTIONS }).map((flags) => flags.replace(/ .*/, ''));
}

export const GLOBAL_OPTIONS = {
  '--monitor <host[:port]>': 'connect to this monitor; may be repeated',
  '--config <file>': 'read the monitors and the secret from this file',
  '--key-file <file>': 'sign with this access key (default: QUORATE_KEY)',
  '--color <when>': 'use colour: auto (default), always or never',
};

export const GROUP = { '--group <name>': 'select a group' };
export const JSON_OUTPUT = { '--json': 'print the result as JSON' };
export const DRY_RUN = { '--dry-run': 'show what would happen without changing anything' };
export const YES = { '--yes': 'confirm a change that can lose data' };
export const TIMEOUT = { '--timeout <seconds>': 'maximum wait for servers to become healthy (default: 600)' };
