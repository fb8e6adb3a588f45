// Parses YAML and maps paths back to lines and columns.

import { LineCounter, isMap, isNode, isScalar, parseDocument, visit, type Document } from 'yaml';
import { errorMessage } from '../../platform/errors.js';
import type { Path } from './path.js';

export interface Problem {
  readonly line: number;
  readonly column: number;
  /** Path and description, without the location. */
  readonly text: string;
}

export interface Source {
  /** Plain data; undefined when the text is not YAML. */
  readonly data: unknown;
  /** Syntax errors. */
  readonly problems: readonly Problem[];
  /** The start of the value, or of its nearest existing ancestor. */
  locate(path: Path): { readonly line: number; readonly column: number };
  locateKey(path: Path): { readonly line: number; readonly column: number };
}

/** Accepts one YAML 1.2 document without duplicate keys, custom tags or circular aliases. */
export function parseSource(text: string): Source {
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, uniqueKeys: true });
  const position = (offset: number) => {
    const { line, col } = lines.linePos(offset);
    return { line: Math.max(line, 1), column: Math.max(col, 1) };
  };
  const problems = [...document.errors, ...document.warnings].map((error) => ({
    ...position(error.pos[0]),
    text: YAML_TEXTS.get(error.code) ?? error.message,
  }));
  visit(document, {
    Alias(_key, alias, parents) {
      const target = parents.findLast(
        (parent) => isNode(parent) && 'anchor' in parent && parent.anchor === alias.source,
      );
      if (target === undefined || alias.resolve(document) !== target) return;
      const text = `the alias *${alias.source} is inside the value that it refers to; write the value out`;
      problems.push({ ...position(alias.range?.[0] ?? 0), text });
    },
  });
  return {
    ...plainData(document, problems),
    locate: (path) => position(offsetOf(document, path)),
    locateKey: (path) => position(keyOffset(document, path) ?? offsetOf(document, path)),
  };
}

/** Replacements for library messages that offer no remedy. */
const YAML_TEXTS: ReadonlyMap<string, string> = new Map([
  ['DUPLICATE_KEY', 'this key appears twice in the same mapping; keep one of them'],
  ['TAB_AS_INDENT', 'tabs are not allowed in indentation; use spaces'],
  ['MULTIPLE_DOCS', 'found a second YAML document; only one is allowed'],
]);

function plainData(document: Document.Parsed, problems: readonly Problem[]): Pick<Source, 'data' | 'problems'> {
  if (problems.length > 0) return { data: undefined, problems };
  try {
    return { data: document.toJS({ maxAliasCount: 100 }), problems };
  } catch (error) {
    const text = errorMessage(error);
    return { data: undefined, problems: [{ line: 1, column: 1, text }] };
  }
}

function offsetOf(document: Document.Parsed, path: Path): number {
  for (let length = path.length; length >= 0; length -= 1) {
    const node = length === 0 ? document.contents : document.getIn(path.slice(0, length), true);
    const isThere = isNode(node) && node.range && !(isScalar(node) && node.value === null);
    if (isThere && node.range) return node.range[0];
    const key = length === 0 ? null : keyOffset(document, path.slice(0, length));
    if (key !== null) return key;
  }
  return 0;
}

function keyOffset(document: Document.Parsed, path: Path): number | null {
  const parent = path.length === 1 ? document.contents : document.getIn(path.slice(0, -1), true);
  if (!isMap(parent)) return null;
  const name = path.at(-1);
  for (const { key } of parent.items) {
    if (isScalar(key) && key.range && String(key.value) === name) return key.range[0];
  }
  return null;
}
