import { array, error, status } from '../../../net/resp-codec/reply.js';
import type { Command } from './context.js';

/** A subcommand, named without its container. */
export interface Subcommand extends Omit<Command, 'subcommands'> {
  /** The text for HELP: the arguments, and one sentence. */
  readonly help: readonly [args: string, text: string];
}

/** A command whose second word selects a subcommand. HELP is added. */
export function container(name: string, subcommands: readonly Subcommand[]): Command {
  const full = [...subcommands, helpCommand(name, subcommands)].map((one) => ({ ...one, name: `${name}|${one.name}` }));
  return {
    name,
    arity: -2,
    need: 'reading',
    subcommands: full.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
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
  return { name: 'help', arity: 2, need: 'reading', help, run: () => array(lines.map(status)) };
}
