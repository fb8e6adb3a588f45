// The manual pages, generated from the command definitions and the help texts.

import { GLOBAL_OPTIONS, usageOf, type Definition, type OptionTable } from '../../src/cli/commands/definition.js';
import { renderHelp } from '../../src/cli/help.js';
import { SECTIONS } from '../../src/cli/sections.js';
import { QUORATED_HELP } from '../../src/monitor/arguments.js';

/** quorate(1) */
export function commandManual(version: string): string {
  const [, description = '', ...paragraphs] = renderHelp('quorate').trimEnd().split('\n\n');
  const notes = paragraphs.slice(paragraphs.findIndex((text) => text.startsWith('Global options:')) + 1);
  const sections = Object.entries(SECTIONS).flatMap(([title, entries]) => [
    `.SH COMMANDS: ${title.toUpperCase()}`,
    ...entries.flatMap((entry) => ('commands' in entry ? entry.commands : entry)).flatMap(commandLines),
  ]);
  return page(`QUORATE 1 "" "Quorate ${version}"`, [
    'quorate \\- inspect and manage the server groups that Quorate supervises',
    '.SH SYNOPSIS',
    '\\fBquorate\\fR \\fIcommand\\fR [\\fIoptions\\fR]',
    '.SH DESCRIPTION',
    escape(`${description} The same program is installed as ts, unless another package has that name.`),
    ...notes.flatMap(paragraphLines),
    '.SH GLOBAL OPTIONS',
    ...optionLines(GLOBAL_OPTIONS),
    ...sections,
    ...seeAlso('quorated (8)', 'ts.md'),
  ]);
}

/** quorated(8) */
export function monitorManual(version: string): string {
  const [usage = '', ...paragraphs] = QUORATED_HELP.trimEnd().split('\n\n');
  return page(`QUORATED 8 "" "Quorate ${version}"`, [
    'quorated \\- the Quorate monitor daemon',
    '.SH SYNOPSIS',
    escape(usage.replace('Usage: ', '')),
    '.SH DESCRIPTION',
    ...paragraphs.flatMap(paragraphLines),
    ...seeAlso('quorate (1)', 'quorated.md'),
  ]);
}

function page(title: string, lines: readonly string[]): string {
  return `${[`.TH ${title}`, '.nh', '.ad l', '.SH NAME', ...lines].join('\n')}\n`;
}

function commandLines(definition: Definition): readonly string[] {
  const { summary, options, example } = definition;
  return [
    `.SS quorate ${escape(usageOf(definition))}`,
    escape(`${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`),
    ...optionLines(options),
    '.PP',
    escape(`Example: quorate ${example}`),
  ];
}

function optionLines(options: OptionTable): readonly string[] {
  return Object.entries(options).flatMap(([flags, help]) => ['.TP', `\\fB${escape(flags)}\\fR`, escape(help)]);
}

/** In a help text, an indented line is a term and its meaning. */
function paragraphLines(paragraph: string): readonly string[] {
  const lines = paragraph.split('\n').flatMap((line) => {
    const [, term, meaning = ''] = /^ +(.+?) {2,}(.+)$/.exec(line) ?? [];
    if (term !== undefined) return optionLines({ [term]: meaning });
    return line.startsWith('Example: ') ? [escape(line), '.br'] : [escape(line)];
  });
  return ['.PP', ...lines];
}

function seeAlso(manual: string, reference: string): readonly string[] {
  return ['.SH SEE ALSO', `.BR ${manual},`, `.I /usr/share/doc/quorate/docs/reference/${reference}`];
}

/** Keeps roff from interpreting the text, and from replacing hyphens and quotes that a reader may copy. */
function escape(text: string): string {
  const escaped = text.replaceAll('\\', '\\e').replaceAll('-', '\\-').replaceAll("'", '\\(aq').replaceAll('"', '\\(dq');
  return escaped.replace(/^\./, '\\&.');
}
