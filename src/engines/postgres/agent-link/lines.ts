import type { Readable } from 'node:stream';

const MAX_CHARS = 4 * 1024 * 1024;

/** The lines of a stream. It is read only as fast as they are taken. Throws when a line is too long. */
export async function* linesOf(stream: Readable): AsyncGenerator<string> {
  let unread = '';
  for await (const piece of stream.setEncoding('utf8')) {
    const lines = `${unread}${String(piece)}`.split('\n');
    unread = lines.pop() ?? '';
    yield* lines;
    if (unread.length > MAX_CHARS) throw new Error('a line is too long');
  }
}

const MAX_SHORT_CHARS = 65_536;

/** For a stream that has one short line under way at a time. This costs much less than `linesOf`. A long line ends the stream. */
export function onEachLine(stream: Readable, listener: (line: string) => void): void {
  let unread = '';
  stream.setEncoding('utf8').on('data', (piece: string) => {
    unread += piece;
    if (unread.length > MAX_SHORT_CHARS) return void stream.destroy(new Error('a line is too long'));
    if (!unread.endsWith('\n')) return;
    const line = unread;
    unread = '';
    listener(line);
  });
}
