// The lossless syntax tree of keepalived.conf, and functions to print and traverse it.

import type { Position, Problem } from './problem.js';
import type { Word } from './words.js';

/** Text that keepalived ignores: whitespace, comments and line endings. */
export interface Trivia {
  readonly kind: 'trivia';
  readonly raw: string;
}

/**
 * Text that is preserved but not parsed: a line for another host (`@id`), a definition, `~SEQ` and `~LST`, a reference
 * that expands to several lines, or an unmatched brace.
 */
export interface Verbatim {
  readonly kind: 'verbatim';
  readonly reason: 'inactive' | 'definition' | 'sequence' | 'expansion' | 'stray';
  readonly raw: string;
  readonly at: Position;
}

/** A keyword and its values. */
export interface Statement {
  readonly kind: 'statement';
  readonly at: Position;
  /** Leading whitespace, and any condition (`@id `) that holds for this host. */
  readonly prefix: string;
  /** As written. */
  readonly words: readonly Word[];
  /** The words as keepalived reads them, with references expanded. The first is the keyword. */
  readonly values: readonly string[];
  /** The files that an `include` has read. */
  readonly included: readonly Document[];
}

/** A statement with braces. */
export interface Block {
  readonly kind: 'block';
  readonly at: Position;
  readonly header: Statement;
  /** The text between the header and the brace, if the brace is on a later line. */
  readonly between: readonly (Trivia | Verbatim)[];
  readonly open: string;
  readonly children: readonly Node[];
  /** Null if the block is not closed. */
  readonly close: string | null;
}

export type Node = Trivia | Verbatim | Statement | Block;

/** A file as a tree. Concatenating the text of all nodes reproduces the file. */
export interface Document {
  readonly file: string;
  readonly nodes: readonly Node[];
  /** The problems in this file and in the files that it includes. */
  readonly problems: readonly Problem[];
}

/** The text of the document, byte for byte, without included files. */
export function print(document: Document): string {
  return document.nodes.map(printNode).join('');
}

export function printNode(node: Node): string {
  switch (node.kind) {
    case 'trivia':
    case 'verbatim':
      return node.raw;
    case 'statement':
      return node.prefix + node.words.map(({ lead, raw }) => lead + raw).join('');
    case 'block': {
      const { header, between, open, children, close } = node;
      return [header, ...between].map(printNode).join('') + open + children.map(printNode).join('') + (close ?? '');
    }
  }
}

/** A statement or block, and its keyword. */
export interface Entry {
  readonly keyword: string;
  /** The words after the keyword, with references expanded. */
  readonly words: readonly string[];
  readonly node: Statement | Block;
}

/** The statements and blocks among the nodes, in order. An `include` is replaced by the entries of its files. */
export function* entriesOf(nodes: readonly Node[]): Generator<Entry, void> {
  for (const node of nodes) {
    if (node.kind === 'trivia' || node.kind === 'verbatim') continue;
    const { values, included } = headerOf(node);
    const [keyword = '', ...words] = values;
    if (included.length > 0) for (const document of included) yield* entriesOf(document.nodes);
    else if (values.length > 0) yield { keyword, words, node };
  }
}

/**
 * Whether there is unparsed text: a sequence, a multiline definition, or an unread include. It could contain any
 * statement, so none may be reported as missing.
 */
export function hasUnparsedText(nodes: readonly Node[]): boolean {
  return nodes.some((node) => {
    if (node.kind === 'verbatim') return isUnknown(node);
    if (node.kind !== 'statement') return false;
    if (node.values[0]?.startsWith('include') === true && node.included.length === 0) return true;
    return node.included.some(({ nodes: included }) => hasUnparsedText(included));
  });
}

/** All top-level blocks with this keyword, including those in included files. */
export function findBlocks(document: Document, keyword: string): Block[] {
  return [...entriesOf(document.nodes)].flatMap(({ keyword: found, node }) =>
    found === keyword && node.kind === 'block' ? [node] : [],
  );
}

function headerOf(node: Statement | Block): Statement {
  return node.kind === 'block' ? node.header : node;
}

function isUnknown({ reason }: Verbatim): boolean {
  return reason === 'sequence' || reason === 'expansion' || reason === 'stray';
}
