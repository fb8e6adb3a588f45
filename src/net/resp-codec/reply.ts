// Redis protocol replies: a version-independent representation, its constructors, and the RESP2 and RESP3 encodings.

export type Reply =
  | { readonly kind: 'status'; readonly text: string }
  /** `text` begins with the code: `ERR ...`, `NOAUTH ...`. */
  | { readonly kind: 'error'; readonly text: string }
  | { readonly kind: 'integer'; readonly value: number }
  | { readonly kind: 'bulk'; readonly text: string }
  | { readonly kind: 'null' }
  | { readonly kind: 'nullArray' }
  | { readonly kind: 'array'; readonly items: readonly Reply[] }
  | { readonly kind: 'map'; readonly entries: readonly (readonly [string, Reply])[] }
  | { readonly kind: 'push'; readonly items: readonly Reply[] }
  | { readonly kind: 'set'; readonly items: readonly Reply[] }
  /** `format` has three letters, such as `txt`. */
  | { readonly kind: 'verbatim'; readonly format: string; readonly text: string }
  /** In the protocol of its receivers, so that they can share a large reply. */
  | { readonly kind: 'encoded'; readonly bytes: Buffer };

/** A connection starts with RESP2 and switches with HELLO. */
export type Proto = 2 | 3;

/** In RESP2, maps, sets and pushes degrade to arrays, and verbatim strings to bulk strings. */
export function encodeReply(reply: Reply, proto: Proto): Buffer {
  if (reply.kind === 'encoded') return reply.bytes;
  const parts: string[] = [];
  append(reply, proto, parts);
  return Buffer.from(parts.join(''), 'utf8');
}

function append(reply: Reply, proto: Proto, parts: string[]): void {
  switch (reply.kind) {
    case 'status':
      parts.push(`+${oneLine(reply.text)}\r\n`);
      return;
    case 'error':
      parts.push(`-${oneLine(reply.text)}\r\n`);
      return;
    case 'integer':
      parts.push(`:${reply.value}\r\n`);
      return;
    case 'bulk':
      appendText('$', reply.text, parts);
      return;
    case 'verbatim':
      if (proto === 3) appendText('=', `${reply.format}:${reply.text}`, parts);
      else appendText('$', reply.text, parts);
      return;
    case 'encoded':
      parts.push(reply.bytes.toString());
      return;
    case 'null':
      parts.push(proto === 3 ? '_\r\n' : '$-1\r\n');
      return;
    case 'nullArray':
      parts.push(proto === 3 ? '_\r\n' : '*-1\r\n');
      return;
    case 'map':
      appendMap(reply.entries, proto, parts);
      return;
    case 'array':
    case 'push':
    case 'set':
      parts.push(`${SIGN[proto][reply.kind]}${reply.items.length}\r\n`);
      for (const item of reply.items) append(item, proto, parts);
  }
}

const SIGN = { 2: { array: '*', push: '*', set: '*' }, 3: { array: '*', push: '>', set: '~' } } as const;

/** Prevents reply injection through line breaks in client-supplied text. */
function oneLine(text: string): string {
  return text.replaceAll(/[\r\n]/g, ' ');
}

function appendText(sign: string, text: string, parts: string[]): void {
  parts.push(`${sign}${Buffer.byteLength(text, 'utf8')}\r\n${text}\r\n`);
}

function appendMap(entries: readonly (readonly [string, Reply])[], proto: Proto, parts: string[]): void {
  parts.push(proto === 3 ? `%${entries.length}\r\n` : `*${entries.length * 2}\r\n`);
  for (const [key, value] of entries) {
    appendText('$', key, parts);
    append(value, proto, parts);
  }
}

export const OK: Reply = { kind: 'status', text: 'OK' };
export const NULL: Reply = { kind: 'null' };
export const SYNTAX_ERROR: Reply = { kind: 'error', text: 'ERR syntax error' };
export const NOT_AN_INTEGER: Reply = { kind: 'error', text: 'ERR value is not an integer or out of range' };

export const error = (text: string): Reply => ({ kind: 'error', text });
export const status = (text: string): Reply => ({ kind: 'status', text });
export const bulk = (text: string): Reply => ({ kind: 'bulk', text });
export const integer = (value: number): Reply => ({ kind: 'integer', value });
export const array = (items: readonly Reply[]): Reply => ({ kind: 'array', items });
export const bulks = (texts: readonly string[]): Reply => array(texts.map(bulk));
export const map = (entries: readonly (readonly [string, Reply])[]): Reply => ({ kind: 'map', entries });

/** Parses like Redis's `string2ll`: 64 bits, with no plus sign, whitespace or leading zeros. */
export function readInteger(text: string): number | null {
  if (!/^(0|-?[1-9][0-9]{0,18})$/.test(text)) return null;
  const exact = BigInt(text);
  return exact < -(2n ** 63n) || exact >= 2n ** 63n ? null : Number(exact);
}
