// The building blocks of a schema: how a field is parsed and printed, and the fields for scalar values.

const INTEGER = /^\s*[+-]?\d+$/;
const DECIMAL = /^\s*[+-]?(?:\d+\.?\d*|\.\d+)$/;
const YES = ['on', 'true', 'yes'];
const NO = ['off', 'false', 'no'];

/** A value or an error. `what` continues a sentence that begins with the keyword. */
export type Parsed<T> =
  | { readonly isValid: true; readonly value: T }
  | { readonly isValid: false; readonly what: string; readonly hint: string };

/** A keyword with its value on one line. */
export interface LineField<T> {
  readonly form: 'line';
  /** Whether keepalived rejects a second line with this keyword. */
  readonly isSingle: boolean;
  parse(words: readonly string[]): Parsed<T>;
  words(value: T): readonly string[];
}

/** A keyword with braces, and one item on each line between them. */
export interface ListField<T> {
  readonly form: 'list';
  /** Whether a line may have several items. */
  readonly isFlat: boolean;
  parse(words: readonly string[]): Parsed<T>;
  words(item: T): readonly string[];
}

/** A keyword with braces, and other fields between them. */
export interface SectionField<S extends Schema> {
  readonly form: 'section';
  readonly fields: S;
}

export type Field = LineField<unknown> | ListField<unknown> | SectionField<Schema>;

/** The fields of a block by keyword. */
export interface Schema {
  readonly [keyword: string]: Field;
}

/** The type of a field's parsed value. */
export type ValueOf<F> =
  F extends LineField<infer T>
    ? T
    : F extends ListField<infer T>
      ? readonly T[]
      : F extends SectionField<infer S>
        ? ValuesOf<S>
        : never;

/** The values of a block. Every field may be missing. */
export type ValuesOf<S> = { readonly [K in keyof S]?: ValueOf<S[K]> };

export function valid<T>(value: T): Parsed<T> {
  return { isValid: true, value };
}

export function invalid(what: string, hint: string): Parsed<never> {
  return { isValid: false, what, hint };
}

/** How the value of a line is parsed and printed. */
interface LineCodec<T> {
  readonly parse: (words: readonly string[]) => Parsed<T>;
  readonly words: (value: T) => readonly string[];
  readonly isSingle?: boolean;
}

export function line<T>({ parse, words, isSingle = false }: LineCodec<T>): LineField<T> {
  return { form: 'line', parse, words, isSingle };
}

/** Marks a field that may appear only once. */
export function once<T>(field: LineField<T>): LineField<T> {
  return { ...field, isSingle: true };
}

export function list<T>({ parse, words }: Pick<LineCodec<T>, 'parse' | 'words'>): ListField<T> {
  return { form: 'list', isFlat: false, parse, words };
}

/** Items of one word. A line may have several. */
export function nameList(what: string): ListField<string> {
  const parse = ([word = '']: readonly string[]): Parsed<string> =>
    word === '' ? invalid('contains an empty name', what) : valid(word);
  return { form: 'list', isFlat: true, parse, words: (name) => [name] };
}

export function section<S extends Schema>(fields: S): SectionField<S> {
  return { form: 'section', fields };
}

/** Parses an integer as keepalived does: decimal, with an optional sign. */
export function parseInteger(text: string, min: number, max: number): Parsed<number> {
  return inRange({ text, pattern: INTEGER, min, max, kind: 'an integer' });
}

export function integer(min: number, max: number): LineField<number> {
  return line({ parse: first((word) => parseInteger(word, min, max)), words: (value) => [String(value)] });
}

export function decimal(min: number, max: number): LineField<number> {
  return line({ parse: first((word) => parseDecimal(word, min, max)), words: (value) => [String(value)] });
}

/** One of a fixed set of words, which are case-sensitive. */
export function choice<const T extends string>(...allowed: readonly T[]): LineField<T> {
  const parse = (word: string): Parsed<T> => {
    const found = allowed.find((candidate) => candidate === word);
    return found === undefined ? invalid(`is '${word}'`, `expected ${allowed.join(' or ')}`) : valid(found);
  };
  return line({ parse: first(parse), words: (value) => [value] });
}

/** Any single word. `what` is the hint if it is missing. */
export function text(what: string): LineField<string> {
  return line({
    parse: first((word) => (word === '' ? invalid('is empty', what) : valid(word)), what),
    words: (value) => [value],
  });
}

/** A keyword without a value. */
export function flag(): LineField<true> {
  return line({ parse: () => valid(true as const), words: () => [] });
}

/** A boolean, which is true if the value is omitted. */
export function toggle(): LineField<boolean> {
  const parse = ([word = 'yes']: readonly string[]): Parsed<boolean> => {
    if (YES.includes(word) || NO.includes(word)) return valid(YES.includes(word));
    return invalid(`is '${word}'`, oneOf([...YES, ...NO]));
  };
  return line({ parse, words: (value) => [value ? 'yes' : 'no'] });
}

/** Arbitrary words, which only keepalived can validate. */
export function words(): LineField<readonly string[]> {
  return line({ parse: (given) => valid(given), words: (given) => given });
}

/** Parses the first word, which is required. keepalived ignores the rest. */
export function first<T>(
  parse: (word: string) => Parsed<T>,
  what = 'add one after the keyword',
): (given: readonly string[]) => Parsed<T> {
  return ([word]) => (word === undefined ? invalid('has no value', what) : parse(word));
}

export function oneOf(allowed: readonly string[]): string {
  return `expected one of ${allowed.join(', ')}`;
}

/** Exponents and hexadecimal digits are not allowed. */
function parseDecimal(text: string, min: number, max: number): Parsed<number> {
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
  return value >= min && value <= max
    ? valid(value)
    : invalid(`is '${text}'`, `expected ${kind} from ${min} to ${max}`);
}
