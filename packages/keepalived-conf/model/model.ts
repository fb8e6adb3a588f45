import {
  BLOCKS,
  STATIC_ADDRESSES,
  isKind,
  type BlockModel,
  type FieldsOf,
  type Kind,
  type ModelOf,
} from '../schema/blocks.js';
import type { ValueOf } from '../schema/field.js';
import { nameOf, readFields, readList } from './read-fields.js';
import { printNode, type Block, type Document } from '../syntax/syntax.js';
import { entriesOf } from '../syntax/walk.js';

/** A file as values. Fields with mistakes are left out; `validate` reports them. */
export function readModel(document: Document): BlockModel[] {
  return [...entriesOf(document.nodes)].map(({ keyword, node }): BlockModel => {
    if (node.kind === 'block' && isKind(keyword)) return readBlock(node, keyword);
    if (node.kind === 'block' && keyword === 'static_ipaddress') {
      return { kind: 'static_ipaddress', addresses: readList(STATIC_ADDRESSES, node, ignore) };
    }
    return { kind: 'text', text: printNode(node) };
  });
}

/** One block as a value, of the kind that the caller gives. */
export function readBlock<K extends Kind>(block: Block, kind: K): ModelOf<K> {
  const { fields, isNamed } = BLOCKS[kind];
  const { values } = readFields({ block, schema: fields, report: ignore });
  const model: unknown = { kind, name: isNamed ? nameOf(block.header) : null, fields: Object.fromEntries(values) };
  return model as ModelOf<K>;
}

/** One field of a block; undefined if it is missing or has a mistake. */
export function getField<K extends Kind, F extends keyof FieldsOf<K> & string>(
  block: Block,
  kind: K,
  field: F,
): ValueOf<(typeof BLOCKS)[K]['fields'][F]> | undefined {
  const { values } = readFields({ block, schema: BLOCKS[kind].fields, report: ignore });
  return values.get(field) as ValueOf<(typeof BLOCKS)[K]['fields'][F]> | undefined;
}

/** `validate` reports the problems. */
function ignore(): void {
  return undefined;
}
