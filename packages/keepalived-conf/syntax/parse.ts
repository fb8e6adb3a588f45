// Builds the syntax tree from the tokens of a file, and follows its includes.

import { predefined, defineDirectory } from './definitions.js';
import { lex, type Reader, type Scope, type Token } from './lexer.js';
import type { Position, Problem } from './problem.js';
import type { Block, Document, Node, Statement, Trivia, Verbatim } from './tree.js';
import { splitWords } from './words.js';

/** The maximum file length, in characters. */
const MAX_FILE_LENGTH = 4_194_304;
/** More deeply nested blocks are preserved and reported, but not parsed. */
const MAX_BLOCK_DEPTH = 32;

const MAX_INCLUDE_DEPTH = 16;

/** Valid at every level. The variants differ only in how strictly keepalived checks the included files. */
export const INCLUDE_KEYWORDS = ['include', 'includer', 'includem', 'includew', 'includeb', 'includea'];

export interface ParseOptions {
  readonly text: string;
  /** The file name to report in problems. */
  readonly file?: string;
  /**
   * The value of keepalived's `-i` option, which defaults to the short host name. Lines for other IDs are preserved,
   * but ignored.
   */
  readonly configId?: string;
  /** Reads included files. Without it they are not read. */
  readonly read?: Reader;
}

type WordsToken = Extract<Token, { kind: 'words' }>;

/** Parses a file into a lossless tree. Invalid input never throws: syntax errors are listed in `problems`. */
export function parse({ text, file = 'keepalived.conf', configId, read }: ParseOptions): Document {
  const problems: Problem[] = [];
  const scope: Scope = {
    file,
    configId: configId ?? null,
    definitions: predefined(file, configId ?? null),
    report: (problem) => problems.push(problem),
    read: read ?? null,
    files: [file],
  };
  return { ...readDocument(text, scope), problems };
}

function readDocument(text: string, scope: Scope): Document {
  const { file } = scope;
  if (text.length > MAX_FILE_LENGTH) {
    const at = { file, line: 1, column: 1 };
    scope.report({
      severity: 'error',
      at,
      what: 'the file is too large',
      hint: `the limit is ${MAX_FILE_LENGTH} characters`,
    });
    return { file, nodes: [{ kind: 'verbatim', reason: 'stray', raw: text, at }], problems: [] };
  }
  const stream = new TokenStream(lex(text, scope));
  return { file, nodes: readNodes(stream, scope, 0), problems: [] };
}

/** A token stream with lookahead. */
class TokenStream {
  readonly #tokens: Iterator<Token, void>;
  readonly #ahead: Token[] = [];

  constructor(tokens: Iterator<Token, void>) {
    this.#tokens = tokens;
  }

  peek(): Token | null {
    const [first = this.#pull()] = this.#ahead;
    if (first !== null && this.#ahead.length === 0) this.#ahead.push(first);
    return first;
  }

  take(): Token | null {
    return this.#ahead.shift() ?? this.#pull();
  }

  unread(tokens: readonly Token[]): void {
    this.#ahead.unshift(...tokens);
  }

  #pull(): Token | null {
    const { done, value } = this.#tokens.next();
    return done === true || value === undefined ? null : value;
  }
}

function readNodes(stream: TokenStream, scope: Scope, depth: number): Node[] {
  const nodes: Node[] = [];
  for (let token = stream.peek(); token !== null; token = stream.peek()) {
    if (token.kind === 'close' && depth > 0) break;
    stream.take();
    if (token.kind === 'words') nodes.push(readStatementOrBlock(token, stream, scope, depth));
    else nodes.push(readOtherToken(token, stream, scope, depth));
  }
  return nodes;
}

/** Handles trivia, verbatim text and unmatched braces. */
function readOtherToken(token: Exclude<Token, WordsToken>, stream: TokenStream, scope: Scope, depth: number): Node {
  if (token.kind === 'end') return { kind: 'trivia', raw: token.raw };
  if (token.kind === 'verbatim') return token;
  const { raw, at } = token;
  if (token.kind === 'close') {
    scope.report({
      severity: 'error',
      at,
      what: "unmatched '}'",
      hint: 'remove it, or add the matching opening brace',
    });
    return { kind: 'verbatim', reason: 'stray', raw, at };
  }
  scope.report({
    severity: 'error',
    at,
    what: "'{' without a keyword",
    hint: 'put the block keyword before it',
  });
  const header: Statement = { kind: 'statement', at, prefix: '', words: [], values: [], included: [] };
  return readBlock({ header, between: [], open: raw, openAt: at }, stream, scope, depth);
}

function readStatementOrBlock(token: WordsToken, stream: TokenStream, scope: Scope, depth: number): Node {
  const statement = statementOf(token);
  const included = includedBy(statement, scope);
  if (included !== null) return { ...statement, included };
  const between: (Trivia | Verbatim)[] = [];
  const passed: Token[] = [];
  for (let next = stream.take(); next !== null; next = stream.take()) {
    if (next.kind === 'open') {
      return readBlock({ header: statement, between, open: next.raw, openAt: next.at }, stream, scope, depth);
    }
    passed.push(next);
    if (next.kind === 'end') between.push({ kind: 'trivia', raw: next.raw });
    else if (next.kind === 'verbatim' && next.reason === 'inactive') between.push(next);
    else break;
  }
  stream.unread(passed);
  return statement;
}

function statementOf({ raw, prefix, text, at }: WordsToken): Statement {
  const words = splitWords(raw.slice(prefix.length));
  const values = splitWords(text).map(({ value }) => value);
  return { kind: 'statement', at, prefix, words, values, included: [] };
}

/** The beginning of a block, up to its opening brace. */
interface Opening extends Pick<Block, 'header' | 'between' | 'open'> {
  readonly openAt: Position;
}

function readBlock({ openAt, ...opening }: Opening, stream: TokenStream, scope: Scope, depth: number): Node {
  const { report } = scope;
  const { at } = opening.header;
  const isTooDeep = depth + 1 >= MAX_BLOCK_DEPTH;
  if (isTooDeep)
    report({
      severity: 'error',
      at: openAt,
      what: 'braces are nested too deeply',
      hint: `the limit is ${MAX_BLOCK_DEPTH} levels`,
    });
  const children = isTooDeep ? skipBlock(stream, openAt) : readNodes(stream, scope, depth + 1);
  const close = stream.take();
  if (close === null) report({ severity: 'error', at: openAt, what: "unclosed '{'", hint: "add a '}'" });
  return { kind: 'block', at, ...opening, children, close: close?.raw ?? null };
}

/** Returns the content of a block verbatim. */
function skipBlock(stream: TokenStream, at: Position): Node[] {
  let raw = '';
  let depth = 0;
  for (let token = stream.peek(); token !== null; token = stream.peek()) {
    if (token.kind === 'close' && depth === 0) break;
    if (token.kind === 'open') depth += 1;
    if (token.kind === 'close') depth -= 1;
    raw += token.raw;
    stream.take();
  }
  return [{ kind: 'verbatim', reason: 'stray', raw, at }];
}

/** The documents that a statement includes, or null if it is not an `include`. */
function includedBy(statement: Statement, scope: Scope): readonly Document[] | null {
  const [keyword = '', pattern = ''] = statement.values;
  if (!INCLUDE_KEYWORDS.includes(keyword) || statement.values.length !== 2) return null;
  const { read, files, report } = scope;
  if (read === null) return [];
  const { at } = statement;
  if (files.length > MAX_INCLUDE_DEPTH) {
    report({
      severity: 'error',
      at,
      what: 'includes are nested too deeply',
      hint: `the limit is ${MAX_INCLUDE_DEPTH} levels`,
    });
    return [];
  }
  const sources = read(pattern, scope.file);
  if (sources.length === 0) {
    report({ severity: 'warning', at, what: `no file matches '${pattern}'`, hint: 'check the path' });
  }
  return sources.flatMap(({ file, text }) => {
    if (files.includes(file)) {
      report({ severity: 'error', at, what: `${file} includes itself`, hint: 'remove one of the includes' });
      return [];
    }
    defineDirectory(scope.definitions, file);
    const document = readDocument(text, { ...scope, file, files: [...files, file] });
    defineDirectory(scope.definitions, scope.file);
    return [document];
  });
}
