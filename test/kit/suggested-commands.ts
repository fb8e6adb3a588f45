// Finds the commands in a message, as an operator would copy them.

import { COMMANDS } from '../../src/cli/sections.js';
import { waitFor } from './wait-for.js';

/** An option, an address, a number, a path, a placeholder in capitals, or a quoted value; not the code of an error. */
const ARGUMENT = String.raw`--group [\w-]+|--[a-z-]+|'[^']*'|(?!\[E_)[\d/[A-Z](?:[\w.,:/[\]-]*\w)?(?<![A-Z][a-z]+)\b`;
/** The default command of a family may be named by the family alone. */
const DEFAULTS = COMMANDS.flatMap(({ name, isDefault }) =>
  isDefault === true ? `${name.split(' ')[0]}(?! [a-z])` : [],
);
const NAMES = [...COMMANDS.map(({ name }) => name), ...DEFAULTS].join('|');
/** The only operands in lower case are the key of a setting, a Boolean value, and a group's name before an option. */
const SETTING = String.raw`config (?:set|unset)(?: --group [\w-]+)? (?!or\b|and\b)[a-z][\w.]*\w(?: true| false)?`;
const GROUP = String.raw`(?:add|remove) group [a-z][\w-]*(?= --)`;
const COMMAND = new RegExp(String.raw`\bts ((?:${SETTING}|${GROUP}|${NAMES})\b(?: (?:${ARGUMENT}))*)`, 'g');

/** The words of each command, without the program name. */
export function suggestedCommands(text: string): string[][] {
  return [...text.matchAll(COMMAND)].map(([, line = '']) =>
    (line.match(/'[^']*'|\S+/g) ?? []).map((word) => word.replaceAll("'", '')),
  );
}

/** In alphabetical order, and without `--group`, which src/texts/advice.ts adds where it is needed. */
export function optionsOf(words: readonly string[]): readonly string[] {
  return words.filter((word) => /^--\w/.test(word) && word !== '--group').toSorted();
}

/** How the commands of other programs begin, and the statements for the servers. */
const BEGINNINGS = [
  /apt(?:-get)? install|chattr -|ch(?:grp|own) [^}]|getent |install -|journalctl -|(?<=run )locale-gen|mv \S+ \S+\.old/,
  /(?<=: )rm |ss -|systemctl [a-z]|timedatectl /,
  /galera_new_cluster|patronictl -|pgbackrest --|rabbitmqctl \w+_|rabbitmq-(?:plugins|streams) |redis-cli --|psql 'host/,
  /ACL (?:LOAD|SETUSER|SAVE)|CONFIG SET (?!and|but)[a-z]|(?<=run )SET GLOBAL |ALTER TABLE /,
  /(?<=: )(?:alter|create role|select pg_)|rs\.(?:add|conf|initiate)\(|db\.fsync/,
];
/** These have semicolons of their own. */
const COMPOUND = /\(umask .*?\)|begin read write;.*?commit/;
/** A command ends with its sentence, or where the prose goes on. */
const END = /[.,;]*(?:[\r\n`]|$)|(?<!\.\.)[.,;] | \[E_| \(seen| (?:and|first|on|once|or|shows|there)\b/;
const OTHER_COMMAND = new RegExp(
  `${COMPOUND.source}|\\b(?=${BEGINNINGS.map(({ source }) => source).join('|')}).+?(?=${END.source})`,
  'g',
);

/** The commands of other programs in a message, and the statements for a server. */
export function otherCommands(text: string): string[] {
  return [...text.matchAll(OTHER_COMMAND)].map(([command]) => command);
}

/** The words of such a command that say what it does: no options, paths, numbers or quoted values. */
export function gistOf(command: string): string {
  return command
    .split(/[ (@;]/)
    .filter((word) => /^[a-z][\w.-]*$/i.test(word))
    .join(' ');
}

/** The first such command in the message whose gist begins with these words. Throws if there is none. */
export function advised(gist: string, message: string): string {
  const found = otherCommands(message).find((command) => gistOf(command).startsWith(gist));
  if (found === undefined) throw new Error(`${gist} is not advised: ${message}`);
  return found;
}

/** Like `advised`, but repeats the question until the answer has the command. */
export function awaitAdvised(gist: string, ask: () => Promise<string>): Promise<string> {
  return awaitAdvice(gist, ask, (message) =>
    otherCommands(message).some((command) => gistOf(command).startsWith(gist)) ? advised(gist, message) : undefined,
  );
}

/** Repeats the question until `find` finds the advice in the answer. `title` names the advice in the error. */
export async function awaitAdvice<T>(
  title: string,
  ask: () => Promise<string>,
  find: (message: string) => T | undefined,
): Promise<T> {
  let message = '';
  const isAdvised = async (): Promise<boolean> => find((message = await ask())) !== undefined;
  const cause = await waitFor(`the advice ${title}`, isAdvised, 90_000).catch((error: unknown) => error);
  const found = find(message);
  if (found === undefined) throw new Error(`${title} is not advised: ${message}`, { cause });
  return found;
}
