// The help pages of the program and of a command family. Commander renders those of individual commands.

import { GLOBAL_OPTIONS } from './commands/definition.js';
import { COMMANDS, SECTIONS } from './sections.js';

export function renderHelp(program: string): string {
  const width = Math.max(
    ...Object.values(SECTIONS)
      .flat()
      .map(({ name }) => name.length),
  );
  const sections = Object.entries(SECTIONS).map(([title, entries]) =>
    renderList(
      title,
      entries.map(({ name, summary }) => [name.padEnd(width), summary]),
    ),
  );
  const options = { ...GLOBAL_OPTIONS, '-h, --help': 'show help', '--version': 'print the version' };
  return `Usage: ${program} <command> [options]

Inspect and manage the server groups that Quorate supervises.
Run "${program} help <command>" for subcommands, options and an example.

${sections.join('\n\n')}

${renderList('Global options', Object.entries(options))}

Monitors are tried in turn until one responds. They are taken from --monitor,
QUORATE_MONITOR (comma-separated) or /etc/quorate/quorate.yaml, in that order.
The default is 127.0.0.1:8379.

Exit codes:
  0   healthy, or the change succeeded
  1   degraded, or the change was refused
  2   writes are unavailable: no quorum, no master, or the master rejects them
  3   no response, permission denied, or the outcome of a change is unknown
  64  usage error
`;
}

export function renderFamilyHelp(program: string, family: string): string {
  const members = COMMANDS.filter(({ name }) => name.startsWith(`${family} `));
  const rows = members.map(({ name, args = '', summary }): Row => [`${name} ${args}`.trimEnd(), summary]);
  return `Usage: ${program} ${family} <command> [options]

${renderList('Commands', rows)}

Run "${program} help ${family} <command>" for options and an example.
`;
}

type Row = readonly [term: string, summary: string];

function renderList(title: string, rows: readonly Row[]): string {
  const width = Math.max(...rows.map(([term]) => term.length));
  return [`${title}:`, ...rows.map(([term, summary]) => `  ${term.padEnd(width)}  ${summary}`)].join('\n');
}
