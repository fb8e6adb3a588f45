// Renders the fields of a zod schema as a Markdown table. Types come from the schema, and descriptions from the doc
// comments in its source, so that they cost `ts` nothing at run time.

import type * as z from 'zod/mini';
import type { SourceFile } from '../../../kit/source/source-tree.js';

export type Schema = z.core.$ZodType;

export interface FieldTableOptions {
  readonly comments: FieldComments;
  /** Markdown links to the schemas that have a table of their own. Other nested objects are flattened. */
  readonly links: ReadonlyMap<Schema, string>;
  /** Describes every object with open-ended fields. */
  readonly looseObjectLink: string;
}

/** Throws if a field has no doc comment. */
export function fieldTable(schema: Schema, options: FieldTableOptions): string {
  const rows = rowsOf(describeType(schema, { ...options, links: new Map() }, true).shape ?? {}, '', options);
  return markdownTable(['field', 'type', 'description'], rows);
}

export function markdownTable(headers: readonly string[], rows: readonly (readonly string[])[]): string {
  return [headers, headers.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |\n`).join('');
}

type Shape = Readonly<Record<string, Schema>>;

function rowsOf(shape: Shape, prefix: string, options: FieldTableOptions): string[][] {
  const descriptions = options.comments.of(Object.keys(shape));
  return Object.entries(shape).flatMap(([name, schema]) => {
    const type = describeType(schema, options);
    const description = descriptions.get(name) ?? '';
    if (description === '') throw new Error(`the field ${prefix}${name} has no doc comment`);
    const nested = type.shape === undefined ? [] : rowsOf(type.shape, `${prefix}${name}${type.suffix ?? ''}.`, options);
    return [[`\`${prefix}${name}\``, type.text, description], ...nested];
  });
}

interface Type {
  readonly text: string;
  /** The fields of an object that is to be flattened. */
  readonly shape?: Shape;
  /** `[]` if that object is an element of an array. */
  readonly suffix?: string;
}

function describeType(schema: Schema, options: FieldTableOptions, isRoot = false): Type {
  const link = options.links.get(schema);
  if (link !== undefined) return { text: link };
  const { def } = (schema as z.core.$ZodTypes)._zod;
  const wrap = (inner: Schema, text: (innerText: string) => string = String): Type => {
    const type = describeType(inner, options, isRoot);
    return { ...type, text: text(type.text) };
  };
  switch (def.type) {
    case 'string':
    case 'number':
    case 'boolean':
      return { text: def.type };
    case 'enum':
      // The error codes have a page of their own.
      if ('E_INTERNAL' in def.entries) return { text: 'string' };
      return { text: alternatives(Object.values(def.entries).map((value) => `\`${value}\``)) };
    case 'literal':
      return { text: alternatives(def.values.map((value) => `\`${value}\``)) };
    case 'unknown':
      return { text: 'any' };
    case 'record':
      return { text: 'object' };
    case 'object':
      return def.catchall?._zod.def.type === 'unknown' && !isRoot
        ? { text: options.looseObjectLink }
        : { text: 'object', shape: def.shape };
    case 'array':
      return { ...wrap(def.element, (text) => `array of ${text.replace(', nullable', ' or null')}`), suffix: '[]' };
    case 'nullable':
      return wrap(def.innerType, (text) => `${text}, nullable`);
    case 'optional':
      return wrap(def.innerType, (text) => `${text}, optional`);
    case 'prefault':
      if (def.defaultValue === null) return wrap(def.innerType);
      return wrap(def.innerType, (text) => `${text}, default \`${JSON.stringify(def.defaultValue)}\``);
    case 'union':
      return { text: alternatives(def.options.map((option) => wrap(option).text)) };
    case 'readonly':
      return wrap(def.innerType);
    case 'lazy':
      return wrap(def.getter());
    // Clients send the input of a pipe. One that begins with a transform parses a string, such as a duration.
    case 'pipe':
      return def.in._zod.def.type === 'transform' ? { text: 'string' } : wrap(def.in);
    default:
      throw new Error(`cannot describe a schema of type ${def.type}`);
  }
}

function alternatives(values: readonly string[]): string {
  return new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(values);
}

/**
 * The doc comments on the fields of the object literals in some source files. A schema does not know where it was
 * defined, so its literal is identified by its field names.
 */
export class FieldComments {
  readonly #literals: readonly ReadonlyMap<string, string>[];

  constructor(files: readonly Pick<SourceFile, 'text' | 'code'>[]) {
    this.#literals = files.flatMap(documentedLiterals);
  }

  /** Empty if no literal with exactly these fields has a doc comment. */
  of(names: readonly string[]): ReadonlyMap<string, string> {
    const matches = this.#literals.filter((literal) => [...literal.keys()].join() === names.join());
    if (new Set(matches.map((literal) => [...literal.values()].join())).size > 1)
      throw new Error(`several schemas have the fields ${names.join(', ')}, with different doc comments`);
    return matches[0] ?? new Map();
  }
}

/** A brace, or a field at the start of a line. */
const TOKEN = /[{}]|^ +(\w+)(?=[:,])/gm;
const TRAILING_DOC_COMMENT = /\/\*\*((?:(?!\*\/)[^])*)\*\/\n$/;

function documentedLiterals({ text, code }: Pick<SourceFile, 'text' | 'code'>): ReadonlyMap<string, string>[] {
  const literals: Map<string, string>[] = [];
  const open: Map<string, string>[] = [];
  for (const { 0: token, 1: name, index } of code.matchAll(TOKEN)) {
    if (token === '{') open.push(new Map());
    else if (name === undefined) literals.push(open.pop() ?? new Map());
    else {
      const comment = TRAILING_DOC_COMMENT.exec(text.slice(0, index))?.[1] ?? '';
      open.at(-1)?.set(name, comment.replace(/\s*\n\s*\*?\s*/g, ' ').trim());
    }
  }
  return literals.filter((literal) => [...literal.values()].some((comment) => comment !== ''));
}
