import type { Readable } from 'node:stream';

const MOST_CHARS = 4 * 1024 * 1024;

/** The lines of a stream. It is read only as fast as they are taken. Throws when a line is too long. */
export async function* linesOf(stream: Readable): AsyncGenerator<string> {
  let unread = '';
  for await (const piece of stream.setEncoding('utf8')) {
    const lines = `${unread}${String(piece)}`.split('\n');
    unread = lines.pop() ?? '';
    yield* lines;
    if (unread.length > MOST_CHARS) throw new Error('a line is too long');
  }
}
