import { line, right, wrong, type LineField, type Parsed } from './field.js';

const WHOLE = /^\s*[+-]?\d+$/;
const DECIMAL = /^\s*[+-]?(?:\d+\.?\d*|\.\d+)$/;
const YES = ['on', 'true', 'yes'];
const NO = ['off', 'false', 'no'];

/** A whole number in a range, as keepalived reads it: decimal, perhaps with a sign. */
export function wholeNumber(text: string, min: number, max: number): Parsed<number> {
  return inRange({ text, pattern: WHOLE, min, max, kind: 'a whole number' });
}

/** A number such as a time in seconds. Exponents and hexadecimal digits are not allowed. */
function decimalNumber(text: string, min: number, max: number): Parsed<number> {
  return inRange({ text, pattern: DECIMAL, min, max, kind: 'a number' });
}

interface Range {
  readonly text: string;
  readonly pattern: RegExp;
  readonly min: number;
  readonly max: number;
  readonly kind: string;
}

function inRange({ text, pattern, min, max, kind }: Range): Parsed<number> {
  const value = pattern.test(text) ? Number(text) : Number.NaN;
  return value >= min && value <= max ? right(value) : wrong(`is '${text}'`, `${kind} from ${min} to ${max}`);
}

/** A whole number in a range. */
export function integer(min: number, max: number): LineField<number> {
  return line({ parse: first((word) => wholeNumber(word, min, max)), words: (value) => [String(value)] });
}

/** A number in a range. */
export function decimal(min: number, max: number): LineField<number> {
  return line({ parse: first((word) => decimalNumber(word, min, max)), words: (value) => [String(value)] });
}

/** One of a few words. Upper and lower case matter to keepalived. */
export function choice<const T extends string>(...allowed: readonly T[]): LineField<T> {
  const parse = (word: string): Parsed<T> => {
    const found = allowed.find((candidate) => candidate === word);
    return found === undefined ? wrong(`is '${word}'`, allowed.join(' or ')) : right(found);
  };
  return line({ parse: first(parse), words: (value) => [value] });
}

/** Any single word. `what` is the hint if it is missing. */
export function text(what: string): LineField<string> {
  return line({
    parse: first((word) => (word === '' ? wrong('is empty', what) : right(word)), what),
    words: (value) => [value],
  });
}

/** A keyword without a value: its presence has a meaning. */
export function flag(): LineField<true> {
  return line({ parse: () => right(true as const), words: () => [] });
}

/** yes or no. Without a word it is yes. */
export function toggle(): LineField<boolean> {
  const parse = ([word = 'yes']: readonly string[]): Parsed<boolean> => {
    if (YES.includes(word) || NO.includes(word)) return right(YES.includes(word));
    return wrong(`is '${word}'`, [...YES, ...NO].join(', '));
  };
  return line({ parse, words: (value) => [value ? 'yes' : 'no'] });
}

/** Words that only keepalived can check. */
export function words(): LineField<readonly string[]> {
  return line({ parse: (given) => right(given), words: (given) => given });
}

/** Reads the first word, which is required. keepalived ignores the others. */
export function first<T>(
  parse: (word: string) => Parsed<T>,
  what = 'write it after the keyword',
): (given: readonly string[]) => Parsed<T> {
  return ([word]) => (word === undefined ? wrong('has no value', what) : parse(word));
}
