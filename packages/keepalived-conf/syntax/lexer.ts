// Splits a file into tokens, following keepalived's rules for comments, conditions, definitions and braces.

import { bracedReferenceLength, expand, readDefinition, type Definitions } from './definitions.js';
import type { Report, Position } from './problem.js';
import type { Verbatim } from './tree.js';

/** keepalived truncates longer lines. Here they are preserved and reported, but not parsed. */
const MAX_LINE_BYTES = 1023;

const WHITESPACE = ' \t\f\v\r';

/** An included file. */
export interface Source {
  readonly file: string;
  readonly text: string;
}

/** Returns the files that match a pattern, which is relative to the including file. */
export type Reader = (pattern: string, includedFrom: string) => readonly Source[];

/** The context for parsing one file. Included files share the definitions and problems of their parent. */
export interface Scope {
  readonly file: string;
  readonly configId: string | null;
  /** Grows while lines are read. */
  readonly definitions: Definitions;
  readonly report: Report;
  readonly read: Reader | null;
  /** The include chain, ending with this file. */
  readonly files: readonly string[];
}

/** Concatenating the raw text of all tokens reproduces the file. */
export type Token =
  | { readonly kind: 'end'; readonly raw: string }
  | { readonly kind: 'open' | 'close'; readonly raw: string; readonly at: Position }
  | {
      readonly kind: 'words';
      readonly raw: string;
      readonly at: Position;
      readonly prefix: string;
      readonly text: string;
    }
  | { readonly kind: 'verbatim'; readonly reason: Verbatim['reason']; readonly raw: string; readonly at: Position };

/**
 * Tokenizes as keepalived does: strips comments, evaluates conditions, and separates braces. It is lazy, because an
 * included file may define a name that the next line uses.
 */
export function* lex(text: string, scope: Scope): Generator<Token, void> {
  const lines = splitLines(text);
  for (let index = 0; index < lines.length; index += 1) {
    const line = lines[index] ?? '';
    if (Buffer.byteLength(line.trimEnd()) > MAX_LINE_BYTES) {
      yield tooLong(line, index + 1, scope);
      continue;
    }
    const { code, tail, hasOpenQuote } = lineParts(line);
    if (hasOpenQuote) reportQuote(scope, index + 1, code);
    let from = 0;
    while (!isBlank(code, from)) {
      const place = { code, line: index + 1, from };
      const definition = definitionAt(place, lines, scope);
      if (definition !== null) {
        yield definition.token;
        index = definition.lastIndex;
        break;
      }
      const token = tokenAt(place, scope);
      yield token;
      from += token.raw.length;
    }
    if (isBlank(code, from)) yield { kind: 'end', raw: code.slice(from) + tail };
  }
}

/** A line, and the index at which to continue reading it. */
interface LineCursor {
  readonly code: string;
  readonly line: number;
  readonly from: number;
}

function tooLong(raw: string, line: number, { file, report }: Scope): Token {
  const at = { file, line, column: 1 };
  report({ severity: 'error', at, what: 'the line is too long', hint: `the limit is ${MAX_LINE_BYTES} bytes` });
  return { kind: 'verbatim', reason: 'stray', raw, at };
}

function reportQuote({ file, report }: Scope, line: number, code: string): void {
  const at = { file, line, column: Math.max(0, code.lastIndexOf('"')) + 1 };
  report({ severity: 'error', at, what: 'unclosed double quote', hint: 'close it on the same line' });
}

/** Reads a definition, up to the first line that does not end with a backslash. */
function definitionAt(
  place: LineCursor,
  lines: readonly string[],
  scope: Scope,
): { readonly token: Token; readonly lastIndex: number } | null {
  const { body, isActive } = conditionAt(place, scope.configId);
  const found = isActive ? readDefinition(place.code.slice(body)) : null;
  if (found === null) return null;
  let lastIndex = place.line - 1;
  let parts = lineParts(lines[lastIndex] ?? '');
  const isMultiline = parts.isContinued;
  while (parts.isContinued && lastIndex + 1 < lines.length) {
    lastIndex += 1;
    parts = lineParts(lines[lastIndex] ?? '');
  }
  scope.definitions.set(found.name, { value: found.value, isMultiline });
  const raw = (lines[place.line - 1] ?? '').slice(place.from) + lines.slice(place.line, lastIndex + 1).join('');
  return { token: { kind: 'verbatim', reason: 'definition', raw, at: positionOf(place, body, scope) }, lastIndex };
}

function tokenAt(place: LineCursor, scope: Scope): Token {
  const { code, from } = place;
  const { body, isActive } = conditionAt(place, scope.configId);
  const at = positionOf(place, body, scope);
  const rest = { raw: code.slice(from), at };
  if (!isActive) return { kind: 'verbatim', reason: 'inactive', ...rest };
  const letter = code[body];
  if (letter === '{' || letter === '}') {
    return { kind: letter === '{' ? 'open' : 'close', raw: code.slice(from, body + 1), at };
  }
  if (letter === '~') return { kind: 'verbatim', reason: 'sequence', ...rest };
  const end = wordsEnd(code, body, scope.definitions);
  const written = trimTrailingWhitespace(code.slice(body, end));
  const expansion = expand(written, scope.definitions);
  if (expansion.kind === 'unknown' || (expansion.text !== written && changesStructure(expansion.text))) {
    return { kind: 'verbatim', reason: 'expansion', ...rest };
  }
  const prefix = code.slice(from, body);
  return { kind: 'words', raw: prefix + written, prefix, text: expansion.text, at };
}

/** Skips whitespace and any `@id` or `@^id` condition, and evaluates that condition. */
function conditionAt({ code, from }: LineCursor, configId: string | null): { body: number; isActive: boolean } {
  const start = skipWhitespace(code, from);
  if (code[start] !== '@') return { body: start, isActive: true };
  const match = /^@(\^?)([^ \t]*)[ \t]+(?=.)/.exec(code.slice(start));
  if (match === null) return { body: start, isActive: false };
  const [whole, not, id] = match;
  return { body: start + whole.length, isActive: (id === configId) === (not === '') };
}

function positionOf({ line }: LineCursor, index: number, { file }: Scope): Position {
  return { file, line, column: index + 1 };
}

/** The index of the next brace outside double quotes and references. */
function wordsEnd(code: string, from: number, definitions: Definitions): number {
  for (let at = from; at < code.length; at += 1) {
    const letter = code[at];
    if (letter === '{' || letter === '}') return at;
    if (letter === '$') at += Math.max(1, bracedReferenceLength(code, at, definitions)) - 1;
    if (letter !== '"') continue;
    at = code.indexOf('"', at + 1);
    if (at === -1) return code.length;
  }
  return code.length;
}

/** Whether an expanded line contains braces, a condition or a sequence, rather than only words. */
function changesStructure(text: string): boolean {
  return /^\s*[@~]/.test(text) || /[{}]/.test(text.replace(/"[^"]*"/g, ''));
}

/** A line, split into the code that keepalived reads and the tail: whitespace, comment and line ending. */
interface LineParts {
  readonly code: string;
  readonly tail: string;
  /** A double quote that is not closed on the same line. */
  readonly hasOpenQuote: boolean;
  /** Whether the line ends with a backslash, so that a definition continues on the next one. */
  readonly isContinued: boolean;
}

/** Each line retains its line ending. */
function splitLines(text: string): readonly string[] {
  return text.match(/[^\n]*\n|[^\n]+$/g) ?? [];
}

/** A comment starts at `!` or `#`, unless that is in double quotes or follows a backslash. */
function lineParts(line: string): LineParts {
  const whole = trimLineEnding(line);
  let isQuoted = false;
  let comment = -1;
  let at = 0;
  for (; at < whole.length; at += 1) {
    const letter = whole[at];
    if (letter === '\\') at += 1;
    else if (letter === '"') isQuoted = comment === -1 ? !isQuoted : isQuoted;
    else if ((letter === '!' || letter === '#') && !isQuoted && comment === -1) comment = at;
  }
  // After a backslash at the end of the line, `at` is past the end.
  const isContinued = at > whole.length;
  const code = trimTrailingWhitespace(comment === -1 ? whole : whole.slice(0, comment));
  return { code, tail: line.slice(code.length), hasOpenQuote: isQuoted, isContinued };
}

function trimLineEnding(line: string): string {
  let end = line.length;
  while (end > 0 && (line[end - 1] === '\n' || line[end - 1] === '\r')) end -= 1;
  return line.slice(0, end);
}

/** Uses a loop, because a regular expression would take quadratic time. */
function trimTrailingWhitespace(text: string): string {
  let end = text.length;
  while (end > 0 && WHITESPACE.includes(text[end - 1] ?? '.')) end -= 1;
  return text.slice(0, end);
}

function skipWhitespace(text: string, from: number): number {
  let at = from;
  while (at < text.length && WHITESPACE.includes(text[at] ?? '.')) at += 1;
  return at;
}

function isBlank(text: string, from: number): boolean {
  return skipWhitespace(text, from) === text.length;
}
