// Finds the `ts` commands in a message, as an operator would copy them.

import { COMMANDS } from '../../src/cli/sections.js';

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
