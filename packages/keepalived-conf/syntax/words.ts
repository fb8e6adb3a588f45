// keepalived's quoting rules, for configuration lines and for the commands that it runs.

const WHITESPACE = ' \\t\\f\\v\\r\\n';
const WORD = new RegExp(`([${WHITESPACE}]*)("[^"]*(?:"|$)|[^${WHITESPACE}"]+)`, 'y');
const BARE = /^[^\s"'!#{}$\\@~][^\s"'!#{}$\\]*$/;

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\u0007',
  b: '\b',
  E: '\u001b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};
const COMMAND_PART = /\\(x[0-9a-fA-F]+|[0-7]{1,3}|c[^]|[^])|(["'])|([ \t\f\v\r\n]+)|([^\\"' \t\f\v\r\n]+)/g;

/** One word of a line, and its original text. */
export interface Word {
  /** The whitespace before the word. */
  readonly lead: string;
  readonly raw: string;
  /** Without quotes, and without the backslash in `\#` and `\!`. */
  readonly value: string;
}

/** Splits as keepalived does. Double quotes group words, and a quote also ends an unquoted word. */
export function splitWords(text: string): Word[] {
  const words: Word[] = [];
  for (let at = 0; at < text.length; ) {
    WORD.lastIndex = at;
    const match = WORD.exec(text);
    if (match === null) break;
    const [whole, lead = '', raw = ''] = match;
    words.push({ lead, raw, value: valueOf(raw) });
    at += whole.length;
  }
  return words;
}

/** Quotes a value if necessary. Returns null if the syntax cannot represent it. */
export function writeWord(value: string): string | null {
  if (BARE.test(value)) return value;
  // When keepalived skips a block, it reads a single brace as a brace even in quotes.
  if (value === '{' || value === '}') return null;
  // keepalived expands anything that looks like a reference, and a backslash escapes even the closing quote.
  if (/["\n\r\0\\]|\$[{\w]/.test(value)) return null;
  return `"${value}"`;
}

/**
 * Splits a command into arguments as keepalived does, honoring both kinds of quotes and the escapes in
 * keepalived.conf(5). Returns null for an unclosed quote or a trailing backslash.
 */
export function splitCommand(text: string): string[] | null {
  const words: string[] = [];
  let word: string | null = null;
  let quote = '';
  let seen = 0;
  for (const match of text.matchAll(COMMAND_PART)) {
    const [part, escape, mark, blank] = match;
    seen = match.index + part.length;
    if (blank !== undefined && quote === '') {
      if (word !== null) words.push(word);
      word = null;
    } else if (mark !== undefined && (quote === '' || quote === mark)) {
      quote = quote === '' ? mark : '';
      word ??= '';
    } else word = (word ?? '') + (escape === undefined ? part : escaped(escape));
  }
  if (quote !== '' || seen < text.length) return null;
  return word === null ? words : [...words, word];
}

function valueOf(raw: string): string {
  if (raw.startsWith('"')) return raw.slice(1, raw.length > 1 && raw.endsWith('"') ? -1 : undefined);
  return raw.replace(/\\([#!])/g, '$1');
}

function escaped(escape: string): string {
  if (/^x./.test(escape)) return String.fromCharCode(Number.parseInt(escape.slice(1), 16) & 0xff);
  if (/^[0-7]/.test(escape)) return String.fromCharCode(Number.parseInt(escape, 8) & 0xff);
  if (/^c./s.test(escape)) return String.fromCharCode(escape.charCodeAt(1) & 0x1f);
  return ESCAPES[escape] ?? escape;
}
