import { Command } from 'commander';
import { AppError } from '../platform/errors.js';
import { COMMANDS } from './command-list.js';
import { COMMON_OPTIONS, OPTIONS, type CommandEntry } from './option-list.js';
import type { FailoverOptions } from './client/options.js';
import { renderHelp } from './help-text.js';
import { CHANGE_GOES_ON, type Io } from './terminal/io.js';
import { readColorChoice } from './terminal/style.js';
import { runCommand } from './run-command.js';

export interface ProgramOptions {
  readonly io: Io;
  readonly version: string;
  /** Receives the exit code of the command that ran. */
  readonly onDone: (exitCode: number) => void;
}

/** The command line of `ts`. Throws AppError E_USAGE for anything that it does not understand. */
export function createProgram({ io, version, onDone }: ProgramOptions): Command {
  const program = new Command('ts')
    .version(version, '--version', 'print the version')
    .option(COMMON_OPTIONS.monitor.flags, COMMON_OPTIONS.monitor.summary, collect)
    .option(COMMON_OPTIONS.config.flags, COMMON_OPTIONS.config.summary)
    .option(COMMON_OPTIONS.color.flags, COMMON_OPTIONS.color.summary, readColorChoice)
    .configureHelp({ showGlobalOptions: true })
    .configureOutput({
      writeOut: (text) => io.stdout.write(text),
      writeErr: (text) => io.stderr.write(text),
      outputError: () => undefined,
    });
  throwMistakes(program, 'See ts --help.');
  for (const entry of COMMANDS) {
    const command = addCommand(program, entry);
    command.action(async () => {
      const { at, dryRun } = command.opts<FailoverOptions>();
      if ('isChange' in entry && at === undefined && dryRun !== true) io.setLastWords?.(CHANGE_GOES_ON);
      onDone(await runCommand(entry.name, { io, words: command.args, options: command.optsWithGlobals() }));
    });
  }
  addHelpCommand(program);
  // Set last: commands inherit earlier settings, but this page belongs to the program alone.
  return program.configureHelp({ formatHelp: () => renderHelp() });
}

function collect(value: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), value];
}

/** By itself the library prints a mistake without an error code and without the name of the command. */
function throwMistakes(command: Command, hint: string): void {
  command.exitOverride((error) => {
    const mistake = /^error: ([^]+)$/.exec(error.message)?.[1];
    if (mistake === undefined) throw error;
    throw new AppError('E_USAGE', mistake.replaceAll('\n', ' '), { hint, cause: error });
  });
}

function addCommand(program: Command, { name, argument, summary, example, options }: CommandEntry): Command {
  const words = name.split(' ');
  const parent = words.length === 1 ? program : findOrAdd(program, words[0] ?? name);
  const command = parent.command(words.at(-1) ?? name).description(`${summary[0]?.toUpperCase()}${summary.slice(1)}.`);
  for (const each of argument?.split(' ') ?? []) command.argument(each);
  for (const option of options) command.option(OPTIONS[option].flags, OPTIONS[option].summary);
  const usage = `Usage: ts ${name} ${command.usage()}`;
  throwMistakes(command, `${usage}\nExample: ${example}\nIts options: ts help ${name}`);
  return command.addHelpText('after', `\nExample:\n  ${example}`);
}

function findOrAdd(program: Command, name: string): Command {
  const known = program.commands.find((command) => command.name() === name);
  if (known !== undefined) return known;
  const command = program.command(name);
  throwMistakes(command, `See ts help ${name}.`);
  return command;
}

/** The help command of the library takes one word, but our commands have two. */
function addHelpCommand(program: Command): void {
  const help = program.helpCommand(false).command('help', { hidden: true }).argument('[command...]');
  help.action((words: readonly string[]) => {
    let found = program;
    for (const word of words) {
      const next = found.commands.find((command) => command.name() === word);
      if (next === undefined)
        throw new AppError('E_USAGE', `there is no command "ts ${words.join(' ')}"`, { hint: 'See ts --help.' });
      found = next;
    }
    found.help();
  });
}
