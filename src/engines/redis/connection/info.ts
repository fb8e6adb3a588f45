// Parses replies to INFO.

export type InfoFields = ReadonlyMap<string, string>;

/** Reads `name:value` lines. Anything else is skipped, for compatibility with newer servers. */
export function parseInfo(text: string): InfoFields {
  const fields = new Map<string, string>();
  for (let start = 0; start < text.length; ) {
    const end = endOfLine(text, start);
    let colon = start;
    while (colon < end && text[colon] !== ':') colon += 1;
    if (colon > start && colon < end && text[start] !== '#')
      fields.set(text.slice(start, colon), text.slice(colon + 1, end));
    start = end + (text[end] === '\r' ? 2 : 1);
  }
  return fields;
}

/** Cheaper than `parseInfo` for a few fields of a long reply. */
export function findField(text: string, name: string): string | undefined {
  for (let at = text.indexOf(name); at >= 0; at = text.indexOf(name, at + 1)) {
    const colon = at + name.length;
    if (text[colon] === ':' && (at === 0 || text[at - 1] === '\n'))
      return text.slice(colon + 1, endOfLine(text, colon));
  }
  return undefined;
}

function endOfLine(text: string, from: number): number {
  const end = text.indexOf('\n', from);
  if (end < 0) return text.length;
  return end > from && text[end - 1] === '\r' ? end - 1 : end;
}

/** Reads a value like `ip=10.0.0.6,port=6379,state=online`. */
export function parsePairs(value: string): InfoFields {
  const pairs = new Map<string, string>();
  for (const part of value.split(',')) {
    const equals = part.indexOf('=');
    if (equals > 0) pairs.set(part.slice(0, equals), part.slice(equals + 1));
  }
  return pairs;
}

/** Returns null unless the text is a safe integer. */
export function parseWhole(text: string | undefined): number | null {
  if (text === undefined || !/^-?\d{1,16}$/.test(text)) return null;
  const value = Number(text);
  return Number.isSafeInteger(value) ? value : null;
}

/** For a value that is kept. V8 represents a substring by a reference, which would keep the whole reply in memory. */
export function copyOf(value: string): string {
  return Buffer.from(value).toString();
}
