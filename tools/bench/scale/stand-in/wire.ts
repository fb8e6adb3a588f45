// RESP for stand-ins, on Latin-1 strings. It trusts its clients, and so costs a fraction of what the monitor's codec
// does. That matters: redis-sentinel repeats each request ten times a second until it has a reply.

export type Command = readonly string[];

/** Moves the complete requests of `text` to `commands`, with their names in upper case, and returns the rest. */
export function takeCommands(text: string, commands: Command[]): string {
  for (let start = 0; ; ) {
    let at = text.indexOf('\n', start) + 1;
    if (at === 0) return text.slice(start);
    const words: string[] = [];
    for (let count = Number(text.slice(start + 1, at - 2)); count > 0; count--) {
      const from = text.indexOf('\n', at) + 1;
      at = from + Number(text.slice(at + 1, from - 2)) + 2;
      if (from === 0 || at > text.length) return text.slice(start);
      words.push(words.length === 0 ? text.slice(from, at - 2).toUpperCase() : text.slice(from, at - 2));
    }
    commands.push(words);
    start = at;
  }
}

export const OK = '+OK\r\n';

export function error(text: string): string {
  return `-${text}\r\n`;
}

export function integer(value: number): string {
  return `:${value}\r\n`;
}

export function bulk(text: string): string {
  return `$${text.length}\r\n${text}\r\n`;
}

export function array(replies: readonly string[]): string {
  return `*${replies.length}\r\n${replies.join('')}`;
}
