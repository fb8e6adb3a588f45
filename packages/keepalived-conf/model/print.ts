// Prints typed values as keepalived.conf, in a canonical layout.

import { BLOCKS, STATIC_ADDRESSES, type BlockModel } from '../schema/blocks.js';
import type { Field, Schema } from '../schema/field.js';
import { writeWord } from '../syntax/words.js';

const INDENT = '    ';

/** Thrown for a value that the syntax cannot represent, such as one that contains a double quote. */
export class UnwritableValue extends Error {
  override readonly name = 'UnwritableValue';
}

/** Prints one field per line in model order, with an empty line between blocks. `head` becomes a leading comment. */
export function printModel(blocks: readonly BlockModel[], head: readonly string[] = []): string {
  const comment = head.map((text) => (text === '' ? '#\n' : `# ${text.replace(/[\r\n]+/g, ' ')}\n`)).join('');
  const parts = blocks.map(printBlock);
  return (comment === '' ? parts : [comment, ...parts]).join('\n');
}

interface FieldText {
  readonly keyword: string;
  readonly field: Field;
  readonly value: unknown;
  readonly indent: string;
}

export function linesOf({ keyword, field, value, indent }: FieldText): string[] {
  if (field.form === 'line') return [indent + joinWords([keyword, ...field.words(value)])];
  const inner = indent + INDENT;
  const lines =
    field.form === 'section'
      ? fieldLines(field.fields, typeof value === 'object' && value !== null ? value : {}, inner)
      : (Array.isArray(value) ? value : []).map((item: unknown) => inner + joinWords(field.words(item)));
  return [`${indent}${keyword} {`, ...lines, `${indent}}`];
}

/** Joins words into a line, quoting them where necessary. */
export function joinWords(words: readonly string[]): string {
  const written = words.map((word) => {
    const text = writeWord(word);
    if (text !== null) return text;
    throw new UnwritableValue(
      `${JSON.stringify(word)} cannot be written: a value must not contain a double quote, backslash, line break or $NAME`,
    );
  });
  return written.join(' ');
}

function printBlock(block: BlockModel): string {
  if (block.kind === 'text') return block.text.endsWith('\n') ? block.text : `${block.text}\n`;
  if (block.kind === 'static_ipaddress') {
    const lines = block.addresses.map((address) => INDENT + joinWords(STATIC_ADDRESSES.words(address)));
    return [`static_ipaddress {`, ...lines, '}', ''].join('\n');
  }
  const header = block.name === null ? [block.kind] : [block.kind, block.name];
  const lines = fieldLines(BLOCKS[block.kind].fields, block.fields, INDENT);
  return [`${joinWords(header)} {`, ...lines, '}', ''].join('\n');
}

function fieldLines(schema: Schema, values: object, indent: string): string[] {
  return Object.entries(values).flatMap(([keyword, value]: [string, unknown]) => {
    const field = Object.hasOwn(schema, keyword) ? schema[keyword] : undefined;
    if (value === undefined) return [];
    if (field === undefined) throw new UnwritableValue(`unknown field '${keyword}'`);
    return linesOf({ keyword, field, value, indent });
  });
}
