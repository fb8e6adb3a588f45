// Changes one field of a parsed file, preserving its comments and layout.

import { BLOCKS, type FieldsOf, type Kind } from '../schema/blocks.js';
import { joinWords, linesOf } from './print.js';
import type { Field, LineField, Schema, SectionField, ValueOf } from '../schema/field.js';
import { parse } from '../syntax/parse.js';
import { print, printNode, type Block, type Document, type Node, type Statement } from '../syntax/tree.js';
import { splitWords } from '../syntax/words.js';

export interface Edit<K extends Kind, F extends keyof FieldsOf<K> & string> {
  /** A block of the same document. */
  readonly block: Block;
  readonly kind: K;
  readonly field: F;
  /** `undefined` removes the field. */
  readonly value: ValueOf<(typeof BLOCKS)[K]['fields'][F]> | undefined;
}

/**
 * Returns the document with one field changed and all other bytes preserved. Positions are not updated: if you ensure
 * them, print and reparse the document. Throws `UnwritableValue` for a value that the syntax cannot represent.
 */
export function setField<K extends Kind, F extends keyof FieldsOf<K> & string>(
  document: Document,
  { block, kind, field, value }: Edit<K, F>,
): Document {
  const schema: Schema = BLOCKS[kind].fields;
  const eol = print(document).includes('\r\n') ? '\r\n' : '\n';
  const nodes = document.nodes.map((node) =>
    node === block ? changed(block, { schema, keyword: field, value, eol }) : node,
  );
  if (!document.nodes.includes(block)) throw new RangeError('the block does not belong to this document');
  return { ...document, nodes };
}

interface Change {
  readonly schema: Schema;
  readonly keyword: string;
  readonly value: unknown;
  readonly eol: string;
}

function changed(block: Block, change: Change): Block {
  const { schema, keyword, value } = change;
  const field = schema[keyword];
  if (field === undefined) throw new RangeError(`unknown field '${keyword}'`);
  const found = block.children.filter((node) => keywordOf(node) === keyword);
  const [first, ...others] = value === undefined ? [undefined, ...found] : found;
  const kept = without(block.children, others);
  if (value === undefined) return { ...block, children: kept };
  if (first === undefined)
    return { ...block, children: [...kept, ...addition({ ...block, children: kept }, field, change)] };
  return { ...block, children: kept.map((node) => (node === first ? rewritten(node, field, change, block) : node)) };
}

function keywordOf(node: Node): string | null {
  const header = node.kind === 'block' ? node.header : node;
  return header.kind === 'statement' ? (header.values[0] ?? null) : null;
}

/** Removes nodes, and the rest of each line unless it has a comment. */
function without(nodes: readonly Node[], removed: readonly (Node | undefined)[]): Node[] {
  return nodes.filter((node, index) => {
    const before = nodes[index - 1];
    const isRestOfLine =
      node.kind === 'trivia' && node.raw.trim() === '' && before !== undefined && removed.includes(before);
    return !removed.includes(node) && !isRestOfLine;
  });
}

function addition(block: Block, field: Field, { keyword, value, eol }: Change): readonly Node[] {
  const lines = linesOf({ keyword, field, value, indent: indentOf(block) });
  const before = block.children.at(-1);
  const isAtLineStart = (before === undefined ? block.open : printNode(before)).endsWith('\n');
  return parse({ text: (isAtLineStart ? '' : eol) + lines.map((line) => line + eol).join('') }).nodes;
}

/** The indentation of the block's content; for an empty block, four spaces more than its header. */
function indentOf({ header, open, children }: Block): string {
  let before = open;
  for (const node of children) {
    const prefix = node.kind === 'block' ? node.header.prefix : node.kind === 'statement' ? node.prefix : '';
    if (before.endsWith('\n') && /^[ \t]+$/.test(prefix)) return prefix;
    before = printNode(node);
  }
  const own = /^[ \t]*/.exec(header.prefix);
  return (own?.[0] ?? '') + '    ';
}

function rewritten(node: Node, field: Field, change: Change, parent: Block): Node {
  if (field.form === 'line' && node.kind === 'statement') return rewrittenLine(node, field, change.value);
  if (field.form === 'section' && node.kind === 'block') return rewrittenSection(node, field, change);
  const { keyword, value, eol } = change;
  const text = linesOf({ keyword, field, value, indent: indentOf(parent) }).join(eol);
  const fresh = parse({ text }).nodes[0] ?? node;
  if (node.kind !== 'block' || fresh.kind !== 'block') return fresh;
  return { ...fresh, header: node.header, between: node.between, open: node.open };
}

function rewrittenLine(node: Statement, field: LineField<unknown>, value: unknown): Statement {
  const [keyword, firstValue] = node.words;
  const given = field.words(value);
  const lead = firstValue === undefined || firstValue.lead === '' ? ' ' : firstValue.lead;
  const words = given.length === 0 ? [] : splitWords(lead + joinWords(given));
  return {
    ...node,
    words: keyword === undefined ? words : [keyword, ...words],
    values: [node.values[0] ?? '', ...given],
  };
}

/** Changes each field separately, to preserve everything else in the section. */
function rewrittenSection(node: Block, { fields }: SectionField<Schema>, { value, eol }: Change): Block {
  const values = new Map<string, unknown>(typeof value === 'object' && value !== null ? Object.entries(value) : []);
  return Object.keys(fields).reduce(
    (block, keyword) => changed(block, { schema: fields, keyword, value: values.get(keyword), eol }),
    node,
  );
}
