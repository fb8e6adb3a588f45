// Parameter substitution: `$NAME=VALUE` definitions, and the expansion of `$NAME` and `${NAME}`.

const DEFINITION = /^\$([A-Za-z_]\w*)=[ \t]*/;
const REFERENCE = /\$(?:\{([A-Za-z_]\w*)((?: +\d+)*)\}|([A-Za-z_]\w*)(?=[ \t,)]|$))/;
/** The maximum number of substitutions in one line, so that a recursive definition terminates. */
const MAX_REPLACEMENTS = 1000;
const MAX_LENGTH = 65_536;

/** The text after `$NAME=`. */
interface Definition {
  readonly value: string;
  /** A reference to a multiline definition expands to several lines. */
  readonly isMultiline: boolean;
}

/** The definitions read so far. keepalived expands a definition where it is used, not where it is read. */
export type Definitions = Map<string, Definition>;

/** An expanded line. It is `unknown` if it becomes several lines, or the expansion does not terminate. */
type Expansion = { readonly kind: 'text'; readonly text: string } | { readonly kind: 'unknown' };

/** The names that keepalived defines itself. */
export function predefined(file: string, configId: string | null): Definitions {
  const values = { _INSTANCE: configId ?? 'localhost', _RANDOM: '0', _HASH: '#', _BANG: '!' };
  const definitions = new Map(Object.entries(values).map(([name, value]) => [name, { value, isMultiline: false }]));
  defineDirectory(definitions, file);
  return definitions;
}

/** Sets `${_PWD}` to the directory of the file being read. */
export function defineDirectory(definitions: Definitions, file: string): void {
  const value = file.includes('/') ? file.slice(0, file.lastIndexOf('/')) || '/' : '.';
  definitions.set('_PWD', { value, isMultiline: false });
}

/** Parses `$NAME=VALUE`. Returns null for any other line. */
export function readDefinition(text: string): { readonly name: string; readonly value: string } | null {
  const match = DEFINITION.exec(text);
  if (match === null) return null;
  const [whole, name = ''] = match;
  return { name, value: text.slice(whole.length) };
}

/** Replaces references with their values. A reference to an undefined name is left unchanged. */
export function expand(text: string, definitions: Definitions): Expansion {
  let done = '';
  let rest = text;
  for (let count = 0; count < MAX_REPLACEMENTS && rest.length < MAX_LENGTH; count += 1) {
    const match = REFERENCE.exec(rest);
    if (match === null) return { kind: 'text', text: done + rest };
    const definition = definitions.get(match[1] ?? match[3] ?? '');
    const after = rest.slice(match.index + match[0].length);
    if (definition?.isMultiline === true) return { kind: 'unknown' };
    done += rest.slice(0, match.index);
    if (definition === undefined) {
      done += '$';
      rest = match[0].slice(1) + after;
    } else rest = valueFor(match, definition) + after;
  }
  return { kind: 'unknown' };
}

/** The length of the `${NAME}` reference at `at`, or 0 if there is none or its name is undefined. */
export function bracedReferenceLength(text: string, at: number, definitions: Definitions): number {
  const match = /^\$\{([A-Za-z_]\w*)(?: +\d+)*\}/.exec(text.slice(at, at + 256));
  return match !== null && definitions.has(match[1] ?? '') ? match[0].length : 0;
}

/** `${_RANDOM MIN MAX}` expands to MIN. */
function valueFor([, name, parameters = '']: RegExpExecArray, { value }: Definition): string {
  const [lowest] = parameters.trim().split(/ +/);
  return name === '_RANDOM' && lowest !== undefined && lowest !== '' ? lowest : value;
}
