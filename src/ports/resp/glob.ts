// Redis's glob patterns: `*`, `?`, `[abc]`, `[^a]`, `[a-z]` and `\x`, case-sensitive.

/** Parses the pattern once. A match takes at most pattern length times text length steps. */
export function compileGlob(pattern: string): (text: string) => boolean {
  const tokens: Token[] = [];
  for (let at = 0; at < pattern.length; ) {
    const { token, end } = readToken(pattern, at);
    // Consecutive stars collapse into one.
    if (token !== STAR || tokens.at(-1) !== STAR) tokens.push(token);
    at = end;
  }
  return (text) => isMatch(tokens, text);
}

/** Matches one character; a star matches any number. */
type Token = ((character: string) => boolean) | typeof STAR;

const STAR = '*';

function isMatch(tokens: readonly Token[], text: string): boolean {
  let at = 0;
  let offset = 0;
  /** The backtracking point: after a mismatch, the last star consumes one more character. */
  let retry: { readonly at: number; readonly offset: number } | null = null;
  while (offset < text.length) {
    const token = tokens[at];
    if (token === STAR) {
      at += 1;
      retry = { at, offset };
    } else if (token?.(text.charAt(offset)) === true) {
      at += 1;
      offset += 1;
    } else {
      if (retry === null) return false;
      retry = { at: retry.at, offset: retry.offset + 1 };
      ({ at, offset } = retry);
    }
  }
  return at === tokens.length || (at === tokens.length - 1 && tokens[at] === STAR);
}

interface Read {
  readonly token: Token;
  readonly end: number;
}

function readToken(pattern: string, at: number): Read {
  const first = pattern.charAt(at);
  if (first === '*') return { token: STAR, end: at + 1 };
  if (first === '?') return { token: () => true, end: at + 1 };
  if (first === '[') return readSet(pattern, at + 1);
  const isEscape = first === '\\' && at + 1 < pattern.length;
  const literal = isEscape ? pattern.charAt(at + 1) : first;
  return { token: (character) => character === literal, end: at + (isEscape ? 2 : 1) };
}

/** An unclosed set extends to the end of the pattern. */
function readSet(pattern: string, from: number): Read {
  const isNegated = pattern.charAt(from) === '^';
  const ranges: [string, string][] = [];
  let at = isNegated ? from + 1 : from;
  while (at < pattern.length && pattern.charAt(at) !== ']') {
    const range = readRange(pattern, at);
    ranges.push(range.bounds);
    at = range.end;
  }
  const known = new Map<string, boolean>();
  const token = (character: string): boolean => {
    const isIn = known.get(character) ?? ranges.some(([low, high]) => character >= low && character <= high);
    known.set(character, isIn);
    return isIn !== isNegated;
  };
  return { token, end: Math.min(at + 1, pattern.length) };
}

function readRange(pattern: string, at: number): { bounds: [string, string]; end: number } {
  if (pattern.charAt(at) === '\\' && at + 1 < pattern.length) {
    const literal = pattern.charAt(at + 1);
    return { bounds: [literal, literal], end: at + 2 };
  }
  const low = pattern.charAt(at);
  if (pattern.charAt(at + 1) !== '-' || at + 2 >= pattern.length) return { bounds: [low, low], end: at + 1 };
  const high = pattern.charAt(at + 2);
  return { bounds: low <= high ? [low, high] : [high, low], end: at + 3 };
}
