// Reads typed values from the syntax tree, using the block schemas.

import {
  BLOCKS,
  STATIC_ADDRESSES,
  isKind,
  type BlockModel,
  type FieldsOf,
  type Kind,
  type ModelOf,
} from '../schema/blocks.js';
import type { ValueOf, Field, ListField, Schema } from '../schema/field.js';
import { printNode, entriesOf, type Block, type Document, type Statement, type Entry } from '../syntax/tree.js';
import type { Position, Report } from '../syntax/problem.js';

/** Reads a file as typed values. Invalid fields are omitted; `validate` reports them. */
export function readModel(document: Document): BlockModel[] {
  return [...entriesOf(document.nodes)].map(({ keyword, node }): BlockModel => {
    if (node.kind === 'block' && isKind(keyword)) return readBlock(node, keyword);
    if (node.kind === 'block' && keyword === 'static_ipaddress') {
      return { kind: 'static_ipaddress', addresses: readList(STATIC_ADDRESSES, node, ignore) };
    }
    return { kind: 'text', text: printNode(node) };
  });
}

/** Reads one block with the schema of the given kind. */
export function readBlock<K extends Kind>(block: Block, kind: K): ModelOf<K> {
  const { fields, isNamed } = BLOCKS[kind];
  const { values } = readFields({ block, schema: fields, report: ignore });
  const model: unknown = { kind, name: isNamed ? nameOf(block.header) : null, fields: Object.fromEntries(values) };
  return model as ModelOf<K>;
}

/** Returns undefined if the field is missing or invalid. */
export function getField<K extends Kind, F extends keyof FieldsOf<K> & string>(
  block: Block,
  kind: K,
  field: F,
): ValueOf<(typeof BLOCKS)[K]['fields'][F]> | undefined {
  const { values } = readFields({ block, schema: BLOCKS[kind].fields, report: ignore });
  return values.get(field) as ValueOf<(typeof BLOCKS)[K]['fields'][F]> | undefined;
}

/** A block's values by keyword, and the position of each keyword's first occurrence. */
export interface Fields {
  readonly values: ReadonlyMap<string, unknown>;
  readonly positions: ReadonlyMap<string, Position>;
}

interface ReadFieldsOptions {
  readonly block: Block;
  readonly schema: Schema;
  readonly report: Report;
  /** Called for keywords that are not in the schema. */
  readonly onOther?: (entry: Entry) => void;
}

/** Invalid fields are reported and skipped, as in keepalived. */
export function readFields({ block, schema, report, onOther }: ReadFieldsOptions): Fields {
  const values = new Map<string, unknown>();
  const positions = new Map<string, Position>();
  for (const entry of entriesOf(block.children)) {
    const field = Object.hasOwn(schema, entry.keyword) ? schema[entry.keyword] : undefined;
    if (field === undefined) {
      onOther?.(entry);
      continue;
    }
    const isRepeated = positions.has(entry.keyword);
    if (!isRepeated) positions.set(entry.keyword, entry.node.at);
    if (isRepeated && field.form === 'line' && field.isSingle) reportRepeated(entry, report);
    else readField(field, entry, values, report);
  }
  return { values, positions };
}

/** Reads the items of a top-level list. */
export function readList<T>(field: ListField<T>, block: Block, report: Report): T[] {
  const items: T[] = [];
  const keyword = block.header.values[0] ?? '';
  for (const { keyword: first, words, node } of entriesOf(block.children)) {
    const parsed = field.parse([first, ...words]);
    if (parsed.isValid) items.push(parsed.value);
    else report({ severity: 'error', at: node.at, what: `${keyword} ${parsed.what}`, hint: parsed.hint });
  }
  return items;
}

/** keepalived uses the first word after the keyword as the name. */
export function nameOf({ values }: Statement): string | null {
  return values[1] ?? null;
}

/** `validate` reports the problems. */
function ignore(): void {
  return undefined;
}

function reportRepeated({ keyword, node }: Entry, report: Report): void {
  report({
    severity: 'error',
    at: node.at,
    what: `${keyword} is set twice`,
    hint: 'remove one: keepalived uses the first',
  });
}

function readField(field: Field, entry: Entry, values: Map<string, unknown>, report: Report): void {
  const { keyword, node } = entry;
  if (field.form === 'line') readLine(field, entry, values, report);
  else if (node.kind === 'statement') {
    report({ severity: 'error', at: node.at, what: `${keyword} has no braces`, hint: `expected ${keyword} { ... }` });
  } else if (field.form === 'section') {
    const { values: inner } = readFields({
      block: node,
      schema: field.fields,
      report,
      onOther: unknownIn(keyword, report),
    });
    values.set(keyword, { ...recordOf(values.get(keyword)), ...Object.fromEntries(inner) });
  } else {
    if (entry.words.length > 0) {
      const what = `${keyword} has words before its brace`;
      report({ severity: 'error', at: node.at, what, hint: `expected ${keyword} { ... }` });
    }
    const before: unknown = values.get(keyword);
    const items: readonly unknown[] = Array.isArray(before) ? before : [];
    values.set(keyword, [...items, ...readItems(field, node, keyword, report)]);
  }
}

function readLine(
  field: Extract<Field, { form: 'line' }>,
  { keyword, words, node }: Entry,
  values: Map<string, unknown>,
  report: Report,
): void {
  if (node.kind === 'block') {
    report({
      severity: 'error',
      at: node.at,
      what: `${keyword} takes no braces`,
      hint: 'put the value on the same line',
    });
    return;
  }
  const parsed = field.parse(words);
  if (parsed.isValid) values.set(keyword, parsed.value);
  else report({ severity: 'error', at: node.at, what: `${keyword} ${parsed.what}`, hint: parsed.hint });
}

function readItems(field: ListField<unknown>, block: Block, keyword: string, report: Report): unknown[] {
  const items: unknown[] = [];
  for (const { keyword: first, words, node } of entriesOf(block.children)) {
    const lines = field.isFlat ? [first, ...words].map((word) => [word]) : [[first, ...words]];
    for (const line of lines) {
      const parsed = field.parse(line);
      if (parsed.isValid) items.push(parsed.value);
      else report({ severity: 'error', at: node.at, what: `${keyword} ${parsed.what}`, hint: parsed.hint });
    }
  }
  return items;
}

function unknownIn(section: string, report: Report): (entry: Entry) => void {
  return ({ keyword, node }) =>
    report({
      severity: 'error',
      at: node.at,
      what: `${section} has the unknown keyword '${keyword}'`,
      hint: 'see keepalived.conf(5)',
    });
}

function recordOf(value: unknown): object {
  return typeof value === 'object' && value !== null ? value : {};
}
