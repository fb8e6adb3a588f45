// Builds the command-line parser from the command definitions.

import { Command, Option, type CommandUnknownOpts } from '@commander-js/extra-typings';
import { AppError } from '../platform/errors.js';
import { errorWithGroup } from '../texts/advice.js';
import { withAddressesForNames } from './client/shown-names.js';
import { GLOBAL_OPTIONS, usageOf, type Definition } from './commands/definition.js';
import { renderFamilyHelp, renderHelp } from './help.js';
import { COMMANDS } from './sections.js';
import { CHANGE_INTERRUPTED, type Io } from './terminal/io.js';
import { readColorChoice } from './terminal/style.js';

export interface ProgramOptions {
  readonly io: Io;
  readonly argv: readonly string[];
  readonly version: string;
  /** Receives the exit code of the command that ran. */
  readonly onDone: (exitCode: number) => void;
}

/** The parser throws AppError E_USAGE for an invalid command line. */
export function createProgram({ io, argv, version, onDone }: ProgramOptions): CommandUnknownOpts {
  const name = io.programName ?? 'ts';
  const program: CommandUnknownOpts = new Command(name)
    .version(version, '--version', 'print the version')
    .addOption(globalOption('--monitor <host[:port]>').argParser(collect))
    .addOption(globalOption('--config <file>'))
    .addOption(globalOption('--key-file <file>'))
    .addOption(globalOption('--color <when>').argParser(readColorChoice))
    .configureHelp({ formatHelp: (): string => renderHelp(name) })
    .configureOutput({
      writeOut: (text) => io.stdout.write(text),
      writeErr: (text) => io.stderr.write(text),
      outputError: () => undefined,
    });
  throwUsageErrors(program, `See ${name} --help.`);
  // Building only the command that is invoked shortens startup.
  const invoked = COMMANDS.find((each) => each.name.split(' ').every((word, index) => argv[index] === word));
  for (const definition of invoked === undefined ? COMMANDS : [invoked]) {
    const command = addCommand(program, definition);
    command.action(async () => {
      const options = command.opts();
      if (definition.isChange === true && options['dryRun'] !== true) io.setInterruptMessage?.(CHANGE_INTERRUPTED);
      try {
        const all = { ...options, ...program.opts() };
        const hasHosts = definition.completes === 'servers' || definition.takesHosts === true;
        const args = hasHosts ? await withAddressesForNames(io, all, command.processedArgs) : command.processedArgs;
        onDone(await definition.run(io, all, ...args));
      } catch (error) {
        throw errorWithGroup(error, typeof options['group'] === 'string' ? options['group'] : null);
      }
    });
  }
  addHelpCommand(program);
  return program;
}

function globalOption<Flags extends keyof typeof GLOBAL_OPTIONS>(flags: Flags): Option<Flags> {
  return new Option(flags, GLOBAL_OPTIONS[flags]);
}

function collect(value: string, previous: readonly string[] = []): readonly string[] {
  return [...previous, value];
}

/** Commander's own messages have neither an error code nor a hint. */
function throwUsageErrors(command: CommandUnknownOpts, hint: string): void {
  command.exitOverride((cause) => {
    const message = /^error: ([^]+)$/.exec(cause.message)?.[1]?.replaceAll('\n', ' ');
    if (message === undefined) throw cause;
    throw new AppError('E_USAGE', message, { hint, cause });
  });
}

function addCommand(program: CommandUnknownOpts, definition: Definition): CommandUnknownOpts {
  const { name, args, summary, example, options } = definition;
  const [first = name, second] = name.split(' ');
  const command = (second === undefined ? program : familyOf(program, first))
    .command(second ?? first, { isDefault: definition.isDefault === true })
    .description(`${summary[0]?.toUpperCase()}${summary.slice(1)}.`)
    .configureHelp({ showGlobalOptions: true });
  if (args !== undefined) command.arguments(args);
  for (const [flags, help] of Object.entries(options)) command.option(flags, help);
  const ts = program.name();
  throwUsageErrors(
    command,
    `Usage: ${ts} ${usageOf(definition)}\nExample: ${ts} ${example}\nOptions: ${ts} help ${name}`,
  );
  return command.addHelpText('after', `\nExample:\n  ${ts} ${example}`);
}

function familyOf(program: CommandUnknownOpts, name: string): CommandUnknownOpts {
  const known = program.commands.find((command) => command.name() === name);
  if (known !== undefined) return known;
  const family = program.command(name).configureHelp({ formatHelp: () => renderFamilyHelp(program.name(), name) });
  throwUsageErrors(family, `See ${program.name()} help ${name}.`);
  return family;
}

/** Commander's help command takes only one word. */
function addHelpCommand(program: CommandUnknownOpts): void {
  const ts = program.name();
  program
    .helpCommand(false)
    .command('help')
    .argument('[command...]')
    .action((words) => {
      let found: CommandUnknownOpts | undefined = program;
      for (const word of words) found = found?.commands.find((command) => command.name() === word);
      if (found !== undefined) return found.help();
      throw new AppError('E_USAGE', `there is no command "${ts} ${words.join(' ')}"`, { hint: `See ${ts} --help.` });
    });
}
