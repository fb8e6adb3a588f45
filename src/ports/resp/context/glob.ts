/**
 * Redis's glob: `*`, `?`, `[abc]`, `[^a]`, `[a-z]`, `\x`; case-sensitive. The pattern is read once; a match costs no
 * more than the product of both lengths.
 */
export function compileGlob(pattern: string): (text: string) => boolean {
  const tokens: Token[] = [];
  for (let at = 0; at < pattern.length; ) {
    const { token, end } = readToken(pattern, at);
    // Several stars in a row are one.
    if (token !== STAR || tokens.at(-1) !== STAR) tokens.push(token);
    at = end;
  }
  return (text) => isMatch(tokens, text);
}

/** A test for one character, or a star for any number of characters. */
type Token = ((character: string) => boolean) | typeof STAR;

const STAR = '*';

function isMatch(tokens: readonly Token[], text: string): boolean {
  let at = 0;
  let place = 0;
  /** Where to continue when the part after the latest star does not match: the star takes one more character. */
  let retry: { readonly at: number; readonly place: number } | null = null;
  while (place < text.length) {
    const token = tokens[at];
    if (token === STAR) {
      at += 1;
      retry = { at, place };
    } else if (token?.(text.charAt(place)) === true) {
      at += 1;
      place += 1;
    } else {
      if (retry === null) return false;
      retry = { at: retry.at, place: retry.place + 1 };
      ({ at, place } = retry);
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

/** A set that is not closed ends with the pattern. */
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
